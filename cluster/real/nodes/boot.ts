/**
 * Boots a cluster: starts the nodes, waits for their port, runs the setup, and waits until all are ready. Each service
 * does so after those that it depends on. The setup comes before the probes because they may need it: a schema, or the
 * command that forms the cluster.
 */
import type { Nanos, NodeId } from "../../../core/history/op.ts";
import { patienceOf } from "../../../core/plan/patience.ts";
import { SECOND } from "../../../core/runtime/runtime.ts";
import { UsageError } from "../../../core/usage-error.ts";
import { statsOf } from "../../files.ts";
import { PROBE_PAUSE } from "../../services/admin/requests.ts";
import { bootFailure, bootLimitOf, inOrder, openPortsInWords, Setups } from "../../services/boot.ts";
import { JOIN_PAUSE } from "../../services/layout.ts";
import { Mistakes } from "../../services/mistakes.ts";
import type { RealSystem } from "../../services/program.ts";
import { portsAt, type Service } from "../../services/services.ts";
import { noticingHaste } from "../haste.ts";
import { refusalsInWords } from "../storage/refusals.ts";
import { listensOnlyOnLoopback, openPortsOf } from "./listeners.ts";
import type { Nodes } from "./nodes.ts";
import type { Probes } from "./probes.ts";

const SETUP_TIMEOUT: Nanos = 30 * SECOND;
const ON_LOOPBACK: Nanos = 10 * SECOND;
/** Lines of a log that an error shows. */
const SHOWN = 15;

/** Throws UsageError, with the end of the node's log, as soon as a node ends, or if it takes too long. */
export async function boot(nodes: Nodes, probes: Probes): Promise<void> {
  const { system, services, runtime } = nodes;
  const { limitMs, isStated } = bootLimitOf(system, services);
  const mistakes = new Mistakes(isStated);
  const loggedAt = logWatch(nodes);
  /** What each node has yet to do, and why it has not. */
  const waiting = new Map<NodeId, string>();
  const setups = new Setups();

  async function until(node: NodeId, what: string, attempt: () => Promise<unknown>): Promise<void> {
    waiting.set(node, what);
    for (;;) {
      try {
        await noticingHaste(attempt);
        waiting.delete(node);
        return;
      } catch (error) {
        if (error instanceof UsageError) throw error;
        waiting.set(node, `${what}: ${error instanceof Error ? error.message : String(error)}`);
        const mistake = mistakes.in(error, node, runtime.clock.monotonic(), loggedAt());
        if (mistake !== undefined) throw bootFailure(system.name, node, `${what}: ${mistake}`);
        await nodes.sleep(PROBE_PAUSE);
      }
    }
  }

  const opening = new Map<NodeId, Promise<void>>();
  function opened(node: NodeId): Promise<void> {
    if (!opening.has(node)) opening.set(node, open(node));
    return opening.get(node) as Promise<void>;
  }

  async function open(node: NodeId): Promise<void> {
    const { startsAfter = [] } = nodes.get(node).service.layout?.().get(node) ?? {};
    if (startsAfter.length > 0) {
      await Promise.all(startsAfter.map(opened));
      await nodes.sleep(JOIN_PAUSE);
    }
    waiting.set(node, "has not finished its init");
    await nodes.start(node);
    const requireReachable = loopbackWatch(nodes, node);
    const [port] = portsAt(nodes.get(node).service, node);
    await until(node, `has not opened its port ${port}`, () => {
      requireReachable();
      return probes.listens(node);
    });
  }

  async function steps({ nodes: names, definition }: Service<RealSystem>): Promise<void> {
    await Promise.all(names.map(opened));
    for (const node of names)
      for (const command of nodes.launch(node).setup)
        await until(node, "fails its setup", () =>
          probes.exec(node, command, patienceOf(nodes.plan, SETUP_TIMEOUT)),
        );
    const first = names[0] as NodeId;
    const setup = definition.setup?.bind(definition);
    if (setup !== undefined)
      await until(first, "fails its setup", () =>
        setups.attempt(first, () => probes.send(first, setup, SETUP_TIMEOUT)),
      );
    await Promise.all(names.map((node) => until(node, "is not ready", () => probes.serves(node))));
  }

  let cancel = (): void => {};
  const failed = new Promise<never>((_, reject) => {
    const timer = runtime.timer((limitMs / 1_000) * SECOND, () => {
      const [[node, why] = [nodes.names[0] as NodeId, "is not ready"], ...others] = waiting;
      const steps = others.map(([other, reason]) => `${other} ${reason.split(": ", 1)[0]}`);
      const also = [
        ...(steps.length > 0 ? [`Also, ${steps.join(", ")}.`] : []),
        ...openPortsInWords(nodes.names, (each) => openPortsOf(pidsOf(nodes, each))),
      ];
      reject(
        setups.violation() ??
          failure(nodes, node, `${why} (waited ${limitMs / 1_000} s, the system's bootTimeoutMs)`, also),
      );
    });
    cancel = () => timer.cancel();
    void nodes.firstEnd.then(({ node, how }) => reject(failure(nodes, node, endOf(how))));
  });
  try {
    await Promise.race([inOrder(services, steps), failed]);
  } finally {
    cancel();
  }
}

/** Returns a function that says when it has last seen the log of a node grow. */
function logWatch(nodes: Nodes): () => Nanos {
  let [size, grownAt] = [0, 0];
  return () => {
    const now = nodes.names.reduce((sum, node) => sum + (statsOf(nodes.get(node).log.file)?.size ?? 0), 0);
    if (now !== size) [size, grownAt] = [now, nodes.runtime.clock.monotonic()];
    return grownAt;
  };
}

function pidsOf(nodes: Nodes, node: NodeId): readonly number[] {
  const { member } = nodes.get(node);
  return member.pids?.() ?? (member.pid === undefined ? [] : [member.pid]);
}

/** Returns a check that throws UsageError once the project's program has listened only on loopback for a while. */
function loopbackWatch(nodes: Nodes, node: NodeId): () => void {
  const { member } = nodes.get(node);
  const { project, commands, exposesLocalhost, ports: [port] = [] } = nodes.launch(node);
  const isPlain = project && commands.length === 1 && !commands.flat().some((word) => word.endsWith(".sh"));
  // An installed or wrapped server may do so while it initialises, and a shared network has the servers of others.
  if (!port || !isPlain || nodes.machines.address(node).startsWith("127.")) return () => {};
  const { clock } = nodes.runtime;
  let since = clock.monotonic();
  return () => {
    if (member.pid === undefined || !listensOnlyOnLoopback(member.pid, port)) since = clock.monotonic();
    if (clock.monotonic() - since < ON_LOOPBACK) return;
    const remedy = exposesLocalhost ? "use --place simulated" : "add exposesLocalhost: true to its program";
    throw failure(
      nodes,
      node,
      `listens at port ${port} only on localhost; let it listen on 0.0.0.0, or ${remedy}`,
    );
  };
}

function endOf(how: number | string): string {
  if (how === 0) return "ended at boot with exit code 0; its processes must stay in the foreground";
  return `ended at boot (${typeof how === "number" ? `exit code ${how}` : how})`;
}

function failure(nodes: Nodes, node: NodeId, what: string, also: readonly string[] = []): UsageError {
  const lines = nodes.get(node).log.tail(SHOWN);
  const advice = nodes.machines.advice?.(nodes.launch(node), lines);
  return bootFailure(nodes.system.name, node, what, lines, [
    ...also,
    ...refusalsInWords(nodes),
    ...(advice ?? []),
  ]);
}
