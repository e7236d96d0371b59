/**
 * Allows for what a restore from an older backup takes back. No service can keep a write that its store has lost, so
 * that is no finding. But once things have settled, the service must agree with its store again.
 */
import type { Checker } from "../../core/checker.ts";
import { faultSpans, fields, strings } from "../../core/history/fault-spans.ts";
import { History, type Operation } from "../../core/history/history.ts";
import type { Nanos } from "../../core/history/op.ts";
import { MILLISECOND } from "../../core/runtime/runtime.ts";

export interface Rollback {
  readonly service: string;
  /** The backup has all that the store had acknowledged by then. */
  readonly savedAfter: Nanos;
  /** The old cluster served at least until then. */
  readonly lostAfter: Nanos;
  readonly restoredBy: Nanos;
  /** The services whose state did not go back with it. */
  readonly unaffected: readonly string[];
}

export function rollbacksIn(history: History): Rollback[] {
  return faultSpans(history).flatMap(({ needs = [], from, doneBy, did, index }) => {
    const { service, ageMs, unaffected } = fields(did);
    if (!needs.includes("backups") || unaffected === undefined) return [];
    // The span of a fault that has waited for an event begins at its completion.
    const savedAfter = history.nemesis.find((event) => event.index === index)?.time ?? from;
    const lostAfter = savedAfter + Number(ageMs) * MILLISECOND;
    return [
      {
        service: String(service),
        savedAfter,
        lostAfter,
        restoredBy: doneBy,
        unaffected: strings(unaffected),
      },
    ];
  });
}

/** Whether the operation succeeded, and its effect may be missing from a backup that was restored later. */
export function mayBeRolledBack(
  { type, invokeTime, completeTime }: Operation,
  rollbacks: readonly Rollback[],
): boolean {
  return (
    type === "ok" &&
    rollbacks.some((each) => completeTime >= each.savedAfter && invokeTime <= each.restoredBy)
  );
}

/** A checker that knows nothing of rollbacks gets only the history before the first one. */
export function untilRollback(checker: Checker): Checker {
  if (checker.allowsForRollbacks) return checker;
  return {
    name: checker.name,
    appliesTo: (history) => checker.appliesTo?.(history) ?? true,
    check(history, budget) {
      const [first] = rollbacksIn(history);
      if (first === undefined) return checker.check(history, budget);
      const before = new History(history.events.filter(({ time }) => time < first.lostAfter)).unfinished();
      const verdict = checker.check(before, budget);
      const why = `a restore of ${first.service} takes back acknowledged writes`;
      return {
        ...verdict,
        ...(verdict.validity === "unknown" && {
          reason: `${verdict.reason} before the restore of ${first.service}`,
        }),
        excused: [
          ...(verdict.excused ?? []),
          {
            guarantee: verdict.guarantee ?? checker.name,
            unit: "operations",
            checked: before.succeeded,
            causes: { "they came after a restore": history.succeeded - before.succeeded },
            remedy: "Test this guarantee without restores too.",
            isWhole: true,
          },
        ],
        notCompared: [...(verdict.notCompared ?? []), { what: `${checker.name} after the restore`, why }],
      };
    },
  };
}
