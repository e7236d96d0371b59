/** The nodes of a real cluster and their state, which all faults and probes share. */

import { join } from "node:path";
import {
  type Ending,
  failedShutdown,
  forcedShutdown,
  isForced,
  kindOfShutdown,
  unknownSenders,
  unusualShutdown,
  wordsBefore,
} from "../../../core/cluster/shutdown.ts";
import type { LinkHandle } from "../../../core/cluster.ts";
import { fields } from "../../../core/history/fault-spans.ts";
import type { Json, Nanos, NodeId } from "../../../core/history/op.ts";
import { type Regions, regionsOf } from "../../../core/plan/regions.ts";
import { nodesOf } from "../../../core/plan/services.ts";
import type { Plan } from "../../../core/plan.ts";
import { readAssertions } from "../../../core/result/assertions/antithesis.ts";
import { reasonOfCleanExit } from "../../../core/result/clean-exit.ts";
import type { NodeEnd } from "../../../core/result.ts";
import { AssertionLog } from "../../../core/runtime/assertions.ts";
import { wait } from "../../../core/runtime/wait.ts";
import type { Omission } from "../../../core/scope.ts";
import { optionsOf } from "../../../core/system.ts";
import { DiskHealth } from "../../disk/health.ts";
import { withDescendants } from "../../proc.ts";
import type { Trace } from "../../services/admin/events.ts";
import {
  failoverOf,
  type ManagedNode,
  type ManagedNodes,
  mayBeRemoved,
  SPARED,
} from "../../services/admin/nodes.ts";
import { writesJournals } from "../../services/journal.ts";
import { type Launch, launchOf } from "../../services/launch.ts";
import type { NodeContext, Peer, RealSystem } from "../../services/program.ts";
import { type Service, serviceAt, servicesOf } from "../../services/services.ts";
import { isRestarted, RESTART_DELAY } from "../../services/supervisor.ts";
import { planOfNode } from "../../services/versions.ts";
import { unreadIn } from "../assertion-file.ts";
import { ProcessClocks } from "../clock/clocks.ts";
import { lacksClocks } from "../clock/trial.ts";
import type { Machines, Member, NodeClocks } from "../machines.ts";
import type { RealRuntime, TookEffect } from "../runtime.ts";
import { NodeEvents } from "./events.ts";
import { NodeJournals } from "./journals.ts";
import { NodeLog } from "./node-log.ts";

export interface RealNode extends ManagedNode {
  readonly member: Member;
  readonly log: NodeLog;
  /** When its newest incarnation started, unless that was at boot or after the recovery. */
  restartedAt?: Nanos | undefined;
  /** The partition that isolates it while it has no power. */
  silence: LinkHandle | undefined;
  /** A power loss that is in progress. */
  losingPower?: Promise<Json> | undefined;
  /** Traces its newest start, unless that has been done. */
  traceStart?: TookEffect;
}

export interface NodesOptions {
  readonly plan: Plan;
  readonly system: RealSystem;
  readonly backend: NodeContext["backend"];
  readonly machines: Machines;
  readonly runtime: RealRuntime;
  /** Where each node's log goes, as NODE.log. */
  readonly logs: string;
}

export class Nodes implements ManagedNodes {
  readonly names: readonly NodeId[];
  readonly plan: Plan;
  readonly system: RealSystem;
  readonly services: readonly Service<RealSystem>[];
  /** The system's options. */
  readonly options: unknown;
  readonly backend: NodeContext["backend"];
  readonly machines: Machines;
  readonly regions: Regions | undefined;
  readonly runtime: RealRuntime;
  readonly clocks: NodeClocks;
  readonly events: NodeEvents;
  /** How long nodes may take to notice a dead leader. */
  readonly failover: Nanos;
  /** The nodes that ended by themselves. */
  readonly ends: NodeEnd[] = [];
  /** Resolves with the first of them; `how` is its exit code or signal. */
  readonly firstEnd: Promise<{ readonly node: NodeId; readonly how: number | string }>;
  /** The first start that a machine has refused without a fault to explain it, as a sentence. */
  refusal: string | undefined;
  readonly assertions = new AssertionLog();
  /** The assertions that may have been erased before they were read, by `what`. */
  readonly unreadAssertions = new Map<string, Omission>();
  /** Undefined unless the nodes write journals in this run. */
  readonly journals: NodeJournals | undefined;
  /** The ends whose cause is in doubt. */
  readonly unusualShutdowns = new Map<NodeId, Omission>();
  /** Nodes that no fault may touch: those that have to recover. */
  readonly core = new Set<NodeId>();
  /** Whether the packet relay could not keep up with a limit of the bandwidth. */
  wasRelayOverloaded = false;
  /** Whether a proxy that imitates loss has passed more than a congestion window would have allowed. */
  wasBeyondWindow = false;
  /** The CPU limits that are in force. */
  readonly cpuLimits = new Set<{ readonly node: NodeId; readonly share: number }>();
  /** A sentence for each CPU limit that was not enforced as it was set. */
  readonly roundedCpuLimits = new Set<string>();
  /** All link faults and CPU limits so far. Healing one twice does nothing. */
  readonly linkFaults: LinkHandle[] = [];
  readonly replacing = new Set<NodeId>();
  readonly #nodes = new Map<NodeId, RealNode>();
  #stopped = false;

