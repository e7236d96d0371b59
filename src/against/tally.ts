/** Adds up the rounds of one side, as if they were one night. */
import { groupBy } from "../../core/history/group.ts";
import { isMostlyUnknown } from "../campaign/hunt/evidence.ts";
import type { Round } from "../campaign/suite/commits/side.ts";
import type { Test } from "../campaign/suite/commits/tests.ts";
import { measurementsOf } from "../campaign/suite/readings.ts";
import type { CellState } from "../campaign/suite/summary.ts";
import { failuresIn, type Trial } from "../campaign/suite/trial.ts";
import type { ComparedCell, ComparedSuite } from "../compare/assessment.ts";
import { signatureOf } from "../findings/violation.ts";

/** `tests` are those that the side has. The signatures of `accepted` findings fail nothing. */
export function tally(
  tests: readonly Test[],
  rounds: readonly Round[],
  accepted: readonly string[] = [],
): ComparedSuite {
  const trials = rounds.flatMap((round) => round.trials);
  const summaries = rounds.flatMap(({ summary }) => summary ?? []);
  const byTest = groupBy(trials, ({ cell }) => cell);
  const reported = groupBy(
    summaries.flatMap(({ cells }) => cells),
    ({ id }) => id,
  );
  const failures = trials.flatMap((trial) =>
    failuresIn(trial).map((failure) => ({ ...failure, cell: trial.cell })),
  );
  const findings = [...groupBy(failures, (failure) => signatureOf(failure))].map(([signature, all]) => {
    const reviewed = summaries.flatMap((summary) =>
      summary.findings.filter((each) => each.signature === signature),
    );
    const known =
      accepted.includes(signature) || (reviewed.length > 0 && reviewed.every((each) => each.known));
    return { signature, known, trials: all.length, cells: [...new Set(all.map(({ cell }) => cell))] };
  });
  return {
    summary: {
      cells: tests.map(({ cell: { id } }) => cellOf(id, byTest.get(id) ?? [], reported.get(id) ?? [])),
      findings,
      broken: trials.filter(({ status }) => status === "broken"),
      methods: summaries[0]?.methods ?? {},
    },
    trials,
    measured: new Map(
      [...measurementsOf(trials.filter(({ isMeasuring }) => isMeasuring))].map(([id, { runs }]) => [
        id,
        { runs, probeInterval: tests.find(({ cell }) => cell.id === id)?.cell.plan.probeInterval },
      ]),
    ),
  };
}

/** Among many more seeds than the suite asks for, a few may be inconclusive, or miss a fault, on any commit. */
function cellOf(id: string, trials: readonly Trial[], reported: readonly ComparedCell[]): ComparedCell {
  const count = (wanted: Trial["status"]): number => trials.filter(({ status }) => status === wanted).length;
  const states = new Set<CellState>(reported.map(({ state }) => state));
  if (count("broken") > 0) states.add("broken");
  if (count("invalid") > 0 && !states.has("known")) states.add("invalid");
  if (isMostlyUnknown(count("unknown"), trials.length)) states.delete("valid");
  const tested = reported[0]?.tested;
  const inAnyRound = (field: "faults" | "checkers"): string[] => [
    ...new Set(reported.flatMap((each) => each.tested?.[field] ?? [])),
  ];
  const order = ["broken", "impossible", "invalid", "known", "valid", "unknown", "vacuous"] as const;
  const state = order.find((each) => states.has(each)) ?? "not run";
  return {
    ...reported[0],
    ...(tested && { tested: { ...tested, faults: inAnyRound("faults"), checkers: inAnyRound("checkers") } }),
    id,
    state,
    valid: count("valid"),
    invalid: count("invalid"),
    unknown: count("unknown"),
  };
}
