/**
 * The agent: a program on each machine that runs a pod under test. It injects the faults that Kubernetes does not offer,
 * and carries the clients' connections. It heals everything and exits when the tester ends or falls silent.
 */
import type { Socket } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import type { Json } from "../../../../core/history/op.ts";
import { Channel } from "../../../real/channel.ts";
import { ProcessClocks } from "../../../real/clock/clocks.ts";
import { lacksClocks } from "../../../real/clock/trial.ts";
import { ProcessClock } from "../../../real/clock/vdso.ts";
import { serveConnections } from "../../../real/network/tunnel/connections.ts";
import { RealRuntime } from "../../../real/runtime.ts";
import { Filters } from "./filters.ts";
import { Holds } from "./holds.ts";
import { kill, pause, preventRestarts, processesOf, programsOf, resume } from "./processes.ts";
import type { AgentCalls, ClockMethod, Filtered, PodId, Rule, RunningPod } from "./protocol.ts";

/** The grace period of a killed pod. Its sidecars would otherwise keep its replacement away long after the heal. */
const SIDECAR_SECONDS = 1;
/** How often each heal is tried at the end, one second apart. The API server may be away for a while. */
const ATTEMPTS = 20;

/** The pod's first program calls this, with its connection to the tester. */
export async function serve(socket: Socket): Promise<void> {
  const channel = new Channel(socket, socket);
  const agent = new Agent();
  const calls = new Set<Promise<unknown>>();
  let closed: Promise<readonly string[]> | undefined;
  /** A fault that is under way ends first, so that it is healed too. */
  const close = (): Promise<readonly string[]> => {
    closed ??= Promise.allSettled(calls).then(() => agent.close());
    return closed;
  };
  const tracked =
    <Values extends unknown[], Result>(method: (...values: Values) => Promise<Result>) =>
    (...values: Values): Promise<Result> => {
      if (closed !== undefined) throw new Error("the agent is ending");
      const call = method.apply(agent, values).finally(() => calls.delete(call));
      calls.add(call);
      return call;
    };
  channel.serve<AgentCalls>({
    open: tracked(agent.open),
    follow: (pod) => agent.follow(pod),
    takeDown: tracked(agent.takeDown),
    release: tracked(agent.release),
    pause: tracked(agent.pause),
    resume: tracked(agent.resume),
    filter: tracked(agent.filter),
    clock: tracked(agent.clock),
    close,
  });
  serveConnections(channel.stream());
  process.on("SIGTERM", () => channel.close("the pod is being deleted"));
  process.on("uncaughtException", (error) => channel.close(String(error)));
  console.log(`The agent ends, since ${await channel.lost}.`);
  for (const failure of await close()) console.log(failure);
  process.exit();
}

class Agent implements AgentCalls {
  /** The `uid` of each pod, by name. */
  readonly #uids = new Map<string, string>();
  readonly #paused = new Map<string, readonly [pod: string, container: string]>();
  readonly #filters = new Filters();
  readonly #clocks = new ProcessClocks(new RealRuntime(0), (name) => this.#processesOf(name), {
    isRunning: (name) => this.#processesOf(name).length > 0,
  });
  /** The latest pod of each name that may have the annotation, and the request that adds it. */
  readonly #annotated = new Map<string, PodId & { readonly request: Promise<unknown> }>();
  #holds: Holds | undefined;
  #isClosed = false;

  async open(namespace: string, finalizer: string, pods: readonly RunningPod[]): Promise<boolean> {
    const holds = new Holds(namespace, finalizer);
    const hasClocks = lacksClocks() === undefined;
    this.#holds = holds;
    for (const pod of pods) {
      const pids = processesOf(pod.uid);
      // A sandbox has processes in the cgroup of its pod, but those of the store are hidden inside them.
      if (processesOf(pod.uid, pod.container).length === 0)
        throw new Error(`it finds no process of the store in pod ${pod.name}, which may run in a sandbox`);
      resume(pod.uid);
      for (const pid of hasClocks ? pids : []) ProcessClock.restore(pid);
      await this.#filters.clear(pod.uid);
      await holds.check(pod);
      this.#annotated.set(pod.name, { ...pod, request: Promise.resolve() });
      await holds.annotate(pod);
    }
    return hasClocks;
  }

  follow({ name, uid }: PodId): void {
    this.#uids.set(name, uid);
    if (this.#isClosed || this.#annotated.get(name)?.uid === uid) return;
    // The faults that pass on to a replacement cannot wait for the API.
    const request = insist("", async () => {
      if (!this.#isClosed && this.#uids.get(name) === uid) await this.#holds?.annotate({ name, uid });
    });
    this.#annotated.set(name, { name, uid, request });
  }

  async takeDown(pod: PodId, container: string | null): Promise<Json> {
    const holds = this.#holds as Holds;
    try {
      await holds.hold(pod);
      await holds.delete(pod, container === null ? undefined : SIDECAR_SECONDS);
    } catch (error) {
      await holds.release(pod.name).catch(() => {});
      throw error;
    }
    if (container === null) return null;
    void preventRestarts(pod.uid, container);
    return kill(pod.uid, container).finally(() => this.#paused.delete(pod.name));
  }

  async release(name: string): Promise<void> {
    await this.#holds?.release(name);
  }

  async pause({ name, uid }: PodId, container: string): Promise<Json> {
    this.#paused.set(name, [uid, container]);
    return this.#clocks.exclusively(name, () => pause(uid, container));
  }

  async resume(name: string): Promise<Json> {
    const paused = this.#paused.get(name);
    this.#paused.delete(name);
    return paused === undefined ? [] : this.#clocks.exclusively(name, async () => resume(...paused));
  }

  filter({ uid }: PodId, rules: readonly Rule[]): Promise<Filtered> {
    return this.#filters.set(uid, rules);
  }

  clock(method: ClockMethod, pod: PodId, value: number): Promise<Json> {
    this.follow(pod);
    return this.#clocks[method](pod.name, value);
  }

  async close(): Promise<readonly string[]> {
    this.#isClosed = true;
    const heals = [
      ...[...this.#uids.keys()].map(
        (name) => [`the clock of ${name}`, () => this.#clocks.reset(name)] as const,
      ),
      ...[...this.#paused.keys()].map((name) => [`the pause of ${name}`, () => this.resume(name)] as const),
      ["a partition", () => this.#filters.close()] as const,
      ...[...(this.#holds?.held ?? [])].map(
        (name) => [`the finalizer of ${name}`, () => this.release(name)] as const,
      ),
    ];
    const left = (await Promise.all(heals.map(([what, heal]) => insist(what, heal)))).flat();
    if (left.length > 0) return left;
    const removals = [...this.#annotated.values()].map(async (pod) => {
      await pod.request;
      return insist(`the annotation of ${pod.name}`, async () => this.#holds?.removeAnnotation(pod));
    });
    return (await Promise.all(removals)).flat();
  }

  #processesOf(name: string): number[] {
    return programsOf(this.#uids.get(name) ?? "");
  }
}

async function insist(what: string, heal: () => Promise<unknown>): Promise<string[]> {
  for (let attempt = 1; ; attempt++, await sleep(1_000))
    try {
      await heal();
      return [];
    } catch (error) {
      if (attempt === ATTEMPTS) return [`${what} is still in force (${(error as Error).message})`];
    }
}
