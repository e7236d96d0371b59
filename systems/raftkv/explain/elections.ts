/** Who of two candidates had to lead an election, where clients were answered as if both did. */
import { fields } from "../../../core/history/fault-spans.ts";
import type { Deed } from "../../../reports/explain/scene.ts";
import { askedFor } from "../../../reports/explain/violation.ts";
import { at, whose } from "../../../reports/html/format.ts";
import type { Told } from "./told.ts";

/** The log tells whether the key of a term was there when its holder proclaimed something. */
export function tellSeniority({ run, journeys, witness, answeredAt, placeOf }: Told): Deed[] {
  const observe = witness.find(({ f }) => f === "observe");
  const proclaim = witness.find(({ f }) => f === "proclaim");
  const campaign = witness.find(({ f, process }) => f === "campaign" && process === proclaim?.process);
  if (observe === undefined || proclaim === undefined || campaign === undefined) return [];
  const [entry] = journeys.entriesOf(proclaim);
  const { term, changed } = fields(fields(observe.output ?? null).leader ?? null);
  const [older, revision] = [fields(campaign.output ?? null).term, fields(proclaim.output ?? null).revision];
  if (entry?.held !== true || term === undefined || Number(older) >= Number(term)) return [];
  const maker = run.trace.find(
    ({ kind, detail }) => kind === "carried-out" && detail.revision === term,
  )?.detail;
  const rival = askedFor(run.history, maker?.process, maker?.asked);
  const who =
    rival === undefined
      ? `The candidate of term ${String(term)}`
      : `The candidate of term ${String(term)}, by ${whose(rival)} of ${at(rival.invokeTime)},`;
  const order =
    Number(changed) < Number(revision) && Number(placeOf(observe)?.reached) >= entry.index
      ? ` ${observe.node} had both keys, and was asked for the first by creation: the one created at revision ${String(older)}, and changed at ${String(revision)}. It showed the first by last change: the one created at ${String(term)}, and last changed at ${String(changed)}.`
      : "";
  return [
    {
      time: answeredAt(observe),
      sentence: `The key of term ${String(older)} was there when the proclamation was carried out, entry ${entry.index}: that was accepted rightly, and what is wrong is the answer to ${whose(observe)}. ${who} had to wait behind it.${order}`,
    },
  ];
}
