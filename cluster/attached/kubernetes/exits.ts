/** The ends of containers and pods that no fault has caused, and the failures of stores that a fault stops. */

import type { Verdict } from "../../../core/checker.ts";
import {
  failedShutdown,
  forcedShutdown,
  isCrash,
  isForced,
  kindOfShutdown,
  unusualShutdown,
} from "../../../core/cluster/shutdown.ts";
import { groupBy } from "../../../core/history/group.ts";
import type { NodeId } from "../../../core/history/op.ts";
import { EXITS, reasonOfCleanExit } from "../../../core/result/clean-exit.ts";
import type { NodeEnd } from "../../../core/result.ts";
import type { Omission } from "../../../core/scope.ts";
import type { RealRuntime } from "../../real/runtime.ts";
import { listed } from "./kubectl.ts";
import type { LastWords, PodLogs } from "./logs.ts";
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

interface Cause extends Pick<NodeEnd, "kind" | "reason"> {
  /** Set if the exit may have been a crash. */
  readonly remedy?: string | undefined;
  /** Set if nothing but the exit code shows that the store has failed. */
  readonly isPlainError?: boolean;
}

interface Unplanned extends Pick<Cause, "reason" | "remedy"> {
  /** The pod or container. */
  readonly subject: string;
}

interface Seen extends Pick<Cause, "remedy"> {
  readonly end: NodeEnd;
  readonly pod: Pod;
  /**
   * Whether the store has exited with a plain error before it served again. Many programs do so if their peers or their
   * own DNS name are missing, and rely on the kubelet to try again. A failed recovery looks the same.
   */
  readonly isFailedStart: boolean;
}

/** The exit codes of SIGKILL and SIGTERM. Somebody else has sent those. */
const SIGNALLED = [137, 143];
/** The reasons of a container's end that say nothing about its program, which has not started or was lost from sight. */
const OF_THE_RUNTIME = ["StartError", "ContainerCannotRun", "ContainerStatusUnknown", "Unknown"];
const QUOTED = 300;
/** A program has survived a panic that it has logged longer ago than this when its exit is seen. */
const PANIC_MS = 10_000;
const OF_FAILED_START =
  "the store had not served since a fault, so it may have missed its peers or failed to recover; see its log, and if the exit is deliberate, declare it with logs.expectedExit";

