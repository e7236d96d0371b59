/** Writes the record of a finding again from the nights that have seen it, so that a deleted file hides no bug. */

import { unlessThrown } from "../../../../core/attempt.ts";
import { recordOf } from "../../../findings/accept.ts";
import type { Acceptance } from "../../../findings/accepted.ts";
import type { TrackedFinding } from "../../../findings/finding.ts";
import { FindingId, idOf, Pattern } from "../../../findings/pattern.ts";
import type { FindingRecord, FindingRecords } from "../../../findings/records.ts";
import { markOf } from "../../../findings/regression.ts";
import { hashOf } from "../../../findings/review.ts";
import { settingsIn } from "../../../findings/settings.ts";
import { reasonOf } from "../../../run/best-effort.ts";
import { SuiteDirectory } from "../directory.ts";
import { isMeasured } from "../readings.ts";
import { cellsOf } from "../suite.ts";
import { findingsIn, type Unreadable } from "../summary.ts";
import { assignmentsIn, trackingBy } from "./open-findings.ts";
import type { Night } from "./past.ts";

interface Mention extends Night {
  readonly finding: TrackedFinding;
}

/** `nights` are those of tonight's series, newest first. Returns what keeps it from writing the records. */
export function restoreRecords(
  tonight: SuiteDirectory,
  nights: readonly Night[],
  accepted: readonly Acceptance[],
  records: FindingRecords,
): readonly Unreadable[] {
  try {
    for (const record of lostRecords(tonight, nights, accepted, records.ids())) records.write(record);
    return [];
  } catch (error) {
    const problem = `${records.path}: missing findings cannot be restored: ${reasonOf(error)}`;
    return [
      { kind: "finding", path: records.path, problem, remedy: "Make that folder readable and writable" },
    ];
  }
}

function* lostRecords(
  tonight: SuiteDirectory,
  nights: readonly Night[],
  accepted: readonly Acceptance[],
  stored: readonly string[],
): Generator<FindingRecord> {
  const mentions = nights.flatMap(mentionsIn);
  const settled = new Set(stored);
  for (const { finding, outcome } of mentions) {
    const { id, headline, seen, cells = [], appeared, known, regressed } = finding;
    if (settled.has(id)) continue;
    settled.add(id);
    const [entry, isGone] = [accepted.find((each) => each.id === id), finding.state === "gone"];
    const isLapsed =
      entry && (isGone ? finding.accepted : regressed?.accepted) && (entry.date ?? "") <= outcome.started;
    // A finding that no campaign has seen comes from the file of accepted findings, and never had a record.
    if (!isLapsed && (isGone || seen.campaigns === 0)) continue;
    const own = mentions.filter((each) => each.finding.id === id);
    // Releases before 0.7 did not say what a cell had tested.
    const [tested] = own.flatMap((each) =>
      each.outcome.cells.flatMap((cell) => (each.finding.cells?.includes(cell.id) && cell.tested) || []),
    );
    if (tested === undefined) continue;
    const [trial = { plans: [], given: 0 }] = own.flatMap((each) => trialIn(each) ?? []);
    const { plans, reproducers } = entry?.plan ? recordOf(entry, undefined) : trial;
    const { origin: file, overrides = [] } = tonight;
    yield {
      ...{ version: 1, id, system: tested.system, backend: tested.place, headline, by: "suite" },
      ...{
        patterns: [...finding.patterns],
        isProven: false,
        plans,
        reproducers,
        given: trial.given,
        ...seen,
        misses: 0,
      },
      gone: isGone ? outcome.started : undefined,
      wasGone: regressed?.gone,
      lapsed: markOf(isLapsed ? entry : undefined),
      suite: file === undefined ? undefined : { file, cell: cells[0] ?? "", set: assignmentsIn(overrides) },
      suites: [{ ...trackingBy(tonight), night: outcome.started, isGone, cells, appeared, known }],
    };
  }
}

/** If the review of a night has broken down, its anomalies have no ids yet. */
function mentionsIn(night: Night): readonly Mention[] {
  return findingsIn(night.outcome).flatMap((finding) => {
    const { id, signature, patterns, fails } = finding;
    if (id !== "") return FindingId.safeParse(id).success && patterns.length > 0 ? { ...night, finding } : [];
    const named = {
      id: idOf([night.outcome.name, signature], new Set()),
      patterns: [Pattern.parse({ signature })],
    };
    return fails ? { ...night, finding: { ...finding, ...named } } : [];
  });
}

/** The plan of a trial that showed only this finding, if the night's suite and the trial's seed determine that plan. */
function trialIn({
  directory,
  outcome,
  finding,
}: Mention): Pick<FindingRecord, "plans" | "reproducers" | "given"> | undefined {
  const shown = outcome.findings.find(
    ({ signature, tracked = [] }) =>
      signature === finding.signature && tracked.every(({ id }) => id === finding.id),
  );
  if (shown === undefined) return undefined;
  const cells = unlessThrown(() => cellsOf(SuiteDirectory.open(directory.path).suite, () => {}));
  const cell = cells?.find(({ id }) => id === shown.example.cell);
  const summed = outcome.cells.find(({ id }) => id === cell?.id);
  if (cell === undefined || summed?.tested === undefined || !isMeasured(cell)) return undefined;
  const { system, place, workload } = summed.tested;
  const fields = Object.entries(cell.plan).filter(([field]) => !(field in settingsIn(cell.plan)));
  const plan = { ...Object.fromEntries(fields), system, place, workload, seed: shown.example.seed };
  const rate = { failed: Math.min(shown.trials, summed.invalid), runs: summed.valid + summed.invalid };
  return { plans: [plan], reproducers: [{ plan, ...rate }], given: hashOf(cell.plan) };
}
