/** The machines of one simulated cluster, with its system on them and what was observed there. */

import type { Anomaly, Verdict } from "../../core/checker.ts";
import { NewLogLines, onlyWatching } from "../../core/cluster/activity.ts";
import { ClockLog } from "../../core/cluster/waits.ts";
import type { ClusterEvent } from "../../core/cluster.ts";
import type { Nanos, NodeId } from "../../core/history/op.ts";
import { isLoadMeasured } from "../../core/plan/measured.ts";
import { type Regions, regionsOf } from "../../core/plan/regions.ts";
import type { Plan } from "../../core/plan.ts";
import { Tally } from "../../core/result/livelock/tally.ts";
import type { MessageRecord } from "../../core/result.ts";
import { MILLISECOND, type Network, type Runtime, SECOND } from "../../core/runtime/runtime.ts";
import type { Omission } from "../../core/scope.ts";
import { optionsOf } from "../../core/system.ts";
import { logsVerdict } from "../services/log-patterns.ts";
import { durablyBooted, type Service, serviceAt, servicesOf } from "../services/services.ts";
import { CalmTracker } from "./calm.ts";
import type { SimulatedSystem, Simulation, SimulationHooks } from "./definition.ts";
import type { SimulatedDisk } from "./files/disk.ts";
import { MessageLog } from "./message-log.ts";
import { crash } from "./models/async-nodes.ts";
import { Brake } from "./network/brake.ts";
import { latencyProfile } from "./network/link.ts";
import { CLIENTS, SimulatedNetwork } from "./network/network.ts";
import { SimulatedRaft } from "./raft.ts";
import { attachService, type SimulatedService } from "./services.ts";
import { appendTo } from "./trace-limit.ts";
import { Host } from "./world/host.ts";
import type { World } from "./world/world.ts";

/** The simulator's own events that change what a node can do. */
const DISTURBANCES: ReadonlySet<string> = new Set([
  "process-started",
  "process-ended",
  "process-paused",
  "process-resumed",
  "power-lost",
]);

interface Machine {
  readonly host: Host;
  /** True time of the newest incarnation's start. */
  startedAt: Nanos;
  handle: unknown;
}