export class Exits {
  readonly unusualShutdowns = new Map<NodeId, Omission>();
  /** The ends of other containers than the store's. They are no ends of a node. */
  readonly #ofSidecars: Unplanned[] = [];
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
    return this.#seen.some(({ end, isFailedStart }) => end.kind === "crash" && !isFailedStart);
  }

  /** The name of the first pod that somebody else has deleted, such as a run on another machine. */
  get deletedByOthers(): string | undefined {
    return this.#seen.find(({ pod }) => pod.isDeleted)?.pod.name;
  }

  /** Whether the store has ended in this pod without an excuse. After any other end, the kubelet owes it another start. */
  hasFailed({ uid }: Pod): boolean {
    return this.#failed.has(uid);
  }

  ends(): NodeEnd[] {
    return this.#seen
      .map((seen): NodeEnd => (this.#isDoubtfulStart(seen) ? { ...seen.end, kind: "exit" } : seen.end))
      .sort((a, b) => a.time - b.time);
  }

  /** The ends that count as no crash, each with how often it has happened. */
  unplanned(): Omission[] {
    return this.#counted()
      .filter(({ remedy }) => remedy === undefined)
      .map(({ subject, reason, count, sentence }) => ({
        what: `${count} unplanned ${count === 1 ? "restart" : "restarts"} of ${subject}`,
        why: `it ${reason}`,
        remark: `Warning: ${sentence}.`,
      }));
  }

  /** Returns an unknown verdict if any end is in doubt. */
  doubts(): Verdict[] {
    const doubts = this.#counted().filter(({ remedy }) => remedy !== undefined);
    if (doubts[0] === undefined) return [];
    const reason = [...doubts.map(({ sentence }) => sentence), doubts[0].remedy].join("; ");
    return [{ checker: EXITS, validity: "unknown", reason, checked: 0, anomalies: [] }];
  }

  #counted(): (Unplanned & { readonly count: number; readonly sentence: string })[] {
    const ofStores = this.#seen
      .filter((seen) => seen.end.kind === "exit" || this.#isDoubtfulStart(seen))
      .map((seen) => ({
        subject: `pod ${seen.pod.name} (${seen.end.node})`,
        reason: seen.end.reason,
        remedy: this.#isDoubtfulStart(seen) ? OF_FAILED_START : seen.remedy,
      }));
    const groups = groupBy<Unplanned, string>([...ofStores, ...this.#ofSidecars], (each) =>
      JSON.stringify(each),
    );
    return [...groups.values()].map(({ length: count, 0: first }) => ({
      ...first,
      count,
      sentence: `${first.subject} ${first.reason}${count > 1 ? ` (${count} times)` : ""}`,
    }));
  }

  /** Examines how a store has ended that a fault has stopped at the time `since` of `performance.now`. */
  noteStop(node: NodeId, pod: Pod, { exitCode, containerID, reason }: Exit, since: number): void {
    const { logs, runtime } = this.#witnesses;
    if (OF_THE_RUNTIME.includes(reason ?? "")) return;
    const time = runtime.clock.monotonic();
    const note = ({ words, isExpected, hasPanicked }: LastWords): void => {
      const kind = isExpected ? "usual" : kindOfShutdown(exitCode, hasPanicked);
      const quoted = words.slice(0, QUOTED);
      if (isForced(exitCode)) this.unusualShutdowns.set(node, forcedShutdown(node));
      if (kind === "unusual") this.unusualShutdowns.set(node, unusualShutdown(node, exitCode, quoted));
      if (kind !== "crash") return;
      const end = { node, time, kind, reason: `${failedShutdown(exitCode)}: ${quoted}` };
      this.#seen.push({ end, pod, isFailedStart: false });
    };
    this.#inquiries.push(logs.lastWords(containerID, since).then(note));
  }

  /** A failed start is a crash only if the node has never come back, and has also failed without an excuse. */
  #isDoubtfulStart({ end, pod, isFailedStart }: Seen): boolean {
    return isFailedStart && !(this.#witnesses.isStarting(end.node) && this.hasFailed(pod));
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
      const note = ({ remedy, isPlainError = false, ...cause }: Cause): unknown =>
        this.#seen.push({
          end: { node, time, ...cause },
          remedy,
          pod,
          isFailedStart: wasStarting && isPlainError,
        });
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
          this.#ofSidecars.push({ subject: `container ${container} of pod ${pod.name} (${node})`, reason }),
        ),
      );
    }
  }

  /**
   * Events are best effort, since the kubelet limits their rate. So only evidence of its own excuses an exit, and an exit
   * is a crash only if the kubelet cannot have caused it. Any other exit is in doubt.
   */
  async #causeOf(pod: Pod, container: string, exit: Exit): Promise<Cause> {
    const { exitCode, reason, containerID } = exit;
    if (reason === "OOMKilled")
      return { kind: "crash", reason: "was killed at its memory limit (OOMKilled)" };
    if (OF_THE_RUNTIME.includes(reason ?? ""))
      return { kind: "exit", reason: `could not be run by its container runtime (${reason})` };
    const { set, logs, nodeOf, mayExit } = this.#witnesses;
    const isStore = container === set.container;
    const isAllowed = !isStore || mayExit(nodeOf(pod.name));
    const last = isStore ? await logs.lastWords(containerID, performance.now() - PANIC_MS) : undefined;
    const isExcused = isAllowed || last?.isExpected === true;
    const words = last === undefined ? "" : `: ${last.words.slice(0, QUOTED)}`;
    const byItself = `ended by itself (${exitCode})${words}`;
    if (!isExcused && isCrash(exitCode, last?.hasPanicked === true))
      return { kind: "crash", reason: byItself };
    const killing = await this.#killing(pod, container, exit);
    if (killing !== undefined) return { kind: "exit", reason: `was restarted by the kubelet, ${killing}` };
    if (!isExcused && set.probed.includes(container))
      return {
        kind: "exit",
        reason: `exited with code ${exitCode}, and no event says whether it had failed a probe or has crashed`,
        remedy:
          "see its log, and repeat the run with a liveness or startup probe that outlasts the faults, or with none",
      };
    if (SIGNALLED.includes(exitCode))
      return {
        kind: "exit",
        reason: `was ended by a signal that no fault has sent (${exitCode})`,
        ...(!isExcused && { remedy: "repeat the run when nothing else sends signals to the store" }),
      };
    if (exitCode === 0) return { kind: "exit", reason: reasonOfCleanExit(isExcused) };
    if (isExcused) return { kind: "exit", reason: byItself };
    // The kubelet stops every container of a pod before it replaces the sandbox.
    if (pod.sandboxSince !== undefined && pod.sandboxSince < (exit.finishedAt ?? ""))
      return { kind: "crash", reason: byItself, isPlainError: true };
    return {
      kind: "exit",
      reason: `exited with code ${exitCode} when its sandbox may have been replaced, and no event says whether the kubelet had stopped it${words}`,
      remedy:
        "see its log, and repeat the run; only Kubernetes 1.29 and later report that a sandbox has stayed",
      isPlainError: true,
    };
  }

  /**
   * Why the kubelet has stopped the container, if an event says so. Times are in whole seconds, so an event from the
   * second of the container's start may be about the container before.
   */
  async #killing({ uid }: Pod, container: string, exit: Exit): Promise<string | undefined> {
    const { startedAt, finishedAt } = exit;
    if (!startedAt || !finishedAt) return undefined;
    const selector = `--field-selector=involvedObject.uid=${uid},reason=Killing`;
    const events = await listed<Killing>(this.#witnesses.set, "events", selector).catch(() => []);
    const { message } =
      events.find(
        ({ involvedObject, lastTimestamp: time }) =>
          involvedObject.fieldPath?.endsWith(`{${container}}`) && startedAt < time && time <= finishedAt,
      ) ?? {};
    if (message === undefined) return undefined;
    const [, probe] = /^Container \S+ failed (\w+ probe)/.exec(message) ?? [];
    return probe === undefined ? `which says "${message}"` : `since it failed its ${probe}`;
  }
}
