/**
 * Kills, stops and pauses pods. A kill or a stop deletes the pod, because the kubelet would restart a container by itself,
 * and later after each kill.
 */
import type { Processes } from "../../../core/cluster.ts";
import { NotInjectedError } from "../../../core/fault.ts";
import type { Json, NodeId } from "../../../core/history/op.ts";
import { MILLISECOND } from "../../../core/runtime/runtime.ts";
import type { RealRuntime } from "../../real/runtime.ts";
import type { Agent, Agents } from "./agents.ts";
import { remove } from "./kubectl.ts";
import { type Exit, type Pod, type Pods, whyDown } from "./pods.ts";
import type { StatefulSet } from "./stateful-set.ts";

export interface LifecycleParts {
  readonly set: StatefulSet;
  readonly pods: Pods;
  /** Without agents, pods can only be stopped, and their replacements start at once. */
  readonly agents: Agents | undefined;
  readonly runtime: RealRuntime;
  readonly patienceMs: number;
  nameOf(node: NodeId): string;
  /** Resolves when the node serves. */
  ready(node: NodeId): Promise<void>;
  /** Why no pod may be deleted now, if that is so. */
  obstacle(): string | undefined;
  /** Called just before the pod of this name is deleted. */
  beforeDeletion(name: string): Promise<void>;
  /** Called when the store has ended after a stop, which began at the time `since` of `performance.now`. */
  afterStop(node: NodeId, pod: Pod, exit: Exit, since: number): void;
  /** Calls `release` when the replacement of the pod may start. */
  admit(pod: Pod, release: () => Promise<void>): Promise<void>;
}

/** Node's timers overflow beyond this. */
const LONGEST_MS = 0x7fff_ffff;

type Running = Pod & { readonly running: string };

interface Replacement {
  /** Resolves when it serves, or when the run has ended. */
  readonly settled: Promise<void>;
  /** When it began to serve, by `performance.now`. */
  servesSince?: number;
}

export class PodLifecycle implements Processes {
  /** The `uid` of each pod that a fault has deleted. */
  readonly takenDown = new Set<string>();
  /** The nodes that have been released, and do not serve yet. Faults hit them as soon as their pods run. */
  readonly starting = new Set<NodeId>();
  /** The names of the pods that did not run yet when their fault counted as healed. */
  readonly late = new Set<string>();
  readonly #parts: LifecycleParts;
  readonly #down = new Map<NodeId, Pod>();
  readonly #paused = new Map<NodeId, Pod>();
  /** The replacements that have not waited for the heal, since there is no agent. */
  readonly #replacements = new Map<NodeId, Replacement>();
  /** What is being done to each node. */
  readonly #changes = new Map<NodeId, Promise<unknown>>();
  /** The pods that are being prepared for their deletion. No pod is deleted meanwhile. */
  readonly #preparations = new Set<Promise<void>>();

  constructor(parts: LifecycleParts) {
    this.#parts = parts;
  }

  get hasFault(): boolean {
    return this.#down.size + this.#paused.size > 0;
  }

