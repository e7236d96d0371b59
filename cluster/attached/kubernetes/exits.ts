/** The ends of containers and pods that no fault has caused. */
import type { NodeId } from "../../../core/history/op.ts";
import { reasonOfCleanExit } from "../../../core/result/clean-exit.ts";
import type { NodeEnd } from "../../../core/result.ts";
import type { RealRuntime } from "../../real/runtime.ts";
import { listed } from "./kubectl.ts";
import type { PodLogs } from "./logs.ts";
import type { Exit, Pod, Pods } from "./pods.ts";
import type { StatefulSet } from "./stateful-set.ts";

export interface Witnesses {
  readonly set: StatefulSet;
  readonly pods: Pods;
  readonly logs: PodLogs;
  readonly runtime: RealRuntime;
  nodeOf(pod: string): NodeId;
  /** Whether a fault has deleted the pod with this `uid`. */
  isTakenDown(uid: string): boolean;
  /** Whether the node has not served since a fault took it down. */
  isStarting(node: NodeId): boolean;
  /** Whether a fault is in force. */
  hasFault(): boolean;
  /** Whether the node may exit now, whatever it has logged. */
  mayExit(node: NodeId): boolean;
}

/** An event with which the kubelet says that it stops a container. */
interface Killing {
  readonly message: string;
  readonly lastTimestamp: string;
  readonly involvedObject: { readonly fieldPath?: string };
}

interface Seen {
  readonly end: NodeEnd;
  readonly pod: Pod;
  /** Many programs exit if their peers are away when they start, and rely on the kubelet to try again. */
  readonly wasStarting: boolean;
}

/** The exit codes of SIGKILL and SIGTERM. Somebody else has sent those. */
const SIGNALLED = [137, 143];
/** The reasons of a container's end that say nothing about its program, which has not started or was lost from sight. */
const OF_THE_RUNTIME = ["StartError", "ContainerCannotRun", "ContainerStatusUnknown", "Unknown"];
const QUOTED = 300;

export class Exits {
  /** The ends of other containers than the store's, in words. They are no ends of a node. */
  readonly ofSidecars = new Set<string>();
  readonly #witnesses: Witnesses;
  readonly #seen: Seen[] = [];
  /** The containers and pods whose ends have been noted. */
  readonly #noted = new Set<string>();
  /** The names of the pods that have ended by themselves, and do not run again yet. */
  readonly #down = new Set<string>();
  /** The `uid` of each pod whose store has ended while no fault was in force, and every pod had been started. */
  readonly #failed = new Set<string>();
  readonly #inquiries: Promise<unknown>[] = [];

