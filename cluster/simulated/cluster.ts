/** A simulated cluster as the runner and the faults see it: its clients, its leaders, and when it is ready. */
import type { Abilities, Cluster } from "../../core/cluster.ts";
import type { Nanos, NodeId, Process } from "../../core/history/op.ts";
import { MILLISECOND, SECOND } from "../../core/runtime/runtime.ts";
import { wait } from "../../core/runtime/wait.ts";
import type { ClientContext } from "../../core/system.ts";
import { abilitiesOf } from "./abilities.ts";
import type { NodeHandle } from "./definition.ts";
import type { Machines } from "./machines.ts";

/** Between two attempts of a probe. */
const PAUSE: Nanos = 100 * MILLISECOND;
/** How long a cluster may take to become ready for the first time. */
const BOOT_LIMIT: Nanos = 120 * SECOND;

export class SimulatedCluster<Api> implements Cluster<Api> {
  readonly nodes: readonly NodeId[];
  readonly can: Abilities;
  readonly #machines: Machines;
  readonly #connect: (context: ClientContext) => Api;
  /** One context a node for all its probes, so that they can share a connection. */
  readonly #probeContexts = new Map<NodeId, ClientContext>();
  /** What is being tried again and again, with its last error. */
  readonly #failing = new Map<string, string>();
  #setup: Promise<void> | undefined;
  #wasReady = false;

  constructor(machines: Machines, connect: (context: ClientContext) => Api) {
    this.#machines = machines;
    this.#connect = connect;
    this.nodes = machines.nodes;
    this.can = abilitiesOf(machines);
  }

  api(node: NodeId, process?: Process): Api {
    return this.#connect(this.#context(node, process));
  }

  /** A node's handle knows even while the node is paused or cut off; `leads` has to ask it over the network. */
  async leaders(): Promise<readonly NodeId[]> {
    const machines = this.#machines;
    const { system } = machines;
    const live = this.nodes.filter((node) => machines.state(node) !== "dead");
    const handles = live.map((node) => machines.handle(node) as NodeHandle | null | undefined);
    const ask = (node: NodeId) =>
      this.#attempt(node, (context) => system.leads?.(context)).catch(() => false);
    const claims =
      system.leads === undefined || handles.some((handle) => handle?.leads !== undefined)
        ? handles.map((handle) => handle?.leads?.())
        : await Promise.all(live.map(ask));
    return live
      .map((node, i) => ({ node, term: claims[i] === true ? 0 : claims[i] }))
      .filter(({ term }) => typeof term === "number")
      .sort((a, b) => Number(b.term) - Number(a.term))
      .map(({ node }) => node);
  }

  async ready(nodes: readonly NodeId[]): Promise<void> {
    const { system, hooks } = this.#machines;
    if (system.setup !== undefined) {
      const first = this.nodes[0] as NodeId;
      this.#setup ??= this.#retry("setup", first, (context) => system.setup?.(context));
      await this.#setup;
    }
    await Promise.all(nodes.map((node) => hooks.ready?.(node) ?? this.#probe(node)));
    this.#wasReady = true;
  }

  async stop(): Promise<void> {
    this.#machines.world.stop();
  }

  /** Why the first wait for the cluster is to be given up, if it is. */
  abandonBoot(): string | undefined {
    const { hooks, world } = this.#machines;
    if (hooks.abandonBoot !== undefined) return hooks.abandonBoot();
    if (this.#wasReady) return undefined;
    const crashed = world.crashes[0]?.node;
    if (crashed !== undefined) return `${crashed} had crashed, and the cluster was not ready`;
    if (world.now < BOOT_LIMIT) return undefined;
    const errors = [...this.#failing].sort().map(([what, error]) => `${what}: ${error}`);
    return `the cluster was not ready${errors.length > 0 ? ` (${errors.join("; ")})` : ""}`;
  }

  /** Without a probe, all that can be seen is that the node runs. */
  #probe(node: NodeId): Promise<void> {
    const machines = this.#machines;
    return this.#retry(`probe of ${node}`, node, (context) => {
      const state = machines.state(node);
      if (state === "running") return machines.system.ready?.(context);
      const exit = machines.hasExited(node) && machines.world.exits.findLast((each) => each.node === node);
      throw new Error(exit ? `it exited: ${exit.reason}` : `it is ${state}`);
    });
  }

  async #retry(what: string, node: NodeId, action: (context: ClientContext) => unknown): Promise<void> {
    for (;;) {
      try {
        await this.#attempt(node, action);
        this.#failing.delete(what);
        return;
      } catch (error) {
        this.#failing.set(what, error instanceof Error ? error.message : String(error));
        await wait(this.#machines.runtime, PAUSE);
      }
    }
  }

  /** Rejects if `action` has not settled well after the timeout of a request. */
  #attempt<Result>(node: NodeId, action: (context: ClientContext) => Result): Promise<Awaited<Result>> {
    const context = this.#probeContexts.get(node) ?? this.#context(node, undefined);
    this.#probeContexts.set(node, context);
    return new Promise((resolve, reject) => {
      const result = Promise.resolve(action(context));
      const timer = context.runtime.timer(context.timeout + SECOND, () => reject(new Error("no response")));
      result.finally(() => timer.cancel()).then(resolve, reject);
    });
  }

  #context(node: NodeId, process: Process | undefined): ClientContext {
    const { network, messages, options, plan, runtime } = this.#machines;
    const timeout = Math.round(plan.timeout * SECOND);
    const tracked = process === undefined ? undefined : messages?.requests.dialledFor(process, network);
    return {
      node,
      nodes: this.nodes,
      address: node,
      addressOf: (other) => other,
      timeout,
      timeoutMs: timeout / MILLISECOND,
      options,
      plan,
      process,
      runtime,
      network: tracked ?? network,
    };
  }
}
