/** What a standing means beside those of the other configurations. */

import { SAME_RUN } from "./obstacles.ts";
import type { Rated, Standing } from "./rated.ts";

/** Whether the runs leave open that it should be chosen instead of the best. */
export function isOpen({ standing, comparison }: Rated): boolean {
  const mayWin = comparison?.verdict === "better" || comparison?.verdict === "undecided";
  return mayWin && standing !== "bad";
}

/** Whether it ran like the best configuration, so that no number of seeds could tell the two apart. */
export function isTwin({ standing, obstacle }: Rated): boolean {
  return standing === "undecided" && obstacle?.startsWith(SAME_RUN) === true;
}

/** The best mean may be luck while a comparison is open. Twins that beat another configuration share the first place. */
function shownStanding(own: Rated, rated: readonly Rated[]): Standing {
  const all = rated.filter(({ network }) => network === own.network);
  const open = all.filter(isOpen);
  if (open.every(isTwin) && all.some(hasLost)) return isTwin(own) ? "as good" : own.standing;
  return own.standing === "best" && open.length > 0 ? "undecided" : own.standing;
}

export function hasLost({ standing }: Rated): boolean {
  return standing === "worse" || standing === "bad";
}

/** The standing as users read it. */
export function label(own: Rated, all: readonly Rated[]): string {
  const [standing, { network, keepsLimits }] = [shownStanding(own, all), own];
  if (standing === "measured" && keepsLimits) return "good";
  const others = all.filter((each) => each.network === network && each.standing !== "best");
  const isTie =
    others.length > 0 &&
    others.every(
      (each) => each.standing === "as good" && !Object.values(each.differences ?? {}).includes("worse"),
    );
  return standing === "as good" || (standing === "best" && isTie) ? "equivalent" : standing;
}
