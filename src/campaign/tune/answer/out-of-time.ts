/** What a study says if its budget has run out. */
import { z } from "zod";
import type { Scope } from "../../../../core/scope.ts";
import { counted } from "../../../../reports/html/format.ts";
import { amount, cutShort, MORE_TIME } from "../../scope.ts";
import { budgetText, figure, RESERVE } from "../words.ts";
import type { Answer } from "./phrases.ts";

export const OutOfTime = z
  .object({
    /** The runs that have finished, and the runs that the study needs until it can look at them again. */
    done: z.number(),
    needed: z.number(),
    /** The real time of one run, divided by the runs that are made at once. If none has finished, a run on real nodes stands in. */
    secondsPerRun: z.number(),
    /** Set if the runs are too few for any rating. */
    isUnrated: z.boolean().exactOptional(),
  })
  .readonly();
export type OutOfTime = z.infer<typeof OutOfTime>;

export function shortageOf({ done, needed, secondsPerRun }: OutOfTime): string {
  const start = `The time ran out after ${done} of ${counted(needed, "run")}.`;
  const budget = `--budget ${budgetText(RESERVE * needed * secondsPerRun)}`;
  return done === 0
    ? `${start} Give the study ${budget}, which is enough for runs in real time.`
    : `${start} One run takes about ${figure(Number(secondsPerRun.toPrecision(2)))} s, so give at least ${budget}.`;
}

/** The scope with all runs that the study lacks, in place of those that its last round lacked. */
export function withShortage(scope: Scope, { done, needed }: OutOfTime): Scope {
  const others = scope.notTried.filter(({ remedy }) => remedy !== MORE_TIME);
  return { ...scope, notTried: [...cutShort(amount(needed - done, "run"), "budget"), ...others] };
}

export const UNRATED: Answer = { headline: "No answer yet: too few runs have finished" };