  constructor({ plan, system, backend, machines, runtime, logs }: NodesOptions) {
    this.names = nodesOf(plan);
    this.plan = plan;
    this.system = system;
    this.options = optionsOf(system, plan);
    this.backend = backend;
    this.machines = machines;
    this.regions = regionsOf(plan, this.names);
    this.runtime = runtime;
    this.services = servicesOf(system, plan);
    this.failover = failoverOf(this.services);
    this.clocks =
      machines.clocks ??
      new ProcessClocks(runtime, (node) => this.#pids(node), {
        preloaded: machines.preloaded,
        whyUnpatched: machines.preloaded && lacksClocks(),
        isRunning: (node) => this.get(node).member.state === "running",
      });
    this.events = new NodeEvents(system, runtime);
    if (writesJournals(system, plan))
      this.journals = new NodeJournals(
        this.names,
        async (node) => (await this.get(node).member.journal?.()) ?? "",
      );
    let announce: (end: Awaited<Nodes["firstEnd"]>) => void;
    this.firstEnd = new Promise((resolve) => {
      announce = resolve;
    });
    const cluster = this.peers(this.names);
    for (const { name, address } of cluster) {
      const service = serviceAt(this.services, name);
      const patterns = service.definition.logs;
      const log = new NodeLog(join(logs, `${name}.log`), patterns);
      this.events.add(name, log, patterns?.events !== undefined || patterns?.role !== undefined);
      const ended = (how: number | string, refusal?: string): void => {
        // A process may end before its start has completed.
        this.get(name).traceStart?.();
        // A faulty disk explains a refusal, and a supervisor does not.
        const hasReason = this.#hasReasonToEnd(name);
        if (refusal !== undefined && !hasReason) this.refusal ??= `${name} ${refusal}`;
        const isSupervised = this.#supervise(name);
        if (isSupervised) log.excuse();
        const isExcused = hasReason || isSupervised;
        const reason =
          refusal ??
          (how === 0
            ? reasonOfCleanExit(isExcused)
            : `ended by itself (${how}): ${wordsBefore(how, log.lastWords())}`);
        if (isExcused || how === 0 || refusal !== undefined)
          this.ends.push({ node: name, time: this.now(), kind: "exit", reason });
        else {
          this.#noteCrash(name, reason, `ended by itself (${how})`);
          for (const doubt of unknownSenders(name, how)) this.unusualShutdowns.set(name, doubt);
        }
        announce({ node: name, how });
      };
      const listen = machines.listen?.(name) ?? address;
      this.#nodes.set(name, {
        service,
        member: machines.member(name, { log: log.file, ended }),
        log,
        spec: { name, address, listen, directory: machines.directory(name), cluster, founding: true },
        leaving: false,
        learning: false,
        vacant: false,
        silence: undefined,
        disk: new DiskHealth(),
      });
    }
  }

  readonly traceAt: Trace = (...event) => this.runtime.traceAt(...event);

  async wipe(node: NodeId): Promise<unknown> {
    await this.journals?.wiping(node);
    return this.machines.storage(node).wipe();
  }

  get(node: NodeId): RealNode {
    const found = this.#nodes.get(node);
    if (found === undefined) throw new Error(`no node is called ${node}`);
    return found;
  }

  peers(nodes: readonly NodeId[]): Peer[] {
    return nodes.map((name) => ({ name, address: this.machines.address(name) }));
  }

  launch(node: NodeId): Launch {
    const { spec } = this.get(node);
    const imageVersion = this.machines.imageVersion?.(spec);
    return launchOf(this.system, this.plan, this.backend, { ...spec, imageVersion });
  }

  /** The options of a node's service, for the version that it runs now. */
  optionsOf(node: NodeId): unknown {
    const { service, spec } = this.get(node);
    const own = planOfNode(service.definition, service.plan, this.backend, node, spec.upgraded);
    return own === this.plan ? this.options : optionsOf(service.definition, own);
  }

  running(): NodeId[] {
    return this.names.filter((node) => this.get(node).member.state === "running");
  }

  /** Also resumes a paused node. */
  async start(node: NodeId): Promise<Json> {
    const own = this.get(node);
    await own.losingPower?.catch(() => undefined);
    await this.resume(node);
    await own.silence?.heal();
    own.silence = undefined;
    // An SDK empties the file when its program starts.
    if (own.member.state === "dead") await this.collectAssertions(node);
    if (this.#stopped) throw new Error("the cluster has been stopped");
    if (own.member.state === "dead") {
      if (this.events.elected === node) this.events.elected = undefined;
      own.log.begin(mayBeRemoved(own), own.disk.begin());
      own.restartedAt = this.hasReached("load") && !this.hasReached("final") ? this.now() : undefined;
    }
    const started = await this.runtime.traceEffect(node, "start", (tookEffect) => {
      own.traceStart = tookEffect;
      return own.member.start(own.spec);
    });
    await this.clocks.started(node);
    return started;
  }

  async collectAssertions(node: NodeId): Promise<void> {
    const text = (await this.get(node).member.assertions?.()) ?? "";
    for (const omission of unreadIn(text, node)) this.unreadAssertions.set(omission.what, omission);
    readAssertions(this.assertions, node, undefined, text);
  }

  resume(node: NodeId): Promise<Json> {
    return this.clocks.exclusively(node, () => this.get(node).member.resume());
  }

  /** Injects a fault into a node, unless it belongs to the core. It is traced as `what` when it takes effect. */
  async inject(
    node: NodeId,
    what: string,
    fault: (member: Member, tookEffect: TookEffect) => Promise<Json>,
  ): Promise<Json> {
    if (this.core.has(node)) return SPARED;
    const { member, traceStart, log } = this.get(node);
    // A start that is still under way came first.
    traceStart?.();
    return this.runtime.traceEffect(node, what, async (tookEffect) => {
      if (what !== "stop") return fault(member, tookEffect);
      // A node may turn clients away as soon as it is asked to stop.
      tookEffect();
      const { size } = log;
      const evidence = await fault(member, tookEffect);
      const { signal = "", ends = [] } = fields(evidence) as { signal?: string; ends?: readonly Ending[] };
      if ([signal, ...ends].some(isForced)) this.unusualShutdowns.set(node, forcedShutdown(node));
      this.#checkShutdown(node, ends, log.hasPanicked(size));
      return evidence;
    });
  }

  async endDiskFaults(node: NodeId): Promise<void> {
    this.get(node).disk.healed((await this.machines.disks?.endFaults(node)) ?? {});
  }

  /** If the node ends before its next start, that is no crash. */
  excuse(node: NodeId): void {
    const { member, log } = this.get(node);
    if (member.state !== "dead") log.excuse();
  }

  /** Stops the nodes for good, and the timers of everything that still uses them. */
  async stop(): Promise<void> {
    this.#stopped = true;
    this.runtime.stop();
    this.events.close();
    this.clocks.close();
    await Promise.all([...this.#nodes.values()].map(({ member }) => member.kill()));
  }

  now(): Nanos {
    return this.runtime.clock.monotonic();
  }

  sleep(delay: Nanos): Promise<void> {
    return wait(this.runtime, delay);
  }

  hasReached(phase: string): boolean {
    const last = (name: string): number =>
      this.runtime.events.findLastIndex(({ kind }) => kind === `phase-${name}`);
    // A new round goes back to the load.
    return last(phase) > (phase === "load" ? -1 : last("round"));
  }

  #hasReasonToEnd(node: NodeId): boolean {
    const { log, disk } = this.get(node);
    return log.end(() => disk.exited(log.lastWords()));
  }

  #checkShutdown(node: NodeId, ends: readonly Ending[], hasPanicked: boolean): void {
    const { log } = this.get(node);
    const [crash, unusual] = ["crash", "unusual"].map((kind) =>
      ends.find((how) => kindOfShutdown(how, hasPanicked) === kind),
    );
    if ((crash ?? unusual) === undefined || this.#hasReasonToEnd(node)) return;
    if (crash !== undefined)
      this.#noteCrash(node, `${failedShutdown(crash)}: ${log.lastWords()}`, failedShutdown(crash));
    else this.unusualShutdowns.set(node, unusualShutdown(node, unusual as Ending, log.lastWords()));
  }

  /** `how` is the signature of a crash that has logged no fatal line. */
  #noteCrash(node: NodeId, reason: string, how: string): void {
    const { log } = this.get(node);
    const { frames: stack, functions } = log.lastStack();
    this.ends.push({
      node,
      time: this.now(),
      kind: "crash",
      reason,
      signature: log.signature() ?? how,
      ...(stack.length > 0 && { stack, functions: functions.slice(0, 3) }),
    });
  }

  /** Whether a node that has ended by itself is going to be started again. */
  #supervise(node: NodeId): boolean {
    const { service, restartedAt } = this.get(node);
    const life = { startedAmidFaults: restartedAt !== undefined, age: this.now() - (restartedAt ?? 0) };
    if (!this.hasReached("load") || !isRestarted(service, life)) return false;
    this.runtime.timer(RESTART_DELAY, () => {
      // If it does not start, it does not serve either, which the recovery reports.
      if (this.get(node).member.state === "dead") this.start(node).catch(() => undefined);
    });
    return true;
  }

  #pids(node: NodeId): readonly number[] {
    const { member } = this.get(node);
    return member.pids?.() ?? (member.pid === undefined ? [] : withDescendants([member.pid]));
  }
}
