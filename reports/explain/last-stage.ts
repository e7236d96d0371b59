/** The last stage of a store's run, in which Faultline takes each minority of its nodes away in turn. That is no fault of the plan. */
import type { History } from "../../core/history/history.ts";
import { type MinorityStage, minorityStagesIn } from "../../core/history/minority.ts";
import { at, listed } from "../html/format.ts";
import type { Incident, Recording } from "./incident.ts";
import { RANK, type Row } from "./row.ts";

export function turnsIn(history: History): MinorityStage[] {
  return minorityStagesIn(history).filter(({ isOwn }) => isOwn);
}

/** What is done to the nodes that are away. */
export function stateIn({ fault }: MinorityStage): string {
  return fault === "pause" ? "paused" : "cut off";
}

export function turnStep(turn: MinorityStage, rank: number): Row {
  const { begin, away, entry } = turn;
  const state = `${listed(away)} ${away.length > 1 ? "are" : "is"} ${stateIn(turn)}`;
  const text = `With all faults healed, ${state} at ${at(begin.time)}, to test whether ${listed(entry)} serve alone.`;
  return { text, time: begin.time, rank };
}

/** The step of the turn during which the wrong result was returned. No fault of the plan was in force then. */
export function culpritTurnStep({ run, window: { culprit } }: Incident<Recording>): Row | undefined {
  if (culprit?.type !== "ok") return undefined;
  const turn = turnsIn(run.history).find(
    ({ begin, end }) => begin.index < culprit.completeIndex && culprit.completeIndex < end.index,
  );
  return turn && { ...turnStep(turn, RANK.essential), isEssential: true };
}
