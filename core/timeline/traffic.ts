/** The workload's own requests beside the faults, as liveness reads them. It is a pure function of a history. */
import { type FaultSpan, fields, injectedIn, strings } from "../history/fault-spans.ts";
import type { History } from "../history/history.ts";
import { withAbsences } from "./absences.ts";
import { withoutHabits } from "./habits.ts";
import { promptKinds } from "./hang.ts";
import { withoutLockWaits } from "./lock-waits.ts";
import { calmPeriods, loadPeriods, type Period } from "./periods.ts";
import { type Track, tracksOf } from "./tracks.ts";

export interface Traffic {
  /** When no fault was in force. */
  readonly calm: readonly Period[];
  /** The faults that were injected, with the times that the history proves. */
  readonly faults: readonly FaultSpan[];
  readonly tracks: readonly Track[];
}

const known = new WeakMap<History, Traffic>();

export function trafficOf(history: History): Traffic {
  return known.getOrInsertComputed(history, () => {
    const load = history.columns.untimed ? [] : loadPeriods(history);
    const calm = calmPeriods(history);
    const faults = injectedIn(history);
    const unconditional = history.nemesis.flatMap(({ f, value }) =>
      f === "heal-all" ? strings(fields(value).unconditional) : [],
    );
    const tracks = withAbsences(tracksOf(history, load, calm, promptKinds(unconditional)), history, faults);
    const usual = withoutHabits(tracks, calm, unconditional);
    return { calm, faults, tracks: usual.map((track) => withoutLockWaits(track, history)) };
  });
}
