/** Follows the log of each container that the store runs in. Kubernetes forgets the log of a deleted pod. */

import { setTimeout as sleep } from "node:timers/promises";
import { reasonOfExit, SEARCHED_LINES } from "../../../core/cluster/logged-errors.ts";
import { isPanic } from "../../../core/cluster/shutdown.ts";
import { NodeLog } from "../../real/nodes/node-log.ts";
import { appendLog } from "../../services/log-file.ts";
import { LastingKubectl } from "./kubectl.ts";
import type { Pod, Pods } from "./pods.ts";
import type { StatefulSet } from "./stateful-set.ts";

/** How long the rest of a log may take to arrive, and how long a broken stream is left alone. */
const PAUSE_MS = 2_000;
/** How long kubectl may take to deliver the first line of a new container. A silent program has none. */
const FIRST_LINE_MS = 3_000;
/** The log of a container ends so soon after its exit. The kubelet checks once a second whether it still runs. */
const END_OF_LOG_MS = 2_000;
/** How long the status of a pod may take to show an exit. */
const STATUS_MS = 10_000;
const POLL_MS = 100;
/** With such a line, Go begins a dump of all stacks, which may be far longer than the lines that are kept. */
const DUMP = /^(?:panic|fatal error|SIG[A-Z]+): /;

interface Stream {
  readonly command: LastingKubectl;
  readonly tail: Tail;
  readonly begun: Promise<void>;
  /** Since when the log has been followed, by `performance.now`. It is unset when the stream ends. */
  openSince: number | undefined;
}

/** What may explain the exit of a container. */
interface Tail {
  readonly lines: string[];
  dump?: string;
  hasAnnouncedExit?: boolean;
  /** When the last panic was read, by `performance.now`. */
  panickedAt?: number;
}

export interface LastWords {
  /** Why a container has ended, in the words of its program. */
  readonly words: string;
  /** Whether it has logged its `expectedExit`. */
  readonly isExpected: boolean;
  readonly hasPanicked: boolean;
}

export class PodLogs {
  /** Why a log could not be read, by the name of its pod. */
  readonly failures = new Map<string, string>();
  readonly #set: StatefulSet;
  readonly #pods: Pods;
  readonly #write: (pod: string, line: string) => void;
  readonly #redact: (text: string) => string;
  readonly #announcesExit: (pod: string, line: string) => boolean;
  /** By the ID of the container. A container that had ended before the run has no stream. */
  readonly #streams = new Map<string, Stream | undefined>();
  #isClosed = false;

  /** `fileOf` gives the file for the log of a pod, if the run keeps logs. */
  constructor(
    set: StatefulSet,
    pods: Pods,
    fileOf: (pod: string) => string | undefined,
    redact: (text: string) => string,
    announcesExit: (pod: string, line: string) => boolean,
  ) {
    this.#announcesExit = announcesExit;
    this.#set = set;
    this.#pods = pods;
    this.#redact = redact;
    const logs = new Map(
      set.pods.flatMap((name) => (fileOf(name) ? [[name, new NodeLog(fileOf(name) as string)]] : [])),
    );
    this.#write = (name, line) => {
      const log = logs.get(name);
      if (log === undefined || this.#isClosed) return;
      appendLog(log.file, `${line}\n`);
      log.newLines();
    };
    for (const pod of set.pods.map((name) => pods.get(name) as Pod)) {
      if (pod.exit !== undefined) this.#streams.set(pod.exit.containerID, undefined);
      this.#open(pod.name, pod.running as string, ["--follow", "--tail=0"]);
    }
    pods.subscribe((pod) => this.#follow(pod));
  }

  /** A panic counts only if it was read after `since`, which is a time of `performance.now`. */
  async lastWords(container: string, since: number): Promise<LastWords> {
    const stream = this.#streams.get(container);
    await Promise.race([stream?.command.ended, sleep(PAUSE_MS, undefined, { ref: false })]);
    const { lines = [], dump, hasAnnouncedExit = false, panickedAt = -Infinity } = stream?.tail ?? {};
    return {
      words: dump ?? reasonOfExit(lines),
      isExpected: hasAnnouncedExit,
      hasPanicked: panickedAt >= since,
    };
  }

  /** Resolves when the log of a container is being read, since the deletion of its pod takes the log away. */
  async followed(container: string): Promise<void> {
    await this.#streams.get(container)?.begun;
  }

  /**
   * Waits until the pods' statuses show every exit of a store up to now. A status may lag behind by seconds, in which a
   * container can crash and serve again. But the kubelet ends the log of such a container, without regard to the status.
   * Resolves to the names of the pods that are still said to run a container whose log has ended.
   */
  async untilCurrent(): Promise<string[]> {
    const began = performance.now();
    const isInDoubt = (name: string): boolean => {
      const { running, isDeleted } = this.#pods.get(name) ?? {};
      if (running === undefined || isDeleted) return false;
      const since = this.#streams.get(running)?.openSince;
      return since === undefined || performance.now() - since < END_OF_LOG_MS;
    };
    await sleep(END_OF_LOG_MS);
    while (this.#set.pods.some(isInDoubt) && performance.now() - began < STATUS_MS) await sleep(POLL_MS);
    return this.#set.pods.filter(isInDoubt);
  }

  async close(): Promise<void> {
    await Promise.all([...this.#streams.keys()].map((container) => this.followed(container)));
    this.#isClosed = true;
    await Promise.all([...this.#streams.values()].map((stream) => stream?.command.close()));
  }

  #follow({ name, running, exit, isDeleted }: Pod): void {
    // A container may end before the API shows that it runs. The name of a deleted pod may already be its replacement's.
    if (exit !== undefined && !isDeleted && !this.#streams.has(exit.containerID))
      this.#open(name, exit.containerID, running === undefined ? [] : ["--previous"]);
    if (running !== undefined && !this.#streams.has(running)) this.#open(name, running, ["--follow"]);
  }

  #open(name: string, container: string, flags: readonly string[]): void {
    if (this.#isClosed) return;
    const tail = this.#streams.get(container)?.tail ?? { lines: [] };
    const words = ["logs", name, `--container=${this.#set.container}`, ...flags];
    let begin = (): void => {};
    const begun = new Promise<void>((resolve) => {
      begin = resolve;
    });
    if (flags.includes("--tail=0")) begin();
    else setTimeout(begin, FIRST_LINE_MS).unref();
    const command = new LastingKubectl(this.#set, words, (text) => {
      begin();
      const line = this.#redact(text);
      if (tail.lines.push(line) > SEARCHED_LINES) tail.lines.shift();
      if (DUMP.test(line)) tail.dump = line;
      if (isPanic(line)) tail.panickedAt = performance.now();
      tail.hasAnnouncedExit ||= this.#announcesExit(name, text);
      this.#write(name, line);
    });
    const stream: Stream = { command, tail, begun, openSince: performance.now() };
    this.#streams.set(container, stream);
    void command.ended.then(async (message) => {
      stream.openSince = undefined;
      begin();
      if (/forbidden/i.test(message)) return void this.failures.set(name, message);
      await sleep(PAUSE_MS, undefined, { ref: false });
      const pod = this.#pods.get(name);
      if (pod?.running === container && !pod.isDeleted) this.#open(name, container, ["--follow", "--tail=0"]);
    });
  }
}
