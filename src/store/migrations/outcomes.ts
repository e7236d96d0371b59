/** The outcomes of hunts, explorations and comparisons, and the findings that every outcome lists. */
import { type Fields, within } from "./fields.ts";
import { withScope } from "./scopes.ts";

export function searchFrom1(outcome: Fields): Fields {
  return within(withScope(outcome), { findings: trackedFrom1, earlier: trackedFrom1 });
}

export function comparisonFrom1(outcome: Fields): Fields {
  const sections = (section: Fields): Fields => within(section, { differences: differenceFrom1 });
  return within(outcome, { tracked: trackedFrom1, undecided: trackedFrom1, sections });
}

/** A latency that has reached the timeout in some run is a lower bound like any other. */
function differenceFrom1(row: Fields): Fields {
  const cutOff = ["a", "b"].flatMap((side) => (row.timedOut?.[side] > 0 ? [[side, {}]] : []));
  return cutOff.length === 0 ? row : { ...row, bounds: { ...Object.fromEntries(cutOff), ...row.bounds } };
}

/** What only some releases have said of a finding becomes a part of its caveat. */
export function trackedFrom1(finding: Fields): Fields {
  const { needs, evidence, acceptanceGaps = [], plan } = finding;
  const { tried, all } = evidence?.neighbours ?? {};
  const caveat = [
    finding.caveat,
    ...acceptanceGaps,
    all > 0 && `${tried} of ${all} similar plans ran too, and none of them failed`,
    plan?.beginsAtSnapshot && "the run begins after setup and a clean restart of all nodes",
  ]
    .filter(Boolean)
    .join("; ");
  // What releases before 0.6 called needs was not all tested.
  return { conditions: { needed: "", needless: "", untested: needs }, ...finding, ...(caveat && { caveat }) };
}
