/** The scopes and the counts of faults, which several kinds of file have. */
import { type Fields, renamed, within } from "./fields.ts";

/** Releases before 0.4 stored no scope. */
export const UNRECORDED_SCOPE = {
  checked: [],
  notCompared: [
    {
      what: "whatever some runs ignored or could not decide",
      why: "the Faultline release that ran them did not record it",
    },
  ],
  notTried: [],
} as const;

export function faultCountFrom1(count: Fields): Fields {
  return renamed(count, "bites", "hits");
}

/** `faults` are those of the scope's run, if it has only one. */
export function scopeFrom1(scope: Fields, faults: readonly Fields[] = []): Fields {
  return within(scope, {
    // The count was that of a fault's effects, such as held messages, and not that of its injections.
    checked(each) {
      const own = each.kind === "fault" && !each.unit && faults.find(({ fault }) => fault === each.what);
      return own ? { ...each, count: Math.min(each.count, own.starts), unit: "injections" } : each;
    },
    // A step was named by its path.
    notTried(omission) {
      const [, position] = /^script\.(\d+)$/.exec(omission.what) ?? [];
      return position ? { ...omission, what: `step ${Number(position) + 1} of the script` } : omission;
    },
  });
}

/** For the outcome of a campaign. */
export function withScope(outcome: Fields): Fields {
  return within({ scope: structuredClone(UNRECORDED_SCOPE), ...outcome }, { scope: scopeFrom1 });
}