  /**
   * A deletion takes long, so the store is frozen first, and all victims of a fault stop at the same moment. A frozen
   * store never sees the SIGTERM of its deletion, and its preStop hook has no time.
   */
  kill(node: NodeId): Promise<Json> {
    return this.#takeDown(node, async (pod) => {
      const { channel } = await this.#agentOf(pod);
      try {
        await this.#prepare(pod, channel.call("pause", pod, pod.running));
        const pids = await channel.call("takeDown", pod, pod.running);
        this.#parts.runtime.traceAt(node, "kill", {});
        return { pod: pod.name, pids };
      } catch (error) {
        if (!this.#paused.has(node)) await channel.call("resume", pod.name).catch(() => {});
        throw error;
      }
    });
  }

  /** Kubernetes runs the pod's preStop hook, sends SIGTERM, and sends SIGKILL after the grace period. */
  stop(node: NodeId): Promise<Json> {
    const { set, pods, agents, runtime, patienceMs, afterStop } = this.#parts;
    return this.#takeDown(node, async (pod) => {
      await this.#prepare(pod);
      const since = performance.now();
      // The wait begins first, since the pod may be gone before the reply to its deletion arrives.
      const ending = pods.until(pod.name, ({ uid, isBusy }) => uid !== pod.uid || !isBusy, patienceMs);
      if (agents === undefined) await remove(set, `pod/${pod.name}`, "--wait=false");
      else await (await agents.of(pod)).channel.call("takeDown", pod, null);
      if (!(await pods.until(pod.name, ({ uid, isDeleted }) => uid !== pod.uid || isDeleted, patienceMs)))
        throw new Error("its deletion gave no error, but Kubernetes does not show the pod as being deleted");
      runtime.traceAt(node, "stop", {});
      const ended = await ending;
      const { exit } = ended ?? pods.get(pod.name) ?? {};
      const exitCode = exit?.containerID === pod.running ? exit.exitCode : null;
      if (exitCode !== null) afterStop(node, pod, exit as Exit, since);
      if (agents === undefined) this.#replacements.set(node, this.#follow(node, pod));
      return { pod: pod.name, exitCode, ...(ended === undefined && { isStillRunning: true }) };
    });
  }

  start(node: NodeId): Promise<Json> {
    const { agents, admit } = this.#parts;
    return this.#change(node, async () => {
      const pod = this.#down.get(node);
      if (pod === undefined) return null;
      await admit(pod, async () => (await agents?.of(pod))?.channel.call("release", pod.name));
      this.starting.add(node);
      this.#down.delete(node);
      const replacement = this.#replacements.get(node) ?? this.#follow(node, pod);
      this.#replacements.delete(node);
      void replacement.settled.then(
        () => replacement.servesSince !== undefined && this.starting.delete(node),
      );
      const { servesSince } = replacement;
      if (servesSince === undefined) return { pod: pod.name };
      return { pod: pod.name, servedForNs: Math.floor((performance.now() - servesSince) * MILLISECOND) };
    });
  }

  /** Traces the start of the pod's replacement. */
  #follow(node: NodeId, pod: Pod): Replacement {
    const { runtime, ready, pods } = this.#parts;
    const isReplaced = ({ uid, running }: Pod): boolean => uid !== pod.uid && running !== undefined;
    const replacement: Replacement = {
      settled: pods.until(pod.name, isReplaced, LONGEST_MS).then(async (next) => {
        if (next === undefined) return;
        runtime.traceAt(node, "start", {});
        await ready(node);
        replacement.servesSince = performance.now();
      }),
    };
    return replacement;
  }

  /** A fault lasts until its pods run again. No other fault is healed meanwhile, so a pod that takes long is left behind. */
  async untilStarted(node: NodeId): Promise<void> {
    const { pods, nameOf, patienceMs } = this.#parts;
    if (!this.starting.has(node)) return;
    const runs = ({ uid, running }: Pod): boolean => !this.takenDown.has(uid) && running !== undefined;
    if (!(await pods.until(nameOf(node), runs, patienceMs / 4))) this.late.add(nameOf(node));
  }

  pause(node: NodeId): Promise<Json> {
    return this.#inject(node, async (pod) => {
      const pids = await (await this.#agentOf(pod)).channel.call("pause", pod, pod.running);
      this.#paused.set(node, pod);
      this.#parts.runtime.traceAt(node, "process-paused", {});
      return { pod: pod.name, pids };
    });
  }

  resume(node: NodeId): Promise<Json> {
    return this.#change(node, async () => {
      const pod = this.#paused.get(node);
      if (pod === undefined) return null;
      const pids = await (await this.#agentOf(pod)).channel.call("resume", pod.name);
      this.#paused.delete(node);
      this.#parts.runtime.traceAt(node, "process-resumed", {});
      return { pod: pod.name, pids };
    });
  }

  state(node: NodeId): ReturnType<Processes["state"]> {
    const pod = this.#parts.pods.get(this.#parts.nameOf(node));
    if (this.#down.has(node) || pod?.running === undefined || pod.isDeleted || this.takenDown.has(pod.uid))
      return "dead";
    return this.#paused.get(node)?.running === pod.running ? "paused" : "running";
  }

  #takeDown(node: NodeId, down: (pod: Running) => Promise<Json>): Promise<Json> {
    return this.#inject(node, async (pod) => {
      const obstacle = this.#parts.obstacle();
      if (obstacle !== undefined) throw new Error(obstacle);
      this.takenDown.add(pod.uid);
      this.#down.set(node, pod);
      try {
        const evidence = await down(pod);
        this.#paused.delete(node);
        return evidence;
      } catch (error) {
        this.takenDown.delete(pod.uid);
        this.#down.delete(node);
        throw error;
      }
    });
  }

  /** Resolves when this pod, and every other pod that is being taken down, is ready for its deletion. */
  async #prepare(pod: Pod, frozen: Promise<unknown> = Promise.resolve()): Promise<void> {
    const own = frozen.then(() => this.#parts.beforeDeletion(pod.name));
    this.#preparations.add(own);
    await own.finally(() => this.#preparations.delete(own));
    await Promise.allSettled(this.#preparations);
  }

  #inject(node: NodeId, fault: (pod: Running) => Promise<Json>): Promise<Json> {
    const { pods, nameOf } = this.#parts;
    return this.#change(node, async () => {
      const pod = pods.get(nameOf(node));
      if (pod?.running === undefined || this.#down.has(node))
        throw new NotInjectedError(`pod ${nameOf(node)} ${this.#down.has(node) ? "is down" : whyDown(pod)}`);
      return fault(pod as Running).catch(({ message }: Error) => {
        throw new NotInjectedError(`pod ${pod.name} could not be hit: ${message}`);
      });
    });
  }

  /** The recovery may heal a node while a fault is still taking it down. */
  #change(node: NodeId, change: () => Promise<Json>): Promise<Json> {
    const done = (this.#changes.get(node) ?? Promise.resolve()).then(change, change);
    this.#changes.set(node, done);
    return done;
  }

  async #agentOf(pod: Pod): Promise<Agent> {
    if (this.#parts.agents === undefined) throw new Error("that needs kubernetes.agent");
    return this.#parts.agents.of(pod);
  }
}
