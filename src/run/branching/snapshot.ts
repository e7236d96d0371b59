/** One snapshot of a running system, which a process of its own holds. */
import { type ChildProcess, spawn } from "node:child_process";
import type { Socket } from "node:net";
import { countProcessCpu, countThreadCpu } from "../../../cluster/cpu-time.ts";
import { program } from "../../../cluster/installation.ts";
import { cpuSeconds, treeOf } from "../../../cluster/proc.ts";
import { NODE_FLAGS } from "../../../cluster/simulator/linux/snapshot/rewind.ts";
import { History } from "../../../core/history/history.ts";
import type { Run, Sink } from "../../../core/runner/run.ts";
import { collecting } from "../../../core/secrets/secrets.ts";
import {
  type Branch,
  branchOf,
  CHANNEL,
  decoded,
  encoded,
  type Finished,
  HEADER,
  type Reply,
  type Trunk,
} from "./messages.ts";

const POLLING_MS = 250;
/** A process that uses less than a CPU-second in so many polls waits for ever. */
const STALLED_POLLS = 2_400;
const REASON_LENGTH = 300;

/** The snapshot is gone. */
export class Lost extends Error {
  /** False if it could not be taken or restored, which it has noticed by itself. */
  readonly wasRunning: boolean;

  constructor(reason: string, wasRunning: boolean) {
    super(reason);
    this.wasRunning = wasRunning;
  }
}

export class Snapshot {
  readonly #child: ChildProcess;
  readonly #channel: Socket;
  readonly #received: Buffer[] = [];
  #errors = "";
  #isGone = false;
  #wake = (): void => {};
  /** The CPU-seconds of the process and its programs that are counted. */
  #counted = 0;

  /** The first branch waits for the boot. */
  constructor(trunk: Trunk) {
    const worker = program("src/run/branching/snapshot-worker");
    const child = spawn(process.execPath, [...NODE_FLAGS, worker], {
      stdio: ["ignore", "ignore", "pipe", "pipe"],
    });
    const [errors, channel] = [child.stdio[2] as Socket, child.stdio[CHANNEL] as Socket];
    const gone = (): void => {
      this.#isGone = true;
      this.#wake();
    };
    this.#child = child.on("error", gone).on("close", gone);
    // A write fails as soon as the process has ended, but its reason may still be on the way.
    channel.on("error", () => {});
    this.#channel = channel.on("data", (bytes: Buffer) => {
      this.#received.push(bytes);
      this.#wake();
    });
    errors.on("data", (bytes) => {
      this.#errors = (this.#errors + bytes).slice(-REASON_LENGTH);
    });
    for (const each of [child, errors, channel]) each.unref();
    channel.write(encoded(trunk));
  }

  /** Rejects with Lost, or with the reason of the sink's signal. Either way the snapshot is closed. */
  async run(branch: Branch, sink: Sink): Promise<Run> {
    const meter = { own: 0, servers: this.#counted };
    const advance = (own: number, servers = meter.servers): void => {
      countThreadCpu(own - meter.own, servers - meter.servers);
      Object.assign(meter, { own, servers });
    };
    let isRunning = false;
    this.#channel.write(encoded(branchOf(branch)));
    try {
      for (;;) {
        const reply = await this.#next(sink.signal);
        if (reply === undefined) throw new Lost(this.#errors.trim() || "its process has ended", isRunning);
        isRunning = true;
        for (const [event, used] of reply.events) {
          advance(used);
          sink.record(event);
        }
        if (reply.state === "begun") continue;
        advance(reply.cpuSeconds, this.#count() - reply.cpuSeconds);
        if (reply.state !== "round") return runOf(reply.state);
        this.#channel.write(encoded(sink.isEnough?.() === true));
      }
    } catch (error) {
      this.close();
      throw error;
    }
  }

  /** Linux ends its programs and its saved pages with it. */
  close(): void {
    this.#child.kill("SIGKILL");
    this.#channel.destroy();
  }

  /** Undefined if the process has ended, or does not go on. */
  async #next(signal: AbortSignal | undefined): Promise<Reply | undefined> {
    let progress = { seconds: this.#counted, polls: 0 };
    const timer = setInterval(() => {
      if (this.#count() >= progress.seconds + 1) progress = { seconds: this.#counted, polls: 0 };
      progress.polls++;
      this.#wake();
    }, POLLING_MS);
    try {
      for (;;) {
        signal?.throwIfAborted();
        const reply = this.#take();
        if (reply !== undefined || this.#isGone || progress.polls > STALLED_POLLS) return reply;
        await new Promise<void>((resolve) => {
          this.#wake = resolve;
        });
      }
    } finally {
      clearInterval(timer);
    }
  }

  #take(): Reply | undefined {
    const chunks = this.#received;
    const length = chunks.reduce((sum, chunk) => sum + chunk.length, 0);
    const end = length < HEADER ? Infinity : HEADER + Buffer.concat(chunks, HEADER).readUInt32LE();
    if (length < end) return undefined;
    const all = Buffer.concat(chunks.splice(0));
    if (length > end) chunks.push(all.subarray(end));
    return decoded(all.subarray(HEADER, end));
  }

  /** Budgets of CPU time also hold within a branch. */
  #count(): number {
    const { pid } = this.#child;
    const used = pid === undefined || this.#isGone ? 0 : cpuSeconds(treeOf(pid));
    countProcessCpu(Math.max(0, used - this.#counted));
    this.#counted = Math.max(used, this.#counted);
    return this.#counted;
  }
}

function runOf({ run, history, isUnfinished, secrets }: Finished): Run {
  for (const each of collecting) for (const secret of secrets) each.add(secret);
  const known = new History(history);
  return { ...run, history: isUnfinished ? known.unfinished() : known, isBranch: true };
}
