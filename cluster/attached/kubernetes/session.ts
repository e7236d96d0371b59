/** The part of an attached run that is in Kubernetes: the way to the pods, their faults, and what is seen of them. */
import fs from "node:fs";
import { join } from "node:path";
import type { Abilities, Ability, Clocks, Links, Processes, Recovery } from "../../../core/cluster.ts";
import { NotInjectedError } from "../../../core/fault.ts";
import { LINKS_BROKEN, LINKS_HEALED } from "../../../core/history/fault-spans.ts";
import type { Json, NodeId } from "../../../core/history/op.ts";
import type { Observed } from "../../../core/place.ts";
import { CLIENTS } from "../../../core/plan/regions.ts";
import { asTask } from "../../../core/runner/tasks.ts";
import { altered, type Omission, type Omissions } from "../../../core/scope.ts";
import { UsageError } from "../../../core/usage-error.ts";
import { tracedClocks } from "../../real/clock/traced.ts";
import type { RealRuntime } from "../../real/runtime.ts";
import { SPARED } from "../../services/admin/nodes.ts";
import { Agents } from "./agents.ts";
import { PodClocks } from "./clocks.ts";
import { Exits } from "./exits.ts";
import { Fronts } from "./fronts.ts";
import { Hindrances } from "./hindrances.ts";
import { foreignFaults, removeAbandoned } from "./leftovers.ts";
import { PodLifecycle } from "./lifecycle.ts";
import { PodLogs } from "./logs.ts";
import { Partitions } from "./partitions.ts";
import { type Pod, Pods, whyDown } from "./pods.ts";
import { PortForwards } from "./port-forwards.ts";
import { Revisions } from "./revisions.ts";
import type { StatefulSet } from "./stateful-set.ts";

export interface SessionOptions {
  /** It has an agent only if the run needs one. */
  readonly set: StatefulSet;
  /** In the order of the pods. */
  readonly nodes: readonly NodeId[];
  readonly mark: string;
  readonly runtime: RealRuntime;
  readonly patienceMs: number;
  readonly needs: ReadonlySet<Ability>;
  /** The directory for the logs, if the run keeps any. */
  readonly remains: string | undefined;
  redact(text: string): string;
  /** Whether a line of the node's log matches its `expectedExit`. */
  announcesExit(node: NodeId, line: string): boolean;
  /** Whether the node may exit now, whatever it has logged. */
  mayExit(node: NodeId): boolean;
  /** Resolves when the node serves. */
  ready(node: NodeId): Promise<void>;
}

/** How long a pod may take to run at the start. The one before may just have released it. */
const START_MS = 30_000;

const NOTHING_DROPPED: Omission = altered(
  "partitions that cut traffic",
  "The partitions dropped no packet, so the pods may be idle, or may reach each other through a NodePort or a load balancer.",
);

const REWRITTEN_SENDERS: Omission = {
  what: "partitions of traffic through a NodePort, a load balancer or a proxy, and of UDP replies through a Service",
  why: "a partition knows a packet's sender only by the address of its pod",
};

const WITHOUT_AGENT: Omission = {
  what: "kills, pauses, partitions, skewed clocks, and holding a stopped pod down",
  why: "the setting kubernetes has no agent",
  remedy: "Add `agent: { image }`, as docs/guides/kubernetes.md shows.",
};

const ON_HOST_NETWORK: Omission = {
  what: "partitions",
  why: "the pods have hostNetwork, so a partition would cut off their whole machines",
};

export class KubernetesSession {
  readonly fronts: Fronts;
  readonly #options: SessionOptions;
  readonly #pods = new Pods();
  readonly #forwards: PortForwards;
  readonly #agents: Agents | undefined;
  readonly #lifecycle: PodLifecycle;
  readonly #partitions: Partitions | undefined;
  readonly #hindrances: Hindrances;
  readonly #revisions: Revisions;
  #clocks: PodClocks | undefined;
  #logs: PodLogs | undefined;
  #exits: Exits | undefined;
  /** While the nodes have to recover, no fault may touch them. */
  #isRecovering = false;
  #hasBegunRecovery = false;
  /** Whether another run has started an agent during this run, which has none. */
  #hasRival = false;
  /** The pods whose stores may have exited at the end of the run, although their statuses show no exit. */
  #unconfirmed: readonly string[] = [];

