/** Simulated nodes of programs, for the administration that real clusters have too. */
import type { Json, Nanos, NodeId } from "../../../core/history/op.ts";
import type { Regions } from "../../../core/plan/regions.ts";
import type { Plan } from "../../../core/plan.ts";
import type { Runtime } from "../../../core/runtime/runtime.ts";
import { wait } from "../../../core/runtime/wait.ts";
import { LoggedEvents, type Trace } from "../../services/admin/events.ts";
import {
  failoverOf,
  type ManagedNode,
  type ManagedNodes,
  mayBeRemoved,
  SPARED,
} from "../../services/admin/nodes.ts";
import { type Launch, launchOf } from "../../services/launch.ts";
import type { Peer, RealSystem } from "../../services/program.ts";
import { type Service, serviceAt, servicesOf } from "../../services/services.ts";
import type { LinuxNodes } from "../linux/nodes.ts";
import type { Machines } from "../machines.ts";
import type { GuestNodes } from "../node/nodes.ts";
import { specOf } from "./launch.ts";

export class SimulatedNodes implements ManagedNodes {
  readonly backend = "processes";
  readonly names: readonly NodeId[];
  readonly plan: Plan;
  readonly system: RealSystem;
  readonly services: readonly Service<RealSystem>[];
  readonly options: unknown;
  readonly regions: Regions | undefined;
  readonly runtime: Runtime;
  readonly events: LoggedEvents;
  readonly failover: Nanos;
  readonly core = new Set<NodeId>();
  readonly replacing = new Set<NodeId>();
  readonly machines: Machines;
  readonly linux: LinuxNodes;
  readonly #programs: GuestNodes;
  readonly #nodes: ReadonlyMap<NodeId, ManagedNode>;
  /** The node that is being started by the administration, and not by a fault. */
  #starting: NodeId | undefined;

  /** `launches` are those of `linux`. They are changed when a node is to start differently. */
  constructor(
    system: RealSystem,
    programs: GuestNodes,
    linux: LinuxNodes,
    launches: Map<NodeId, Launch>,
    names: readonly NodeId[],
  ) {
    const { machines } = programs.guests;
    this.system = system;
    this.machines = machines;
    this.linux = linux;
    this.#programs = programs;
    this.names = names;
    this.plan = machines.plan;
    this.options = machines.options;
    this.regions = machines.regions;
    this.runtime = machines.runtime;
    this.services = servicesOf(system, this.plan);
    this.failover = failoverOf(this.services);
    this.events = new LoggedEvents(system, this.runtime, this.traceAt);
    this.events.subscribe(this.events.kinds, ({ kind }) => {
      // What happens inside a dependency is no coverage of the system.
      if (system.services === undefined) machines.reach(kind);
      machines.world.touch();
    });
    this.#nodes = new Map(this.names.map((node) => [node, this.#manage(node, launches)]));
    machines.onEvent(({ node, kind, detail }) => {
      const own = kind === "log" ? this.#nodes.get(node) : undefined;
      if (own === undefined) return;
      if (mayBeRemoved(own)) this.excuse(node);
      const { logs } = own.service.definition;
      // A fault that waits for the line must not end the kernel amid the call that writes it.
      if (logs?.events ?? logs?.role)
        this.runtime.timer(0, () => this.events.logged(node, String(detail.line), logs));
    });
  }

  readonly traceAt: Trace = (node, kind, detail) =>
    this.machines.note({ time: this.now(), node, kind, detail });

  get ends(): ManagedNodes["ends"] {
    const { exits, crashes } = this.machines.world;
    return [...exits, ...crashes];
  }

  get(node: NodeId): ManagedNode {
    return this.#nodes.get(node) as ManagedNode;
  }

  peers(nodes: readonly NodeId[]): Peer[] {
    return nodes.map((name) => ({ name, address: specOf(this.plan, name).address }));
  }

  running(): NodeId[] {
    return this.names.filter((node) => this.machines.state(node) === "running");
  }

  /** Whether faults have to leave the node dead. */
  isRemoved(node: NodeId): boolean {
    return node !== this.#starting && (this.replacing.has(node) || this.#nodes.get(node)?.vacant === true);
  }

  async start(node: NodeId): Promise<Json> {
    this.#starting = node;
    this.machines.resume(node);
    this.machines.start(node);
    this.#starting = undefined;
    return null;
  }

  readonly inject: ManagedNodes["inject"] = async (node, _, fault) =>
    this.core.has(node) ? SPARED : fault(this.get(node).member);

  excuse(node: NodeId): void {
    const life = this.#programs.logs.latest(node);
    if (life !== undefined && this.machines.state(node) !== "dead") life.excused = true;
  }

  async wipe(node: NodeId): Promise<void> {
    if (this.linux.runs(node)) this.linux.wipe(node);
    else this.#programs.wipe(node);
  }

  now(): Nanos {
    return this.machines.world.now;
  }

  sleep(delay: Nanos): Promise<void> {
    return wait(this.runtime, delay);
  }

  #manage(node: NodeId, launches: Map<NodeId, Launch>): ManagedNode {
    const { machines, system, plan } = this;
    const programs = this.#programs;
    const { hooks } = programs;
    let spec = specOf(plan, node);
    return {
      service: serviceAt(this.services, node),
      member: {
        get state() {
          return machines.state(node);
        },
        async kill() {
          machines.kill(node);
          return null;
        },
        async stop() {
          await hooks.stop?.(node);
          return null;
        },
      },
      get spec() {
        return spec;
      },
      set spec(next) {
        spec = next;
        const launch = launchOf(system, plan, "processes", next);
        programs.relaunch(node, launch);
        if (launches.has(node)) launches.set(node, launch);
      },
      get disk() {
        return machines.disk(node).health;
      },
      leaving: false,
      learning: false,
      vacant: false,
    };
  }
}
