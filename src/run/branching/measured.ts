/** Measures a run, and keeps what it takes to repeat it and to compare the two. */
import { createHash } from "node:crypto";
import { threadCpu } from "../../../cluster/cpu-time.ts";
import type { Run, Sink, Test } from "../../../core/runner/run.ts";
import { type Branch, branchOf } from "./messages.ts";

export type Running = (sink: Sink) => Promise<Run>;

/** Costs are in CPU-seconds, servers included. */
export interface Measured {
  readonly run: Run;
  readonly boot: number;
  readonly whole: number;
  /** The results of `isEnough`. */
  readonly answers: readonly boolean[];
}

/** A run from the start, which a new snapshot has to repeat. */
export interface Reference extends Omit<Measured, "run"> {
  readonly branch: Branch;
  readonly validity: string;
  readonly digest: string;
}

/** Equal for a branch and its run from the start. */
export function digestOf({ result: { traceHash, counts, faults, verdicts }, history }: Run): string {
  const checks = verdicts.map(({ checker, validity, checked }) => [checker, validity, checked]);
  return createHash("sha256")
    .update(JSON.stringify([traceHash, counts, faults, checks, history.events]))
    .digest("hex");
}

export function referenceOf(test: Test<unknown>, { run, ...cost }: Measured): Reference {
  return { ...cost, branch: branchOf(test), validity: run.result.validity, digest: digestOf(run) };
}

/** A sink with which a run has as many rounds as an earlier one. */
export function repeating({ answers }: Pick<Measured, "answers">, signal: AbortSignal | undefined): Sink {
  const left = [...answers];
  return { record() {}, messages: false, signal, isEnough: () => left.shift() === true };
}

/** A server's time is known only at the end, so it is spread over the run. */
export async function measured(running: Running, sink: Sink): Promise<Measured> {
  const before = threadCpu();
  const answers: boolean[] = [];
  let booted: number | undefined;
  const run = await running({
    ...sink,
    record(event) {
      booted ??= threadCpu().own - before.own;
      sink.record(event);
    },
    isEnough: () => answers[answers.push(sink.isEnough?.() === true) - 1] === true,
  });
  const after = threadCpu();
  const own = after.own - before.own;
  const whole = own + after.servers - before.servers;
  return { run, answers, whole, boot: whole * Math.min(1, (booted ?? own) / own) };
}
