/** Replays of stored runs, each in a process of its own: a run that never ends holds nobody up. */
import { type ChildProcess, spawn } from "node:child_process";
import { stripVTControlCharacters } from "node:util";
import type { ReplayState } from "../../reports/serve/run.ts";

interface Replay extends ReplayState {
  /** The run directory. */
  readonly run: string;
}

/** At a time: they compete for the cores with the runs of the person who looks on. */
const MOST = 2;
const KEPT_OUTPUT = 20_000;
const KEPT_REPLAYS = 100;
/** How a replay that came to an end begins to say so. */
const VERDICTS = { IDENTICAL: "identical", DIFFERENT: "different" } as const;
const VERDICT_LENGTH = 9;

interface Job {
  readonly id: number;
  readonly run: string;
  readonly child: ChildProcess;
  readonly begun: number;
  ended: number | undefined;
  /** The beginning of its standard output, as long as a verdict. */
  verdict: string;
  output: string;
}

export class Replays {
  readonly #command: readonly [program: string, ...words: string[]];
  readonly #jobs: Job[] = [];
  #last = 0;

  /** `command`: what replays the run directory that follows it. */
  constructor(command: readonly [program: string, ...words: string[]]) {
    this.#command = command;
  }

  /** The number of the new replay; undefined if there are enough already. */
  start(run: string): number | undefined {
    if (this.#jobs.filter(({ ended }) => ended === undefined).length >= MOST) return undefined;
    const [program, ...words] = this.#command;
    const child = spawn(program, [...words, run], { stdio: ["ignore", "pipe", "pipe"] });
    const fresh = { ended: undefined, verdict: "", output: "" };
    const job: Job = { id: ++this.#last, run, child, begun: Date.now(), ...fresh };
    const hear = (text: string): void => {
      job.output = (job.output + stripVTControlCharacters(text)).slice(-KEPT_OUTPUT);
    };
    for (const stream of [child.stdout, child.stderr]) stream?.setEncoding("utf8").on("data", hear);
    child.stdout?.on("data", (text: string) => {
      job.verdict = (job.verdict + stripVTControlCharacters(text)).slice(0, VERDICT_LENGTH);
    });
    child.on("error", (error) => hear(String(error)));
    child.on("close", () => {
      job.ended = Date.now();
    });
    this.#jobs.unshift(job);
    this.#jobs.splice(KEPT_REPLAYS);
    return job.id;
  }

  /** Those of a run, newest first. */
  of(run: string): readonly Replay[] {
    return this.#jobs.filter((job) => job.run === run).map(seen);
  }

  find(id: number): Replay | undefined {
    const job = this.#jobs.find((each) => each.id === id);
    return job && seen(job);
  }

  stop(id: number): void {
    this.#jobs.find((job) => job.id === id)?.child.kill();
  }

  stopAll(): void {
    for (const { child } of this.#jobs) child.kill();
  }
}

function seen({ id, run, child, begun, ended, verdict, output }: Job): Replay {
  const state = (): Replay["state"] => {
    if (ended === undefined) return "running";
    if (child.signalCode !== null) return "stopped";
    return VERDICTS[verdict as keyof typeof VERDICTS] ?? "failed";
  };
  return { id, run, state: state(), elapsed: (ended ?? Date.now()) - begun, output };
}
