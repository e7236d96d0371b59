/** What a study says of events that no run has shown. No number of runs proves that such an event never happens. */
import { SECOND } from "../../../../core/runtime/runtime.ts";
import { counted } from "../../../../reports/html/format.ts";
import { AFTERMATH } from "../../../metrics/rates.ts";
import { metricOf } from "../../../metrics/table.ts";
import { namesOf } from "../labels.ts";
import type { Rated } from "../rated.ts";
import type { Study } from "../study.ts";
import { eventsOf } from "../words.ts";

/** The limited metrics that count events, of which its runs had none. */
function unseenLimits({ limits }: Study, { figures }: Rated): string[] {
  return Object.keys(limits).filter(
    (name) => figures[name]?.value === 0 && !["s", "ms", "/s"].includes(metricOf(name).unit),
  );
}

/** Whether it keeps its limits, and one of them only because no run had the event. */
export function isUnseen(study: Study, own: Rated): boolean {
  const isOpen = own.openLimits || own.obstacle || ["bad", "doubtful"].includes(own.standing);
  return (own.keepsLimits ?? !isOpen) && unseenLimits(study, own).length > 0;
}

/** The caveats for an answer that rests on these configurations. */
export function unseenIn(study: Study, rated: readonly Rated[]): string[] {
  const some = rated.filter((each) => isUnseen(study, each));
  const metrics = [...new Set(some.flatMap((each) => unseenLimits(study, each)))];
  const hasElections = some.some(({ figures, faults }) => faults?.length && figures["leader-changes"]?.value);
  return [
    ...metrics.map((metric) => {
      const own = some.filter((each) => unseenLimits(study, each).includes(metric));
      const runs = counted(Math.min(...own.map(({ readings }) => readings.length)), "run");
      return `With ${namesOf(study, own, "and")}, ${runs} showed no ${eventsOf(metric)}, which does not prove that there are none. To rule out more, use longer runs or --trials.`;
    }),
    ...(metrics.includes("false-elections") && hasElections
      ? [
          `Leaders did change, but an election during a fault or within ${AFTERMATH / SECOND} s after it never counts as false. To count those too, limit leader-changes.`,
        ]
      : []),
  ];
}
