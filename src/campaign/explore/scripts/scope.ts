/** What the small scripts of a store have covered, and whether that makes a verdict. */
import { groupBy } from "../../../../core/history/group.ts";
import { type Checked, mergeScopes, type Omission, type Scope } from "../../../../core/scope.ts";
import { counted, listed } from "../../../../reports/html/format.ts";
import { amount, cutShort, type End, omitted, scopeOfTrial, undecided } from "../../scope.ts";
import { type ExploreCoverage, leftOutOf } from "../summary.ts";
import { KINDS, type Kind, MOST_NTH } from "./cases.ts";
import type { FinishedScript, ScriptExplorer } from "./explorer.ts";

const WORDS: { readonly [kind in Kind]: readonly [one: string, several: string] } = {
  "no fault": ["script without a fault", "scripts without a fault"],
  failover: ["failover", "failovers"],
  "one round": ["script of one round", "scripts of one round"],
  election: ["race of an election", "races of an election"],
  "crash point": ["crash point", "crash points"],
  "two rounds": ["script of two rounds", "scripts of two rounds"],
};

function inWords(kind: Kind, count: number): string {
  return `${count} ${WORDS[kind][count === 1 ? 0 : 1]}`;
}

/** A pass counts only if its faults took effect. */
function isChecked({ job, result }: FinishedScript): boolean {
  return (
    job.event !== undefined &&
    (result.validity === "invalid" || (result.validity === "valid" && result.isHit))
  );
}

/** The cases without a verdict. One that has made the style change does not count, since it was tried again. */
function undecidedAmong(finished: readonly FinishedScript[]): FinishedScript[] {
  const calm = finished.findLast(({ job }) => job.event === "no fault");
  return finished.filter((each) => {
    const { job, result } = each;
    const isOpen =
      job.event === "no fault" ? each === calm : job.event !== undefined && job.event !== "failover";
    return result.validity === "broken" || (result.validity === "unknown" && isOpen);
  });
}

export function scopeOfRuns(finished: readonly FinishedScript[]): Scope {
  const checked = finished.filter(isChecked);
  const open = undecidedAmong(finished);
  const unknown = open.filter(({ result }) => result.validity === "unknown");
  const vain = finished.filter(
    ({ job, result }) => job.event && result.validity === "valid" && !result.isHit,
  );
  const cases = [...groupBy(checked, ({ job }) => job.event ?? "")].map(
    ([what, { length }]): Checked => ({ kind: "case", what, count: length }),
  );
  return mergeScopes([
    { checked: cases },
    {
      notCompared: undecided("script", unknown.length, open.length - unknown.length, open[0]?.result.summary),
    },
    { notTried: omitted(amount(vain.length, "script"), "a fault found nothing to hit") },
    ...checked.map(({ result }) => {
      const { notTried = [], ...rest } = scopeOfTrial(result);
      // The scripts have an ending of their own in place of that stage.
      return { ...rest, notTried: notTried.filter(({ why }) => !why.startsWith("availability.minority")) };
    }),
  ]);
}

export function scopeOfScripts(
  { open, finished, superseded, spared, style }: ScriptExplorer,
  end: End,
): Scope {
  const left = [...groupBy([...open.values()], ({ event }) => event ?? "crash point")];
  const unless = (holds: boolean, omission: Omission): Omission[] => (holds ? [] : [omission]);
  const notTried: Omission[] = [
    ...cutShort(
      left.map(([kind, { length }]) => inWords(kind, length)),
      end,
    ),
    ...omitted(amount(superseded.length, "script"), "with a round that fails by itself"),
    ...unless(style.hasLeader, {
      what: "faults on a leader, and crash points",
      why: "no node was known to lead",
      remedy: "`leads` in the system",
    }),
    ...unless(style.failsOver, {
      what: "serving without a minority, and crash points",
      why: "the store does not",
      remedy: 'quorum: "majority" makes that a violation',
    }),
    ...unless(style.hasEnding || !style.failsOver, {
      what: "serving without a minority",
      why: "that fails by itself, or needs partitions",
    }),
    ...unless(style.readsFollowers, {
      what: "reads of followers under faults",
      why: "they fail without any",
    }),
    ...[...spared].map(([what, why]) => ({ what, why })),
    ...omitted(
      [
        "three rounds",
        "concurrent clients",
        `more than ${style.manyWrites} writes`,
        `more than ${counted(style.nodes, "node")}`,
        `crashes after more than ${MOST_NTH} calls of one kind`,
      ],
      "beyond the small scripts",
      "faultline hunt",
    ),
  ];
  return mergeScopes([{ notTried }, scopeOfRuns(finished)]);
}

export function coverageOfScripts({ finished, open }: ScriptExplorer, scope: Scope): ExploreCoverage {
  const checked = finished.filter(isChecked);
  const countOf = (kind: Kind): number => checked.filter(({ job }) => job.event === kind).length;
  const isWhole = (kind: Kind): boolean =>
    countOf(kind) > 0 && [...open.values()].every(({ event }) => event !== kind);
  const rounds = !isWhole("one round") ? 0 : isWhole("two rounds") ? 2 : 1;
  const kinds = KINDS.filter((kind) => countOf(kind) > 0);
  return {
    operations: scope.checked.filter(({ kind }) => kind === "operation").length,
    calls: finished.reduce(
      (sum, { job, result }) => sum + (!job.event && "calls" in result ? (result.calls?.length ?? 0) : 0),
      0,
    ),
    cases: checked.length,
    events: Object.fromEntries(kinds.map((kind) => [kind, countOf(kind)])),
    rounds,
    extent: listed(kinds.map((kind) => inWords(kind, countOf(kind)))),
    remaining: open.size,
    leftOut: leftOutOf(scope),
  };
}

/** A pass needs all cases but those of two rounds, and says whether it has these too. */
export function doubtOfScripts(
  { finished, open }: ScriptExplorer,
  limit: "budget" | "trials",
): string | undefined {
  const [first] = undecidedAmong(finished);
  if (first !== undefined) return `a script has no verdict: ${first.result.summary}`;
  const due = [...open.values()].filter(({ event }) => event !== "two rounds");
  if (due.length > 0) return `at least ${counted(due.length, "script")} did not run; raise --${limit}`;
  if (finished.some((each) => isChecked(each) && each.job.event !== "no fault")) return undefined;
  return "no script had a fault; name partition, kill, pause or power in --faults";
}