  constructor(witnesses: Witnesses) {
    this.#witnesses = witnesses;
    const { set, pods } = witnesses;
    for (const pod of set.pods.map((name) => pods.get(name) as Pod))
      for (const { exit } of [pod, ...pod.otherExits]) this.#noted.add(exit?.containerID ?? "");
    pods.subscribe((pod) => this.#look(pod));
  }

  /** Resolves when the causes of all ends so far are known. */
  async settled(): Promise<void> {
    await Promise.all(this.#inquiries);
  }

  get hasCrash(): boolean {
    return this.#seen.some(({ end, wasStarting }) => end.kind === "crash" && !wasStarting);
  }

  /** The name of the first pod that somebody else has deleted, such as a run on another machine. */
  get deletedByOthers(): string | undefined {
    return this.#seen.find(({ pod }) => pod.isDeleted)?.pod.name;
  }

  /** Whether the store has ended in this pod without an excuse. After any other end, the kubelet owes it another start. */
  hasFailed({ uid }: Pod): boolean {
    return this.#failed.has(uid);
  }

  /** A failed start is a crash only if the node has never come back, and has also failed without an excuse. */
  ends(): NodeEnd[] {
    const { isStarting } = this.#witnesses;
    return this.#seen
      .map(
        ({ end, pod, wasStarting }): NodeEnd =>
          wasStarting && !(isStarting(end.node) && this.hasFailed(pod)) ? { ...end, kind: "exit" } : end,
      )
      .sort((a, b) => a.time - b.time);
  }

  #look(pod: Pod): void {
    const { set, pods, runtime, nodeOf, isTakenDown, isStarting, hasFault } = this.#witnesses;
    const { name, uid, exit, isDeleted, running } = pod;
    if (isTakenDown(uid)) return;
    const [node, time] = [nodeOf(name), runtime.clock.monotonic()];
    const ended = isDeleted ? uid : exit?.containerID;
    if (ended !== undefined && !this.#noted.has(ended)) {
      this.#noted.add(ended);
      this.#down.add(name);
      const wasStarting = isStarting(node);
      const hasAll = set.pods
        .map((each) => pods.get(each))
        .every((each) => each && !each.isDeleted && (each.running ?? each.exit));
      if (hasAll && !hasFault() && !OF_THE_RUNTIME.includes(exit?.reason ?? "")) this.#failed.add(uid);
      const note = (cause: Pick<NodeEnd, "kind" | "reason">): unknown =>
        this.#seen.push({ end: { node, time, ...cause }, pod, wasStarting });
      if (isDeleted) note({ kind: "exit", reason: "was deleted or evicted, and not by Faultline" });
      else this.#inquiries.push(this.#causeOf(pod, set.container, exit as Exit).then(note));
    }
    if (!isDeleted) this.#lookAtSidecars(pod, node);
    if (running !== undefined && !isDeleted && this.#down.delete(name)) runtime.traceAt(node, "start", {});
  }

  #lookAtSidecars(pod: Pod, node: NodeId): void {
    for (const { container, exit } of pod.otherExits) {
      if (this.#noted.has(exit.containerID)) continue;
      this.#noted.add(exit.containerID);
      this.#inquiries.push(
        this.#causeOf(pod, container, exit).then(({ reason }) =>
          this.ofSidecars.add(`container ${container} of pod ${pod.name} (${node}) ${reason}`),
        ),
      );
    }
  }

  async #causeOf(pod: Pod, container: string, exit: Exit): Promise<Pick<NodeEnd, "kind" | "reason">> {
    const { exitCode, reason, containerID } = exit;
    if (reason === "OOMKilled")
      return { kind: "crash", reason: "was killed at its memory limit (OOMKilled)" };
    if (OF_THE_RUNTIME.includes(reason ?? ""))
      return { kind: "exit", reason: `could not be run by its container runtime (${reason})` };
    const { set, logs, nodeOf, mayExit } = this.#witnesses;
    const isStore = container === set.container;
    const isAllowed = !isStore || mayExit(nodeOf(pod.name));
    const killing = await this.#killing(pod, container, exit);
    if (killing !== undefined) return { kind: "exit", reason: `was restarted by the kubelet, ${killing}` };
    if (SIGNALLED.includes(exitCode))
      return { kind: "exit", reason: `was ended by a signal that no fault has sent (${exitCode})` };
    const last = isStore ? await logs.lastWords(containerID) : undefined;
    const isExcused = isAllowed || last?.isExpected === true;
    if (exitCode === 0) return { kind: "exit", reason: reasonOfCleanExit(isExcused) };
    const words = last === undefined ? "" : `: ${last.words.slice(0, QUOTED)}`;
    return { kind: isExcused ? "exit" : "crash", reason: `ended by itself (${exitCode})${words}` };
  }

  /** Why the kubelet has stopped the container, if it has. */
  async #killing({ uid }: Pod, container: string, exit: Exit): Promise<string | undefined> {
    const { set } = this.#witnesses;
    const selector = `--field-selector=involvedObject.uid=${uid},reason=Killing`;
    const events = await listed<Killing>(set, "events", selector).catch(() => undefined);
    // An exit with code 0 blames no node, so it needs no benefit of the doubt.
    if (events === undefined)
      return exit.exitCode !== 0 && set.probed.includes(container)
        ? "perhaps since it failed its liveness probe; the events cannot be read"
        : undefined;
    const { message } =
      events.find(
        ({ involvedObject, lastTimestamp }) =>
          involvedObject.fieldPath?.endsWith(`{${container}}`) && lastTimestamp >= (exit.startedAt ?? ""),
      ) ?? {};
    if (message === undefined) return undefined;
    const [, probe] = /^Container \S+ failed (\w+ probe)/.exec(message) ?? [];
    return probe === undefined ? `which says "${message}"` : `since it failed its ${probe}`;
  }
}
