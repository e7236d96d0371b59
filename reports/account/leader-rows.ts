/** The effects of two leaders whose terms overlap. They belong to no request. */
import { termsIn } from "../../checkers/effects/leaderless.ts";
import { factsOf } from "../explain/incident.ts";
import { RANK, type Row } from "../explain/row.ts";
import { rowOf } from "./call-rows.ts";
import type { Call } from "./calls.ts";
import type { Focus } from "./focus.ts";

/** The older leader's last effect before the newer one's first, that one, and the older leader's call that proves the overlap. */
export function effectsOfLeaders({ incident, calls, until }: Focus): Call[] {
  const { term, otherTerm } = factsOf(incident);
  if (term === undefined || otherTerm === undefined) return [];
  const [older = [], [newer] = []] = [term, otherTerm].map((each) =>
    calls.filter(({ request: { what, decoded, arrived } }) => {
      const sent = /"term": ?("(?:[^"\\]|\\.)*"|[^\s,}]+)/.exec(what)?.[1];
      return decoded?.protocol === "http" && sent === JSON.stringify(each) && (arrived ?? Infinity) <= until;
    }),
  );
  if (newer === undefined) return [];
  const isEarlier = ({ request }: Call): boolean => Number(request.arrived) < Number(newer.request.arrived);
  const terms = incident.witness.flatMap((read) => (read.type === "ok" ? termsIn(read) : []));
  const begun = terms.find((each) => JSON.stringify(each.term) === JSON.stringify(otherTerm))?.first;
  const proves = ({ request }: Call): boolean =>
    Number(/"after": ?(\d+)/.exec(request.what)?.[1]) >= Number(begun);
  return [older.findLast(isEarlier), newer, older.find(proves)].filter((call) => call !== undefined);
}

export function leaderRows(effects: readonly Call[], focus: Focus): Row[] {
  return effects.map((call) => ({ ...rowOf(call, RANK.essential, focus), who: call.request.from }));
}
