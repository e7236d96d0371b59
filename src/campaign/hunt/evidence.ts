/**
 * How much a hunt has to check before the end of its budget may call a system valid. A round is
 * one period of random load with its check. The scripts of a simulated store count too, since they inject faults, have
 * operations served and pass the same checkers. But most scripts have no concurrent clients, so they never replace all rounds.
 */
import type { Omission } from "../../../core/scope.ts";
import { counted } from "../../../reports/html/format.ts";
import { MORE_TIME, omitted } from "../scope.ts";

/** What a hunt has checked. */
interface Evidence {
  readonly rounds: number;
  /** The scripts that reached a verdict, and whose faults took effect. */
  readonly scripts: number;
}

/** The rounds that a verdict needs. */
const ENOUGH = { simulated: 10, real: 3 };
/** So many scripts replace one round, which costs about as much as they do together. */
export const SCRIPTS_PER_ROUND = 3;
/** The least evidence of a hunt in which scripts replace as many rounds as they may. */
export const SCRIPTED: Evidence = { rounds: 3, scripts: SCRIPTS_PER_ROUND * (ENOUGH.simulated - 3) };

/** Some of the plans that a hunt draws are too short or too harsh to decide. If over three quarters are, it has shown little. */
export function isMostlyUnknown(unknown: number, trials: number): boolean {
  return 4 * unknown > 3 * trials;
}

/** How many rounds a verdict needs beside so many scripts. */
export function roundsNeeded(scripts: number, isSimulated: boolean): number {
  if (!isSimulated) return ENOUGH.real;
  return ENOUGH.simulated - Math.floor(Math.min(scripts, SCRIPTED.scripts) / SCRIPTS_PER_ROUND);
}

/** What a hunt has left out if it has enough evidence only thanks to its scripts. `where` names the test of a suite. */
export function replacedByScripts({ rounds, scripts }: Evidence, remedy = MORE_TIME, where = ""): Omission[] {
  if (rounds >= ENOUGH.simulated || rounds < roundsNeeded(scripts, true)) return [];
  return omitted(
    [`more than ${counted(rounds, "run")} under random load${where}`],
    `the verdict rests on these runs and on ${counted(scripts, "script")} with faults`,
    remedy,
  );
}