  constructor(options: SessionOptions) {
    const { set, mark, patienceMs } = options;
    const pods = this.#pods;
    const agents = set.agent && new Agents({ set, setting: set.agent, mark, patienceMs }, pods);
    this.#options = options;
    this.#agents = agents;
    this.#forwards = new PortForwards(set);
    this.#hindrances = new Hindrances(
      set,
      pods,
      (pod) => this.#hasFault() || this.#exits?.hasFailed(pod) === true,
    );
    this.#revisions = new Revisions(set, pods);
    this.#partitions = agents && new Partitions(set.pods, pods, agents);
    this.#lifecycle = new PodLifecycle({
      ...{ ...options, pods, agents },
      nameOf: (node) => this.#nameOf(node),
      obstacle: () => this.#revisions.obstacle,
      beforeDeletion: async (name) => {
        await this.#partitions?.count(name).catch(() => {});
        await this.#logs?.followed(pods.get(name)?.running ?? "");
      },
      afterStop: (...stop) => this.#exits?.noteStop(...stop),
      admit: (pod, release) => this.#partitions?.admit(pod, release) ?? release(),
    });
    this.fronts = new Fronts(pods, async (pod) =>
      agents === undefined
        ? this.#forwards.dial(pod)
        : (await agents.of(pod)).connections.dial(pod.addresses[0] as string, set.port),
    );
  }

  /** The caller must call `close`, even if this rejects with UsageError. */
  async open(): Promise<void> {
    const { set, runtime, remains, redact, needs } = this.#options;
    const [pods, agents] = [this.#pods, this.#agents];
    if (set.agent !== undefined) await removeAbandoned(set, set.agent);
    await pods.watch(set);
    if (agents === undefined) {
      const foreign = foreignFaults(set.pods.map((name) => pods.get(name)));
      if (foreign !== undefined) throw new UsageError(`kubernetes: ${foreign}`);
      pods.subscribe((pod) => {
        if (pod.mayHaveFaults) this.#hasRival = true;
      });
    }
    const running = await Promise.all(set.pods.map((name) => this.#awaitPod(name)));
    if (agents !== undefined) {
      const started = await asTask("starting the agent", () =>
        Promise.all(running.map((pod) => agents.of(pod))),
      );
      if (needs.has("clocks") && started.some(({ hasClocks }) => !hasClocks))
        throw new UsageError(
          "fault clock: the agent moves clocks only on machines with x86-64; name the other faults with --faults",
        );
      this.#clocks = new PodClocks(set.pods, pods, agents);
    }
    await this.fronts.open(set);
    if (remains !== undefined) fs.mkdirSync(remains, { recursive: true });
    const logs = new PodLogs(
      set,
      pods,
      (name) => remains && join(remains, `${this.#nodeOf(name)}.log`),
      redact,
      (name, line) => this.#options.announcesExit(this.#nodeOf(name), line),
    );
    this.#logs = logs;
    this.#exits = new Exits({
      ...{ set, pods, logs, runtime },
      nodeOf: (name) => this.#nodeOf(name),
      isTakenDown: (uid) => this.#lifecycle.takenDown.has(uid),
      isStarting: (node) => this.#lifecycle.starting.has(node),
      hasFault: () => this.#hasFault(),
      mayExit: (node) => this.#options.mayExit(node),
    });
    await Promise.all([this.#hindrances.watch(this.#options.patienceMs), this.#revisions.watch()]);
  }

  /** Why connections do not reach a pod, if that is known. A client only sees that its front breaks them. */
  whyUnreached(): string | undefined {
    const [name, why = ""] = [...this.fronts.failures, ...this.#forwards.failures][0] ?? [];
    const remedy = /forbidden/i.test(why) ? `run ${this.#options.set.doctor}` : "check kubernetes.port";
    return (
      name &&
      `kubernetes: port ${this.#options.set.port} of pod ${name} cannot be reached (${why}); ${remedy}`
    );
  }

  /** Adds the faults of pods to those of the user's commands and of the proxies. */
  abilities(others: Abilities): Abilities {
    const recovery = others.recovery as Recovery;
    const clocks = this.#clocks && this.#clocksOf(this.#clocks);
    return {
      ...others,
      processes: this.#processes(),
      links: this.#links(others.links as Links),
      ...(clocks && { clocks }),
      recovery: {
        ...recovery,
        hasCrashed: () => this.#exits?.hasCrash === true,
        healCore: async () => {
          this.#isRecovering = true;
          this.#hasBegunRecovery = true;
          await this.#partitions?.healAll();
          for (const node of this.#options.nodes) {
            await this.#lifecycle.resume(node);
            await clocks?.reset(node);
            await this.#lifecycle.start(node);
          }
          return recovery.healCore();
        },
        releaseCore: async () => {
          this.#isRecovering = false;
        },
      },
    };
  }

  /** Resolves if the run has to end at once: without its agent, it can neither heal a fault nor reach a pod. */
  get lost(): Promise<undefined> {
    return this.#agents?.failed ?? new Promise(() => {});
  }

  /** Resolves when `observed` is complete. */
  async settled(): Promise<void> {
    this.#unconfirmed = (await this.#logs?.untilCurrent()) ?? [];
    await this.#exits?.settled();
  }

  observed(): Pick<Observed, "nodeEnds" | "hindrance" | "verdicts"> & Required<Omissions> {
    const { set, needs } = this.#options;
    const { updated, withOtherImage } = this.#revisions;
    // The crash of another revision says nothing about the store under test.
    const nodeEnds = (this.#exits?.ends() ?? []).map((end) =>
      updated.has(this.#nameOf(end.node)) ? { ...end, kind: "exit" as const } : end,
    );
    const down = set.pods.filter((name) => this.#pods.get(name)?.running === undefined);
    const states = down.map((name) => [name, whyDown(this.#pods.get(name))] as const);
    // A run that is cut short gives its pods no time to come back.
    const isCut = !this.#hasBegunRecovery && (this.#lifecycle.hasFault || this.#lifecycle.starting.size > 0);
    const stuck = (isCut ? undefined : this.#hindrances.present) ?? this.#hindrances.delay;
    const [lapse] = [
      ...[this.#agents?.failure ?? []].flat(),
      ...(this.#pods.failure === undefined ? [] : [`the pods could not be watched (${this.#pods.failure})`]),
      ...(this.#hasRival ? ["another run began to inject faults into the pods"] : []),
      ...[...updated].map(
        (name) => `the StatefulSet was updated, and pod ${name} returned with another revision`,
      ),
    ];
    const warning = (what: string, why: string): Omission => ({ what, why, remark: `Warning: ${why}.` });
    const notTried = [
      ...(lapse === undefined
        ? []
        : [{ ...warning("the faults as they were planned", lapse), isRequired: true }]),
      ...[...(this.#partitions?.leaks ?? [])].map((text) => altered("a partition as it was planned", text)),
      ...(this.#exits?.unusualShutdowns.values() ?? []),
      ...[...withOtherImage].map((name) =>
        warning("the store with one image", `the store of pod ${name} returned with another image`),
      ),
      ...[...this.#lifecycle.late]
        .filter((name) => !down.includes(name))
        .map((name) =>
          warning(
            `a timely restart of pod ${name}`,
            `pod ${name} stayed down long after its fault was healed, so any time without a majority is only a lower bound`,
          ),
        ),
      ...(this.#partitions?.hasDroppedNothing ? [NOTHING_DROPPED] : []),
      ...(this.#partitions?.hasDropped ? [REWRITTEN_SENDERS] : []),
      ...(isCut ? [] : states).map(([name, state]) =>
        warning(`the recovery of pod ${name}`, `at the end, pod ${name} ${state}`),
      ),
      ...this.#unconfirmed.map((name) =>
        warning(
          `the last seconds of pod ${name}`,
          `the log of pod ${name} could not be followed to the end, so a late exit of its store may have gone unseen`,
        ),
      ),
      ...[...new Set(this.#logs?.failures.values())]
        .slice(0, 1)
        .map((why) => ({ what: "the logs of the pods", why })),
      ...(set.pendingUpdate === undefined ? [] : [{ what: "kills and stops", why: set.pendingUpdate }]),
      ...(set.agent === undefined && needs.has("processes") ? [WITHOUT_AGENT] : []),
      ...(set.agent !== undefined && set.hasHostNetwork && set.pods.length > 1 ? [ON_HOST_NETWORK] : []),
    ];
    const deleted = this.#exits?.deletedByOthers;
    const intrusion =
      deleted &&
      `pod ${deleted} was deleted or evicted, and not by this run, so outages do not count; repeat the run when nothing else deletes pods`;
    return {
      nodeEnds,
      notTried,
      verdicts: this.#exits?.doubts() ?? [],
      notCompared: this.#exits?.unplanned() ?? [],
      hindrance: lapse ?? stuck ?? intrusion,
    };
  }

  /** What the manifest may have to do with a failure, in sentences. */
  risks(): readonly string[] {
    const { risks } = this.#options.set;
    if (this.#lifecycle.takenDown.size === 0 || risks.length === 0) return [];
    return [["A kill or a stop deletes its pod.", ...risks].join(" ")];
  }

  /** Returns what could not be healed. The reaper removes the Jobs. */
  async close(): Promise<readonly string[]> {
    this.#isRecovering = true;
    this.#hindrances.close();
    this.#revisions.close();
    this.fronts.close();
    await Promise.all([this.#logs?.close(), this.#forwards.close(), this.#pods.close()]);
    return (await this.#agents?.close()) ?? [];
  }

  async #awaitPod(name: string): Promise<Pod> {
    const isUp = ({ running, isDeleted, addresses }: Pod): boolean =>
      running !== undefined && !isDeleted && addresses.length > 0;
    const pod = await this.#pods.until(name, isUp, START_MS);
    if (pod !== undefined) return pod;
    throw new UsageError(
      `kubernetes: pod ${name} ${whyDown(this.#pods.get(name))}, but all pods have to run at the start; see kubectl describe pod ${name} --namespace ${this.#options.set.namespace}`,
    );
  }

  #hasFault(): boolean {
    return [this.#lifecycle, this.#partitions, this.#clocks].some((each) => each?.hasFault);
  }

  #processes(): Processes {
    const own = this.#lifecycle;
    const unlessSpared = (verb: "kill" | "stop" | "pause") => async (node: NodeId) =>
      this.#isRecovering ? SPARED : own[verb](node);
    return {
      ...{ kill: unlessSpared("kill"), stop: unlessSpared("stop"), pause: unlessSpared("pause") },
      haltsTogether: true,
      start: (node) => own.start(node),
      untilStarted: (node) => own.untilStarted(node),
      resume: (node) => own.resume(node),
      state: (node) => own.state(node),
    };
  }

  #clocksOf(ofPods: Clocks): Clocks {
    const moved =
      (verb: "jump" | "drift") =>
      async (node: NodeId, value: number): Promise<Json> =>
        this.#isRecovering ? SPARED : ofPods[verb](this.#nameOf(node), value);
    const own: Clocks = {
      ...{ jump: moved("jump"), drift: moved("drift") },
      reset: (node) => ofPods.reset(this.#nameOf(node)),
      offset: (node) => ofPods.offset(this.#nameOf(node)),
    };
    return tracedClocks(own, this.#options.runtime);
  }

  #links(ofClients: Links): Links {
    const { runtime, set } = this.#options;
    return {
      onlyClients: true,
      reset: (a, b) => ofClients.reset(a, b),
      resetClients: (node) => ofClients.resetClients(node),
      inject: async (pairs, fault) => {
        if (fault.cut !== true || pairs.flat().includes(CLIENTS)) return ofClients.inject(pairs, fault);
        const partitions = set.hasHostNetwork ? undefined : this.#partitions;
        if (partitions === undefined) throw new NotInjectedError("these pods cannot be partitioned");
        const links = pairs.map(([from, to]) => [this.#nameOf(from), this.#nameOf(to)] as const);
        const handle = await runtime
          .traceEffect("tester", LINKS_BROKEN, () => partitions.cut(this.#isRecovering ? [] : links))
          .catch(({ message }: Error) => Promise.reject(new NotInjectedError(message)));
        return { heal: () => runtime.traceEffect("tester", LINKS_HEALED, () => handle.heal()) };
      },
    };
  }

  #nameOf(node: NodeId): string {
    return this.#options.set.pods[this.#options.nodes.indexOf(node)] as string;
  }

  #nodeOf(name: string): NodeId {
    return this.#options.nodes[this.#options.set.pods.indexOf(name)] as NodeId;
  }
}