export class Machines implements Simulation {
  readonly world: World;
  readonly system: SimulatedSystem;
  readonly plan: Plan;
  readonly options: unknown;
  readonly nodes: readonly NodeId[];
  readonly regions: Regions | undefined;
  readonly runtime: Runtime;
  readonly links: SimulatedNetwork;
  /** Undefined unless messages are kept. */
  readonly messages: MessageLog | undefined;
  readonly trace: ClusterEvent[] = [];
  /** Kinds of events that are counted and hashed, but left out of `trace`. */
  readonly frequent: Set<string>;
  /** The system's, which are also those of its service if it has only one. */
  readonly hooks: SimulationHooks;
  readonly services: readonly SimulatedService[];
  /** Only if the system declares that protocol. */
  readonly raft: SimulatedRaft | undefined;
  readonly calm: CalmTracker;
  readonly newLogLines = new NewLogLines();
  readonly tally = new Tally();
  readonly brake = new Brake(this.tally, () => this.calm.since > this.#calmAtLoad);
  readonly clockLog = new ClockLog();
  /** The faults that were asked for and were replaced by another fault, by their `what`. */
  readonly substitutions = new Map<string, Omission>();
  /** The nodes whose clocks count: not those of a built-in server, which has a name of its own. */
  readonly #programs: ReadonlySet<NodeId>;
  readonly #machines = new Map<NodeId, Machine>();
  readonly #reached = new Map<string, number>();
  readonly #violations = new Map<string, Anomaly>();
  /** The last disturbance of the boot, once the load has begun. */
  #calmAtLoad: Nanos = Number.POSITIVE_INFINITY;

  constructor(
    world: World,
    system: SimulatedSystem,
    plan: Plan,
    keepMessages: boolean,
    services: readonly Service<SimulatedSystem>[] = servicesOf(system, plan),
  ) {
    const settings = system.simulation ?? {};
    this.world = world;
    this.system = system;
    this.plan = plan;
    this.options = optionsOf(system, plan);
    this.runtime = world.tester;
    this.nodes = services.flatMap(({ nodes }) => nodes);
    const isOwn = ({ definition, dependsOn }: Service<SimulatedSystem>): boolean =>
      definition.name === system.name || dependsOn.length > 0;
    this.#programs = new Set(services.filter(isOwn).flatMap(({ nodes }) => nodes));
    this.regions = regionsOf(plan, this.nodes);
    const late = (delay: Nanos): void => this.calm.late(delay);
    this.links = new SimulatedNetwork(world, {
      latency: latencyProfile(plan.network.latencyMs, plan.network.steady),
      distance: (from, to) => Math.round((this.regions?.roundTrip(from, to) ?? 0) / 2),
      loss: plan.network.loss,
      duplicate: plan.network.duplicate,
      window: plan.network.window,
      resendsMessages: plan.network.steady === true,
      // A message that is shared and then changed would reach its receiver without the network.
      codec: plan.network.codec || settings.immutableMessages !== true,
      reached: (point) => this.reach(point),
      late,
      delivered: (link, message) => {
        const { from, to } = link;
        if (from !== to && from !== CLIENTS && to !== CLIENTS) this.brake.delivered(world.now, link, message);
      },
    });
    const disk = {
      syncLatency: Math.round(plan.disk.syncMs * MILLISECOND),
      isSteady: plan.disk.steady,
      late,
    };
    const cost = Math.round(plan.processor.requestMs * MILLISECOND);
    const work = (message: unknown): Nanos => (settings.isRequest?.(message) === false ? 0 : cost);
    for (const name of this.nodes) {
      const host = new Host(world, this.links, name, disk, cost === 0 ? undefined : work);
      this.#machines.set(name, { host, startedAt: 0, handle: undefined });
    }
    this.calm = this.#trackCalm();
    const kinds = [system, ...services.map(({ definition }) => definition)].flatMap(
      ({ simulation }) => simulation?.events ?? [],
    );
    this.frequent = new Set(kinds.filter((kind) => kind.frequent).map(({ name }) => name));
    const isMeasured = isLoadMeasured(plan);
    world.onTrace((event) => {
      this.reach(event.kind);
      if (event.kind === "phase-load") {
        this.#calmAtLoad = this.calm.since;
        for (const node of durablyBooted(services)) this.disk(node).writeBack();
      }
      if (isMeasured && event.kind === "phase-load") this.brake.release();
      // The figures of several rounds include the recoveries between those rounds.
      if (event.kind === "phase-recovery" && plan.roundsPerBoot === undefined) this.brake.engage();
      if (DISTURBANCES.has(event.kind)) this.calm.disturb();
      if (!this.frequent.has(event.kind)) appendTo(this.trace, event);
    });
    this.messages = keepMessages ? new MessageLog(this.links, settings) : undefined;
    this.hooks = settings.attach?.(this) ?? {};
    this.services = services.map((service) =>
      attachService(service, this, service.definition === system ? this.hooks : undefined),
    );
    this.hooks.systemCalls?.subscribe(
      onlyWatching(({ node, name, target }) => this.tally.called(world.now, node, name, target)),
    );
    this.raft = system.protocol && this.nodes.length > 1 ? new SimulatedRaft(this) : undefined;
  }

  /** Those of the system and of each service. */
  get allHooks(): readonly SimulationHooks[] {
    return [...new Set([this.hooks, ...this.services.map(({ hooks }) => hooks)])];
  }

  service(node: NodeId): SimulatedService {
    return serviceAt(this.services, node);
  }

  get network(): Network {
    return this.links.clientEndpoint(CLIENTS);
  }

  get recording(): boolean {
    return this.messages !== undefined;
  }

  get lastMessage(): MessageRecord | undefined {
    return this.messages?.last;
  }

  /** How often each coverage point and each kind of event was reached, by name. */
  get reached(): { readonly [point: string]: number } {
    return Object.fromEntries([...this.#reached].sort(([a], [b]) => (a < b ? -1 : 1)));
  }

  host(node: NodeId): Host {
    return this.#machine(node).host;
  }

  state(node: NodeId): Host["state"] {
    return this.host(node).state;
  }

  handle(node: NodeId): unknown {
    return this.#machine(node).handle;
  }

  disk(node: NodeId): SimulatedDisk {
    return this.host(node).disk;
  }

  hasExited(node: NodeId): boolean {
    const { host, startedAt } = this.#machine(node);
    return (
      host.state === "dead" && this.world.exits.some((exit) => exit.node === node && exit.time >= startedAt)
    );
  }

  isCut(from: NodeId, to: NodeId): boolean {
    const { links } = this;
    return links.link(links.endpoint(from), links.endpoint(to)).cut;
  }

  start(node: NodeId): void {
    const machine = this.#machine(node);
    const service = this.service(node);
    if (machine.host.state !== "dead" || service.hooks.isRemoved?.(node) === true) return;
    machine.startedAt = this.world.now;
    machine.host.start((runtime) => {
      machine.handle = service.start(runtime, node);
      if (!(machine.handle instanceof Promise)) return;
      machine.handle.then(
        (handle: unknown) => {
          machine.handle = handle;
        },
        (error: unknown) => crash(runtime, error),
      );
    });
  }

  resume(node: NodeId): void {
    this.host(node).resume();
  }

  kill(node: NodeId): void {
    this.host(node).kill();
  }

  onEvent(listener: (event: ClusterEvent) => void): void {
    this.world.onTrace(listener);
  }

  reach(point: string): void {
    const count = this.#reached.get(point) ?? 0;
    if (count === 0) this.world.reach(point);
    this.#reached.set(point, count + 1);
  }

  /** The program of a node has a timer that is due after this time. */
  waits(node: NodeId, time: Nanos): void {
    if (this.#programs.has(node)) this.clockLog.timer(time / SECOND);
  }

  /** Switches the ability `traffic` on, before any node starts. */
  decodeTraffic(): void {
    this.links.traffic.decode({
      attempted: (from, to, kind, text) => {
        if (!this.#programs.has(from)) return;
        this.clockLog.attempt(from, to, kind, this.world.now);
        if (text !== undefined) this.clockLog.request(text);
      },
      served: (from, to) => this.clockLog.served(from, to),
    });
  }

  note(event: ClusterEvent): void {
    appendTo(this.trace, event);
  }

  violation(invariant: string, explanation: string): void {
    if (this.#violations.has(invariant)) return;
    const anomaly = { name: invariant, guarantee: invariant, explanation, witness: [], time: this.world.now };
    this.#violations.set(invariant, anomaly);
  }

  verdicts(): readonly Verdict[] {
    const own = this.allHooks.flatMap((hooks) => hooks.verdicts?.() ?? []);
    const logs = this.allHooks.map((hooks) => hooks.checkedLogs?.()).filter((each) => each !== undefined);
    if (logs.length > 0) own.push(logsVerdict(logs.flat()));
    if (this.raft !== undefined) own.push(...this.raft.verdicts());
    const anomalies = [...this.#violations.values()];
    if (anomalies[0] === undefined) return own;
    const reason = `${anomalies[0].name}: ${anomalies[0].explanation}`;
    return [
      ...own,
      { checker: "invariants", validity: "invalid", reason, checked: anomalies.length, anomalies },
    ];
  }

  #trackCalm(): CalmTracker {
    const { links, nodes, world } = this;
    const link = (from: string, to: string) => links.link(links.endpoint(from), links.endpoint(to));
    return new CalmTracker({
      nodes,
      link,
      now: () => world.now,
      isRunning: (node) => this.state(node) === "running",
      isFaulty: (node) =>
        this.disk(node).faulty ||
        this.host(node).throttle.isLimited ||
        this.host(node).clock.rate !== 1 ||
        (this.links.has(CLIENTS) && (link(node, CLIENTS).faulty || link(CLIENTS, node).faulty)),
    });
  }

  #machine(node: NodeId): Machine {
    const machine = this.#machines.get(node);
    if (machine === undefined) throw new Error(`no node is called ${node}`);
    return machine;
  }
}
