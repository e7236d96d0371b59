/** What the small scripts of a store have covered, and whether that makes a verdict. */
import { groupBy } from "../../../../core/history/group.ts";
import {
  type Checked,
  mergeScopes,
  type Omission,
  requiredIn,
  routine,
  type Scope,
} from "../../../../core/scope.ts";
import { isOfScriptStep } from "../../../../core/script/step-scope.ts";
import { counted, listed } from "../../../../reports/html/format.ts";
import { nameOfCases, type SCRIPT_WORDS } from "../../../../reports/scope/cases.ts";
import type { SystemDefinition } from "../../../../systems/define.ts";
import {
  amount,
  cutShort,
  type End,
  HUNT_ENDED,
  MORE_TIME,
  ONLY_SMALL_CASES,
  omitted,
  RUN_A_HUNT,
  scopeOfTrial,
  undecided,
  withMoreTrials,
} from "../../scope.ts";
import { type ExploreCoverage, leftOutOf } from "../summary.ts";
import { KINDS, type Kind, RANKS } from "./cases.ts";
import type { FinishedScript, ScriptExplorer } from "./explorer.ts";

/** A wasted case has no verdict, or a fault without effect. A hunt only counts wasted cases if it has checked this many times as many cases. */
const CHECKED_PER_WASTED = 5;

function inWords(kind: keyof typeof SCRIPT_WORDS, count: number): string {
  return `${count} ${nameOfCases(kind, count)}`;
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
  const calm = new Map(
    finished.flatMap((each) => (each.job.event === "no fault" ? [[each.job.subject, each]] : [])),
  );
  return finished.filter((each) => {
    const { job, result } = each;
    const isOpen =
      job.event === "no fault"
        ? each === calm.get(job.subject)
        : job.event !== undefined && job.event !== "failover";
    return result.validity === "broken" || (result.validity === "unknown" && isOpen);
  });
}

export function scopeOfRuns(finished: readonly FinishedScript[], isHunt: boolean): Scope {
  const checked = finished.filter(isChecked);
  const open = undecidedAmong(finished);
  const unknown = open.filter(({ result }) => result.validity === "unknown");
  const vain = finished.filter(
    ({ job, result }) => job.event && result.validity === "valid" && !result.isHit,
  );
  const unmet = vain.filter(({ result }) => result.validity === "valid" && result.isUnmet);
  const cases = [...groupBy(checked, ({ job }) => job.event ?? "")].map(
    ([what, { length }]): Checked => ({ kind: "case", what, count: length }),
  );
  const areFew = isHunt && CHECKED_PER_WASTED * (unknown.length + vain.length) <= checked.length;
  const wasted = (omissions: Omission[]): Omission[] => (areFew ? routine(omissions) : omissions);
  return mergeScopes([
    {
      checked: cases,
      notCompared: [
        ...wasted(undecided("case", unknown.length, 0, unknown[0]?.result.summary)),
        ...undecided("case", 0, open.length - unknown.length),
      ],
      notTried: wasted([
        ...omitted(
          amount(vain.length - unmet.length, "case"),
          "a fault that was meant to happen had no effect",
        ),
        ...omitted(amount(unmet.length, "case"), "a step waited in vain for a node to serve or to lead"),
      ]),
    },
    {
      notCompared: finished.flatMap(({ result }) =>
        result.validity === "unknown" ? requiredIn(result.scope) : [],
      ),
    },
    ...checked.map(({ result }) => scopeOfRun(result)),
  ]);
}

export function scopeOfRun(result: FinishedScript["result"]): Partial<Scope> {
  const { notTried = [], ...rest } = scopeOfTrial(result);
  // The scripts have an ending of their own in place of that stage.
  return {
    ...rest,
    notTried: notTried.filter(
      (each) => !each.why.startsWith("availability.minority") && !isOfScriptStep(each),
    ),
  };
}

const LEADER_FAULTS = "faults on a leader";

/** What the scripts have reached, of the things that another search may list as not tried. */
export function reachedBy({ drawn, style, finished }: ScriptExplorer): string[] {
  const hasInjected = finished.some((each) => isChecked(each) && each.job.event !== "no fault");
  return [...drawn.reached.milestones, ...(style.hasLeader && hasInjected ? [LEADER_FAULTS] : [])];
}

const unless = (holds: boolean, omission: Omission): Omission[] => (holds ? [] : [omission]);

/** The scripts that a store's style rules out, in a hunt too. Only a definition that speaks of a leader gets advice on one. */
export function ruledOutBy(
  { style, essentialNodes, spared }: ScriptExplorer,
  { protocol, admin }: SystemDefinition,
): Omission[] {
  return [
    ...unless(style.hasLeader || (protocol ?? admin?.transfer) === undefined, {
      what: LEADER_FAULTS,
      why: "Faultline could not tell which node is the leader",
      remedy: "Declare `leads` in the system's definition.",
    }),
    ...unless(essentialNodes.length === 0, {
      what: `serving without ${essentialNodes.join(" or ")}`,
      why: "the first cases showed that the store needs every node named here",
    }),
    ...unless(style.hasEnding || !style.failsOver || !spared.has("partition"), UNPARTITIONED),
  ];
}

