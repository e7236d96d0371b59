/** A host's nodes: the `Machines` of the backend `processes`, served to the tester. */
import fs from "node:fs";
import { join } from "node:path";
import type { LinkHandle } from "../../../core/cluster.ts";
import type { NodeId } from "../../../core/history/op.ts";
import { CLIENTS } from "../../../core/plan/regions.ts";
import type { ServedDisks } from "../../fuse/disks.ts";
import { processMachines } from "../../processes/machines.ts";
import type { Channel } from "../../real/channel.ts";
import { ProcessClocks } from "../../real/clock/clocks.ts";
import type { RunResources } from "../../real/host/resources.ts";
import { sampleStarvation } from "../../real/host/starvation.ts";
import type { Member } from "../../real/machines.ts";
import { RealRuntime } from "../../real/runtime.ts";
import { mountDisks } from "../../real/storage/storage.ts";
import type { Launch } from "../../services/launch.ts";
import type { Layout, NodeCalls, TesterCalls } from "../protocol.ts";
import { sendFiles } from "../transfer.ts";
import { Overlay } from "./overlay.ts";

/** For file systems that do not say when a file changes. */
const POLL_MS = 100;
const LOG_PIECE = 1 << 16;

/** `inbox` is where the tester's files arrive. */
export async function serveNodes(
  channel: Channel<TesterCalls>,
  resources: RunResources,
  layout: Layout,
  inbox: string,
): Promise<{ readonly directories: { readonly [node: NodeId]: string }; close(): Promise<void> }> {
  const { local } = layout;
  const [disks, fabric] = await Promise.all([
    mountDisks(layout.disks, local, resources),
    Overlay.create(resources, layout),
  ]);
  const launches = new Map<NodeId, Launch>();
  const machines = await processMachines(resources, {
    nodes: local,
    named: layout.hasNames ? layout.nodes : undefined,
    fabric,
    disks,
    losesPower: layout.losesPower,
    launch: ({ name }) => launches.get(name) as Launch,
  });
  const [stream, gate] = [channel.stream(), await fabric.gate()];
  stream.pipe(gate).pipe(stream);

  const nodes = new Map(
    local.map((node) => {
      const log = join(resources.directory, `${node}.log`);
      const flush = follow(log, (bytes) => channel.notify("log", node, bytes));
      const ended = (how: number | string): void => {
        flush();
        channel.notify("ended", node, how);
      };
      return [node, { member: machines.member(node, { log, ended }), flush }] as const;
    }),
  );
  const memberOf = (node: NodeId): Member => nodes.get(node)?.member as Member;
  /** The tester has the node's log and state before the reply. */
  const reporting = <T>(node: NodeId, work: Promise<T>): Promise<T> =>
    work.finally(() => {
      nodes.get(node)?.flush();
      for (const text of machines.remarks?.() ?? []) channel.notify("remark", text);
      channel.notify("state", node, memberOf(node).state);
    });
  const runtime = new RealRuntime(0);
  const clocks = new ProcessClocks(runtime, (node) => memberOf(node).pids?.() ?? []);
  const pids = (): (number | undefined)[] => local.map((node) => memberOf(node).pid);
  sampleStarvation(runtime, pids, (_span, starvation) => channel.notify("starved", starvation));
  const linkFaults: LinkHandle[] = [];
  const served = disks as ServedDisks;
  if (disks) disks.onRefusal = ({ disk, operation }) => channel.notify("refused", disk, operation);

  channel.serve<NodeCalls>({
    start(spec, launch) {
      launches.set(spec.name, launch);
      const started = memberOf(spec.name).start(spec);
      return reporting(
        spec.name,
        started.finally(() => clocks.started(spec.name)),
      );
    },
    signal(node, action) {
      const act = (): ReturnType<Member["kill"]> => memberOf(node)[action]();
      return reporting(
        node,
        action === "pause" || action === "resume" ? clocks.exclusively(node, act) : act(),
      );
    },
    exec: async (node, command, timeoutMs) => memberOf(node).exec?.(command, timeoutMs),
    assertions: async (node) => (await memberOf(node).assertions?.()) ?? "",
    journal: async (node) => (await memberOf(node).journal?.()) ?? "",
    injectLinks: async (pairs, fault) => linkFaults.push(await fabric.links.inject(pairs, fault)) - 1,
    healLinks: (fault) => (linkFaults[fault] as LinkHandle).heal(),
    hangUp: (node, other) =>
      fabric.reset(
        node,
        other === null ? undefined : other === CLIENTS ? fabric.tester : fabric.address(other),
      ),
    peersOf: (node, others) => fabric.links.peersOf(node, others),
    jump: (node, by) => clocks.jump(node, by),
    drift: (node, rate) => clocks.drift(node, rate),
    reset: (node) => clocks.reset(node),
    offset: (node) => clocks.offset(node),
    inject: (node, fault) => served.inject(node, fault),
    endFaults: (node) => served.endFaults(node),
    heal: (node, only) => served.heal(node, only ?? undefined),
    writeBack: (node) => served.writeBack(node),
    powerFails: (node) => served.powerFails(node),
    powerOff: (node) => served.powerOff(node),
    powerOn: (node) => served.powerOn(node),
    wipe: (node) => machines.storage(node).wipe(),
    async replace(node) {
      await machines.storage(node).replace(join(inbox, node));
      fs.rmSync(join(inbox, node), { recursive: true, force: true });
    },
    async keep(node) {
      const copy = join(resources.directory, `${node}-kept`);
      await machines.storage(node).keep(copy);
      await sendFiles(channel, [[copy, "."]]);
    },
  });
  return {
    directories: Object.fromEntries(local.map((node) => [node, machines.directory(node)])),
    close() {
      runtime.stop();
      clocks.close();
      return machines.close();
    },
  };
}

/** Hands on what is appended to a new file. Returns the function that does so at once. */
function follow(path: string, send: (bytes: Buffer) => void): () => void {
  const file = fs.openSync(path, "w+");
  const bytes = Buffer.alloc(LOG_PIECE);
  const flush = (): void => {
    for (let read = fs.readSync(file, bytes); read > 0; read = fs.readSync(file, bytes))
      send(bytes.subarray(0, read));
  };
  setInterval(flush, POLL_MS);
  try {
    fs.watch(path, flush);
  } catch {
    // The host is out of watches: polling is left.
  }
  return flush;
}
