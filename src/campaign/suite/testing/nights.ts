/** Invented nights, for the tests and the bench of their page. */
import { CampaignFiles, type Kept } from "../../../store/campaign-files.ts";
import type { CellSummary, SuiteSummary } from "../summary.ts";

/** So many green nights of so many tests, newest first. Test number `i` has `i + 1` runs. */
export function greenNights(
  count: number,
  tests: number,
): (Kept<SuiteSummary> & { outcome: SuiteSummary })[] {
  return Array.from({ length: count }, (_, night) => {
    const cells = Array.from({ length: tests }, (_each, i) =>
      passingCell(i, 1 + Math.sin(night * 7 + i) / 10),
    );
    const done = cells.reduce((sum, { valid }) => sum + valid, 0);
    const outcome: SuiteSummary = {
      name: "nightly",
      started: new Date(Date.UTC(2030, 0, night + 1, 2)).toISOString(),
      commit: { hash: `${night}`.padEnd(40, "a"), isDirty: false, subject: `Make change ${night}` },
      ...{ elapsed: 3_600_000, state: "valid", planned: done, done },
      scope: { checked: [], notCompared: [], notTried: [] },
      ...{ cells, tracked: [], findings: [], gone: [], broken: [] },
    };
    return { directory: new CampaignFiles(`night-${night}`), outcome };
  }).reverse();
}

function passingCell(i: number, speed: number): CellSummary {
  const [runs, operations] = [i + 1, 1_000 * (i + 1)];
  const medians = { failover: speed, outage: speed / 2, latency: 7 * speed, "latency-p99": 900 * speed };
  return {
    ...{ id: `test ${i}`, matrix: "tests", state: "valid", operations, seconds: 20, ineffectiveFaults: [] },
    ...{ planned: runs, valid: runs, invalid: 0, unknown: 0, broken: 0 },
    tested: {
      ...{ kind: "plan", system: "raftkv", place: "simulated", workload: "register", nodes: 3 },
      ...{ settings: [], digest: "", faults: ["partition", "kill"], checkers: ["linearizable"] },
      guarantees: ["linearizability"],
    },
    figures: { runs, operations, faults: 8 * runs, longestOutage: 2 * speed, medians },
    report: `runs/register/${i}/report.html`,
  };
}
