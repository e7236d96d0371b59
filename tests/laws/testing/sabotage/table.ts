/** Counts how the corruptions have ended, in Markdown tables. */
import type { Outcome, Trial } from "./trials.ts";

const OUTCOMES: readonly Outcome[] = ["convicted", "legal", "unknown", "survived", "false alarm", "crashed"];

/** The trials are listed by the name of their subject. */
export function tablesOf(bySubject: ReadonlyMap<string, readonly Trial[]>): string {
  const trials = [...bySubject.values()].flat();
  const grouped = (namesOf: (trial: Trial) => string[]): [string, Trial[]][] =>
    [...new Set(trials.flatMap(namesOf))]
      .sort()
      .map((name) => [name, trials.filter((trial) => namesOf(trial).includes(name))]);
  const byChecker = grouped(({ verdicts }) => verdicts.map(({ checker }) => checker));
  const ownConvictions = (name: string, own: readonly Trial[]): number =>
    own.filter(({ verdicts }) =>
      verdicts.some((each) => each.checker === name && each.validity === "invalid"),
    ).length;
  return [
    table(
      ["checker", "tried", ...OUTCOMES, "convicted by this checker"],
      byChecker.map(([name, own]) => [name, ...counts(own), ownConvictions(name, own)]),
    ),
    table(
      ["workload/client", "tried", ...OUTCOMES],
      [...bySubject].map(([name, own]) => [name, ...counts(own)]),
    ),
    table(
      ["corruption", "tried", ...OUTCOMES],
      [...grouped(({ corruption }) => [corruption]), ["all", trials] as const].map(([name, own]) => [
        name,
        ...counts(own),
      ]),
    ),
  ].join("\n");
}

function counts(trials: readonly Trial[]): number[] {
  return [
    trials.length,
    ...OUTCOMES.map((outcome) => trials.filter((each) => each.outcome === outcome).length),
  ];
}

function table(head: readonly string[], rows: readonly (readonly (string | number)[])[]): string {
  const rule = head.map((_, column) => (column === 0 ? "---" : "---:"));
  return [head, rule, ...rows].map((cells) => `| ${cells.join(" | ")} |\n`).join("");
}
