/**
 * Compares builds on simulated runs. Each gets a fresh process, and they take turns at the same plans, so that a busy
 * machine slows both alike. The warm-up, which is mostly compilation, is reported apart.
 */
import { type ChildProcess, fork } from "node:child_process";
import { resolve } from "node:path";
import { pathToFileURL } from "node:url";
import type { PlanInput } from "../../core/plan.ts";
import type { Totals } from "./simulator-process.ts";

export interface Case {
  readonly name: string;
  plans(turn: number): PlanInput[];
  /** Turns before those that count. */
  readonly warmUp: number;
  readonly turns: number;
}

function reply<T>(child: ChildProcess): Promise<T> {
  return new Promise((resolve, reject) => {
    const ended = (code: number | null): void => reject(new Error(`a build ended with status ${code}`));
    child.once("exit", ended).once("message", (message) => {
      child.off("exit", ended);
      resolve(message as T);
    });
  });
}

/** The totals of each build after the turns [from, to). */
async function play(children: ChildProcess[], { plans }: Case, from: number, to: number): Promise<Totals[]> {
  const totals: Totals[] = [];
  for (let turn = from; turn < to; turn++)
    for (const [i, child] of children.entries()) {
      child.send(plans(turn));
      totals[i] = await reply<Totals>(child);
    }
  return totals;
}

/** Prints the figures of this build, and those of the built checkout `against`. */
export async function compare(measured: Case, against: string | undefined): Promise<void> {
  const { name, warmUp, turns } = measured;
  const builds = new Map([["this build", new URL("../../src/", import.meta.url)]]);
  if (against !== undefined) builds.set(against, pathToFileURL(`${resolve(against, "dist/src")}/`));
  const children = [...builds.values()].map(({ href }) =>
    fork(new URL("simulator-process.js", import.meta.url), [href]),
  );
  await Promise.all(children.map(reply));
  const warm = await play(children, measured, 0, warmUp);
  const last = await play(children, measured, warmUp, warmUp + turns);
  for (const child of children) child.disconnect();
  const [own = 0, other] = [...builds.keys()].map((build, i) => {
    const [before, after] = [warm[i], last[i]] as [Totals, Totals];
    const rate = (of: keyof Totals): number =>
      (after[of] - before[of]) / (after.cpuSeconds - before.cpuSeconds);
    console.log(
      `${name}, ${build}: per CPU-second ${rate("operations").toFixed(0)} operations, ${rate("events").toFixed(0)} events, ` +
        `${rate("virtualSeconds").toFixed(0)} virtual seconds, ${rate("runs").toFixed(2)} runs; ` +
        `${after.peakMegabytes.toFixed(0)} MB at most; warm-up ${before.cpuSeconds.toFixed(1)} CPU-s`,
    );
    return rate("operations");
  });
  if (other !== undefined)
    console.log(`${name}: ${(own / other).toFixed(2)} times the other's operations per CPU-second`);
}
