/** The outage of each fault, as a table and as a sentence. */
import type { ScheduledFault } from "../../../../core/plan.ts";
import { playOf } from "../../../../core/script/play.ts";
import { capital } from "../../../../reports/html/format.ts";
import type { Table } from "../../../../reports/study/table.ts";
import { metricOf } from "../../../metrics/table.ts";
import { numeric, span, type Text } from "../../output/summary.ts";
import { fullNameOf, mentionOf } from "../labels.ts";
import type { FaultOutages } from "../outages.ts";
import type { Rated } from "../rated.ts";
import { nounOfFault, ofTargets } from "../remarks.ts";
import type { Study } from "../study.ts";
import { figure } from "../words.ts";

/** Of a longer schedule, the table has the faults with the longest outages. */
const MOST_COLUMNS = 12;

function asksForOutages({ metrics }: Study): boolean {
  return metrics.some((metric) => metricOf(metric).awaits === "outage");
}

function scheduledIn({ plan }: Rated, entry: number | undefined): ScheduledFault | undefined {
  const play = playOf(plan);
  return play.kind === "load" && entry !== undefined ? play.schedule?.[entry] : undefined;
}

function keyOf({ fault, entry }: FaultOutages): string {
  return `${entry} ${fault}`;
}

/** A table with a column for each scheduled fault, and for each kind of random fault. */
export function outageTables(
  study: Study,
  rated: readonly Rated[],
  colours: ReadonlyMap<Rated, string | undefined>,
): Table[] {
  const all = rated.flatMap(({ outages = [] }) => outages);
  if (!asksForOutages(study) || all.length === 0) return [];
  const worst = [...new Set(all.toSorted((a, b) => b.longest - a.longest).map(keyOf))];
  const faults = [...new Map(all.map((each) => [keyOf(each), each])).values()]
    .filter((each) => worst.indexOf(keyOf(each)) < MOST_COLUMNS)
    .sort((a, b) => (a.entry ?? Infinity) - (b.entry ?? Infinity) || 0);
  const outagesIn = ({ outages = [] }: Rated, fault: FaultOutages): FaultOutages | undefined =>
    outages.find((each) => keyOf(each) === keyOf(fault));
  const titles = faults.map((fault) =>
    titleOf(
      fault,
      rated.filter((each) => outagesIn(each, fault)),
    ),
  );
  const rows = rated.map((each) => ({
    cells: [
      span("strong", fullNameOf(study, each)),
      ...faults.map((fault) => cellOf(outagesIn(each, fault))),
    ],
    colour: colours.get(each) ?? "var(--line)",
  }));
  const subject = worst.length > faults.length ? `the ${faults.length} worst faults` : "each fault";
  const title = `Outage after ${subject}: typical (longest)`;
  return [{ name: "configurations", title, columns: ["Configuration", ...numeric(...titles)], rows }];
}

/** "Kill of the leader at 4 s". The title has only what all of these configurations have in common. */
function titleOf({ fault, entry }: FaultOutages, rated: readonly Rated[]): string {
  if (entry === undefined) return capital(nounOfFault(fault));
  const scheduled = rated.map((each) => scheduledIn(each, entry));
  const [target, ...otherTargets] = new Set(scheduled.map((each) => each?.target));
  const [at, ...otherTimes] = new Set(scheduled.map((each) => each?.at));
  const whom = ofTargets(target === undefined || otherTargets.length > 0 ? [] : [target]);
  return `${capital(nounOfFault(fault))}${whom} ${otherTimes.length > 0 ? `(fault ${entry + 1})` : `at ${at} s`}`;
}

function typicalOf({ typical, isTypicalLowerBound }: FaultOutages): string {
  return `${isTypicalLowerBound ? "over " : ""}${figure(typical)} s`;
}

function cellOf(outages: FaultOutages | undefined): Text {
  if (outages === undefined) return span("muted", "not injected");
  const { typical, longest, isLowerBound } = outages;
  return {
    text: `${typicalOf(outages)} (${isLowerBound ? "over " : ""}${figure(longest)} s)`,
    value: typical,
  };
}

/** The mean outage is a mean over the faults, so this sentence gives the outage of the worst fault. */
export function worstOutage(study: Study, own: Rated | undefined, isSentence = true): string[] {
  const [worst] = own?.outages?.toSorted((a, b) => b.longest - a.longest) ?? [];
  if (own === undefined || !worst?.longest || !asksForOutages(study)) return [];
  const { fault, entry, longest, isLowerBound } = worst;
  const target = scheduledIn(own, entry)?.target;
  const cause = `${entry === undefined ? "a" : "the"} ${nounOfFault(fault)}${ofTargets(target ? [target] : [])}`;
  const length = `a median of ${typicalOf(worst)} (longest: ${isLowerBound ? "over " : ""}${figure(longest)} s)`;
  return [
    isSentence
      ? `With ${mentionOf(study, own)}, the outage after ${cause} has ${length}.`
      : `${length} after ${cause}`,
  ];
}
