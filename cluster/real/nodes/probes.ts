/** The tester's own requests to real nodes, and whether they serve. */

import net from "node:net";
import { isAbsolute } from "node:path";
import type { Nanos, NodeId, Process } from "../../../core/history/op.ts";
import type { ServiceAddresses } from "../../../core/plan/services.ts";
import { MILLISECOND, SECOND, type Timer } from "../../../core/runtime/runtime.ts";
import type { ServiceContext } from "../../../core/system.ts";
import { UsageError } from "../../../core/usage-error.ts";
import { PROBE_PAUSE, Requests, TIMEOUT, TIMEOUTS_PER_PROBE } from "../../services/admin/requests.ts";
import { addressesOf, contextIn, portsAt } from "../../services/services.ts";
import type { Nodes } from "./nodes.ts";

/** A tunnel accepts every connection, and closes it if nothing listens behind it. */
const STAYS_OPEN_MS = 50;

export class Probes extends Requests {
  readonly #nodes: Nodes;
  #addresses: ServiceAddresses | undefined;
  /** For each node, the timeout of its next probe. */
  readonly #timeouts = new Map<NodeId, Nanos>();
  /** Why the last attempt of `ready` failed, for each node that has not served since. */
  readonly errors = new Map<NodeId, string>();

  constructor(nodes: Nodes) {
    super(nodes);
    this.#nodes = nodes;
  }

  context(node: NodeId, timeout: Nanos = TIMEOUT, process?: Process): ServiceContext {
    const { services, machines, runtime } = this.#nodes;
    const { service } = this.#nodes.get(node);
    const addressOf = (name: NodeId): string => machines.reach?.(name) ?? machines.address(name);
    this.#addresses ??= addressesOf(services, addressOf);
    return contextIn(service, this.#addresses, {
      node,
      nodes: service.nodes,
      address: addressOf(node),
      addressOf,
      timeout,
      timeoutMs: Math.ceil(timeout / MILLISECOND),
      options: this.#nodes.optionsOf(node),
      plan: service.plan,
      process,
      runtime,
      network: undefined,
      report: (event, at) => this.#nodes.events.report(node, event, at),
    });
  }

  /** Runs a command inside a node. */
  async exec(node: NodeId, command: readonly string[], timeout: Nanos): Promise<void> {
    const { member } = this.#nodes.get(node);
    if (member.exec === undefined)
      throw new UsageError(`backend ${this.#nodes.backend} cannot run ${command[0]} inside a node`);
    await member.exec(command, this.acrossRegions(timeout) / MILLISECOND);
  }

  /** Rejects unless the node's first port, if it has any, accepts a connection. */
  async listens(node: NodeId): Promise<void> {
    const { service } = this.#nodes.get(node);
    // A container need not open all that its Compose file publishes, such as a debugger's port.
    const isOnlyPublished = "compose" in service.definition && service.definition.ports === undefined;
    const [port] = isOnlyPublished && this.#nodes.backend === "docker" ? [] : portsAt(service, node);
    if (port !== undefined)
      await accepts(
        this.#nodes.machines.listen?.(node) ?? this.context(node).address,
        port,
        this.acrossRegions(TIMEOUT),
      );
  }

  /**
   * Rejects with the reason why the node does not serve. A probe gets twice as long as the node's last one took, up to the
   * plan's timeout. If each got that timeout, one lost probe could use up the time for a recovery.
   */
  async serves(node: NodeId): Promise<void> {
    const nodes = this.#nodes;
    const began = nodes.now();
    try {
      await this.#acrossElections(() => this.#probe(node, this.#timeouts.get(node) ?? TIMEOUT));
    } finally {
      const next = Math.min(2 * (nodes.now() - began), nodes.plan.timeout * SECOND);
      this.#timeouts.set(node, Math.max(TIMEOUT, Math.round(next)));
    }
  }

  /** An election may swallow a probe, which then hangs until its timeout. So each new leader gets a probe of its own. */
  async #acrossElections(probe: () => Promise<void>): Promise<void> {
    const { events, runtime } = this.#nodes;
    const served = Promise.withResolvers<void>();
    let timer: Timer | undefined;
    const unsubscribe = events.subscribe(["become-leader"], () => {
      timer?.cancel();
      timer = runtime.timer(PROBE_PAUSE, () => void probe().then(served.resolve, () => {}));
    });
    try {
      await Promise.race([probe(), served.promise]);
    } finally {
      unsubscribe();
      timer?.cancel();
    }
  }

  async #probe(node: NodeId, timeout: Nanos): Promise<void> {
    const { member, service } = this.#nodes.get(node);
    const [{ state }, { definition }] = [member, service];
    if (state !== "running") throw new Error(`it is ${state}`);
    const { ready } = this.#nodes.launch(node);
    if (ready !== undefined) await this.exec(node, ready, TIMEOUTS_PER_PROBE * timeout);
    if (definition.ready !== undefined)
      await this.sendWithin(node, definition.ready.bind(definition), timeout);
    else if (ready === undefined) await this.listens(node);
  }

  /** Keeps trying as long as it takes, and calls `help` before each attempt. */
  async ready(node: NodeId, help: () => Promise<void>): Promise<void> {
    for (;;) {
      const { events, runtime } = this.#nodes;
      events.tally.probes.count(runtime.clock.monotonic(), true);
      try {
        await help();
        await this.serves(node);
        this.errors.delete(node);
        return;
      } catch (error) {
        this.errors.set(node, error instanceof Error ? error.message : String(error));
        await this.#nodes.sleep(PROBE_PAUSE);
      }
    }
  }
}

function accepts(host: string, port: number, timeout: Nanos): Promise<void> {
  const socket = net.connect({
    ...(isAbsolute(host) ? { path: host } : { host, port }),
    timeout: timeout / MILLISECOND,
  });
  return new Promise<void>((resolve, reject) => {
    const refused = (): void => reject(new Error(`nothing accepts connections at ${host}:${port}`));
    socket.on("error", refused).once("close", refused).once("timeout", refused);
    socket.once("data", () => resolve()).once("connect", () => setTimeout(resolve, STAYS_OPEN_MS));
  }).finally(() => socket.destroy());
}