/** The listed scripts that a hunt has not run. Some are listed only once others have run, so the counts are lower bounds. */
export function unrunByHunt({ open, order }: ScriptExplorer): Omission[] {
  const left = [...open.values()].filter(({ rank }) => rank < RANKS.stall);
  const unrun = new Set(left.filter((job) => job.isBegun || !order.isCopy(job)).map((job) => job.key ?? job));
  const cases = [
    ...amount(unrun.size, "small test case"),
    ...amount(left.length - unrun.size, "repetition").map(
      (copies) => `${copies} of small test cases under other workloads`,
    ),
  ];
  return omitted(
    cases.map((each) => `at least ${each}`),
    HUNT_ENDED,
    MORE_TIME,
  );
}

const UNPARTITIONED: Omission = {
  what: "the failovers that end each script, and crashes during a failover or beside a lagging node",
  why: "they need the fault partition",
};
const UNENDED: Omission = {
  what: "serving without a minority",
  why: "a script that only cuts a minority off did not pass, or its partition had no effect",
};

/** As in a hunt, a pass needs each fault that the user has named. A scope drops the faults that some case has checked. */
function uninjected(explorer: ScriptExplorer, end: End): Omission[] {
  const wouldPass = end !== "finding" && explorer.doubt() === undefined;
  return explorer.namedFaults.map((what) => ({
    kind: "fault",
    what,
    why: "no checked case injected this fault",
    remedy: "Test it with `npx faultline hunt`, or take it out of `--faults`.",
    ...(wouldPass && { isRequired: true }),
  }));
}

export function scopeOfScripts(explorer: ScriptExplorer, end: End): Scope {
  const { open, superseded, style, undrawn } = explorer;
  const left = [
    ...groupBy([...open.values()], ({ event = "crash point", rank }) =>
      rank === RANKS.drawn ? "drawn" : rank === RANKS.stall ? "stall point" : event,
    ),
  ];
  const notTried: Omission[] = [
    ...cutShort(
      left.map(([kind, { length }]) => inWords(kind, length + (kind === "drawn" ? undrawn : 0))),
      end,
    ),
    ...omitted(amount(superseded.length, "case"), "a simpler case with the same outage has already failed"),
    ...unless(style.failsOver, {
      what: "serving without a minority",
      why: "the store stopped serving when a minority of its nodes was away",
      remedy: 'If it should keep serving, declare `quorum: "majority"`.',
    }),
    ...unless(style.hasEnding || !style.failsOver || explorer.spared.has("partition"), UNENDED),
    ...unless(style.readsFollowers, {
      what: "reads of followers under faults",
      why: "these reads fail even without faults",
    }),
  ];
  const beyond = [
    ...uninjected(explorer, end),
    ...explorer.sparedOmissions(),
    ...routine(
      omitted(["more random fault sequences", "long runs under random load"], ONLY_SMALL_CASES, RUN_A_HUNT),
    ),
  ];
  const scope = mergeScopes([{ notTried }, explorer.scopeOfCases(), { notTried: beyond }]);
  return end === "trials" ? withMoreTrials(scope) : scope;
}

/** The cases of all shards, and otherwise the coverage of the first. Only a store has cases in several shards. */
export function coverageOfShards(all: readonly ExploreCoverage[]): ExploreCoverage | undefined {
  if (all[0] === undefined || all.length === 1) return all[0];
  const countOf = (kind: Kind): number => all.reduce((sum, { events }) => sum + (events[kind] ?? 0), 0);
  return { ...all[0], ...countsOf(countOf), cases: all.reduce((sum, { cases }) => sum + cases, 0) };
}

function countsOf(countOf: (kind: Kind) => number): Pick<ExploreCoverage, "events" | "extent"> {
  const kinds = KINDS.filter((kind) => countOf(kind) > 0);
  return {
    events: Object.fromEntries(kinds.map((kind) => [kind, countOf(kind)])),
    extent: listed(kinds.map((kind) => inWords(kind, countOf(kind)))),
  };
}

export function coverageOfScripts(
  { finished, open, undrawn, drawn }: ScriptExplorer,
  scope: Scope,
): ExploreCoverage {
  const checked = finished.filter(isChecked);
  const countOf = (kind: Kind): number => checked.filter(({ job }) => job.event === kind).length;
  const isWhole = (kind: Kind): boolean =>
    countOf(kind) > 0 && [...open.values()].every(({ event }) => event !== kind);
  return {
    operations: scope.checked.filter(({ kind }) => kind === "operation").length,
    calls: finished.reduce(
      (sum, { job, result }) => sum + (!job.event && "calls" in result ? (result.calls?.length ?? 0) : 0),
      0,
    ),
    cases: checked.length,
    ...countsOf(countOf),
    rounds: Number(isWhole("one round")),
    situations: drawn.reached.situations.size,
    remaining: open.size + undrawn,
    leftOut: leftOutOf(scope),
  };
}

/** A pass needs all listed scripts. A drawn one, or one with a stall, may ask for more than the store owes, and then ends without a verdict. */
export function doubtOfScripts(
  { finished, open }: ScriptExplorer,
  limit: "budget" | "trials",
): string | undefined {
  const [first] = undecidedAmong(finished).filter(
    ({ job, result }) => job.rank < RANKS.stall || result.validity === "broken",
  );
  if (first !== undefined) return `a case has no verdict: ${first.result.summary}`;
  const due = [...open.values()].filter(({ rank }) => rank !== RANKS.drawn);
  if (due.length > 0) return `at least ${counted(due.length, "required case")} did not run; raise --${limit}`;
  if (finished.some((each) => isChecked(each) && each.job.event !== "no fault")) return undefined;
  return "no case injected a fault; name partition, kill, pause or power in --faults";
}
