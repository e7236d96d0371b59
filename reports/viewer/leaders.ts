/** Which leaders succeed each other. The leaders of different services or shards do not. */
import { groupBy } from "../../core/history/group.ts";
import type { Nanos } from "../../core/history/op.ts";
import type { FinishedRun } from "../../core/result/finished-run.ts";
import { serviceOf } from "../../core/timeline/majority.ts";
import { loadPeriods } from "../../core/timeline/periods.ts";
import { type Leadership, type Overlap, overlapsOf } from "../explain/leadership.ts";
import type { Scene } from "../explain/scene.ts";

/** Without a fault, an old leader learns of its successor within this time. */
const HANDOVER: Nanos = 1e9;

/**
 * The leaderships of each service, or of the whole store. Empty if nodes led side by side, as those of shards do, since
 * a run does not record who led which shard.
 */
export function successionsIn(
  { plan, history }: Pick<FinishedRun, "plan" | "history">,
  { leaderships, spans }: Pick<Scene, "leaderships" | "spans">,
): (readonly Leadership[])[] {
  const groups = [...groupBy(leaderships, ({ node }) => (plan.services ? serviceOf(node) : "")).values()];
  const isSideBySide = ({ older, newer, from, until }: Overlap): boolean => {
    if (until - from <= HANDOVER) return false;
    if (older.term > 0 && (older.term === newer.term || older.from > newer.from)) return true;
    if (spans.some((fault) => fault.from <= from && fault.until + HANDOVER >= from)) return false;
    // After the load, Faultline's own tests cut leaders off.
    return from < (loadPeriods(history)[0]?.until ?? Infinity);
  };
  return groups.some((group) => overlapsOf(group).some(isSideBySide)) ? [] : groups;
}

/** For each leader that had not stepped down when a higher term got a leader: that moment. */
export function replacementsIn(successions: readonly (readonly Leadership[])[]): Map<Leadership, Nanos> {
  const moments = new Map<Leadership, Nanos>();
  for (const { older, newer, from } of successions.flatMap((group) => overlapsOf(group)))
    if (older.term > 0 && older.term < newer.term)
      moments.set(older, Math.min(from, moments.get(older) ?? from));
  return moments;
}
