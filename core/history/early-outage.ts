/**
 * An outage of a bare majority that may have come too early, while one of its nodes had no vote yet (see
 * core/script/rejoining.ts). No wait ends such an outage, since the promotion of that node needs a majority too.
 */
import { fields } from "./fault-spans.ts";
import type { History } from "./history.ts";
import { AWAIT_MAJORITY } from "./minority.ts";
import type { Op } from "./op.ts";
import { unmetIn } from "./unmet.ts";

/** Whether this event completes a `heal-core` whose quorum did not serve, and may have lacked a vote. */
export function mayLackVotes({ f, value }: Op): boolean {
  return f === "heal-core" && fields(value).mayLackVotes === true;
}

/** Whether a script or a recovery had such an outage before the minority test. That test then has to confirm the outage. */
export function hasEarlyOutage(history: Pick<History, "nemesis">): boolean {
  const { isOwed, rejoining } = unmetIn(history) ?? {};
  const first = history.nemesis.find((event) => event.f === AWAIT_MAJORITY || mayLackVotes(event));
  return (isOwed === true && rejoining !== undefined) || first?.f === "heal-core";
}
