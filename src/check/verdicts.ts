/** Computes the verdicts of a case. A verdict that rests on a guess about the history is never valid. */

import type { Conventions } from "../../checkers/catalogue/catalogue.ts";
import { needsOrder, observesNothing } from "../../checkers/catalogue/observations.ts";
import { boundedModels } from "../../checkers/transactions/bounded-models.ts";
import { Budget, type Checker, type Validity, type Verdict } from "../../core/checker.ts";
import { type Origin, withClientNames } from "../../core/history/formats/origin.ts";
import type { History } from "../../core/history/history.ts";
import { checkAll, worst } from "../../core/result/compose.ts";
import { withoutLostEndpoints } from "../../core/runner/attached/lost-endpoints.ts";
import { withLostHost } from "../../core/runner/lost-host.ts";
import { scopeOfOperations, scopeOfVerdicts } from "../../core/runner/run-scope.ts";
import { withoutExited, withoutStarved } from "../../core/runner/starvation.ts";
import { mergeScopes, type Scope } from "../../core/scope.ts";
import { withRemediesFor } from "../../core/script/step-scope.ts";
import { UsageError } from "../../core/usage-error.ts";
import { counted } from "../../reports/html/format.ts";
import { quote } from "../../reports/html/shell-word.ts";
import { budgetIn, jobsOf } from "../flags/limits.ts";
import type { Case, ModelCase } from "./case.ts";
import { atLevels } from "./consistency.ts";
import { notRepeated, withDoubtsOfRun } from "./exported-run.ts";
import { unexplainedFirstVersion } from "./initial-registers.ts";
import { type InitialState, initialState, mayRewriteInitialValue } from "./initial-state.ts";
import { withHelp } from "./jobs.ts";
import type { CheckFlags, CheckRequest } from "./request.ts";
import { checkersOf, type ModelSource } from "./source.ts";

export interface Checked {
  readonly validity: Validity;
  readonly verdicts: readonly Verdict[];
  readonly scope: Scope;
  /** Flags with which an invalid history is valid. */
  readonly hints: readonly string[];
}

export interface CheckLimits {
  readonly steps?: number | undefined;
  /** Seconds. */
  readonly time?: number;
  readonly jobs: number;
}

/** Other interpretations are tried on histories up to this many operations, with this many steps each. A hint names few registers. */
const HINTS = { operations: 50_000, steps: 200_000, registers: 5 };

const COARSE =
  "the times are too coarse to order the operations, since several begin and end at the same time. Record milliseconds or finer, name the unit as in start_ms, and let no spreadsheet round the times";

/** With a budget in time: the steps of the first attempt, and by how much they grow at most. */
const FIRST_STEPS = 200_000;
const GROWTH = 8;

/** Throws UsageError. */
export async function checkCase(
  given: Case,
  { steps, time, jobs }: CheckLimits,
  request: CheckRequest,
): Promise<Checked> {
  if (time === undefined) return checkWithin(given, new Budget(steps ?? given.budget), jobs, request);
  // Searches count steps, not time. They restart with more steps, as long as that fits into the time and makes
  // progress.
  const [end, most] = [Date.now() + 1_000 * time, steps ?? Number.MAX_SAFE_INTEGER];
  for (let [total, spent] = [Math.min(FIRST_STEPS, most), -1]; ;) {
    const [budget, started] = [new Budget(total), Date.now()];
    const checked = await checkWithin(given, budget, jobs, request);
    const growth = Math.min(GROWTH, most / total, (end - Date.now()) / (Date.now() - started + 1));
    if (checked.validity !== "unknown" || growth <= 1 || total - budget.left === spent) return checked;
    [total, spent] = [Math.floor(total * growth), total - budget.left];
  }
}

/** `budget` is charged what the first reading of the history and the search for initial values took. */
async function checkWithin(
  given: Case,
  budget: Budget,
  jobs: number,
  { ignore, consistency }: CheckRequest,
): Promise<Checked> {
  const check = async (work: Case, steps: Budget): Promise<readonly Verdict[]> => {
    const helped = await withHelp(work, steps.total, jobs);
    return work.claimed === undefined
      ? checkAll(helped, work.history, steps)
      : checkClaimed(work, helped, steps);
  };
  const { model, history } = given;
  const trace = given.run?.trace ?? [];
  let verdicts = withoutStarved(
    withoutLostEndpoints(await check(given, budget), history, trace),
    history,
    trace,
  );
  if (given.run !== undefined) verdicts = withoutExited(verdicts, given.run);
  if (model !== undefined) {
    const under = async (other: Partial<Conventions>): Promise<Verdict> => {
      const source = sourceOf(model, other);
      const [verdict] = await check(
        { ...given, source, checkers: checkersOf(source) },
        new Budget(budget.total),
      );
      return verdict as Verdict;
    };
    let verdict = verdicts[0] as Verdict;
    if (isNilAmbiguous(model) && verdict.validity !== "valid")
      verdict = underBothMeanings(verdict, await under({ nilIsUnknown: true }), model.nilReads);
    if (model.isInitAssumed && verdict.validity === "invalid")
      verdict = underInitialValues(verdict, model, history, budget);
    verdicts = [withDoubts(verdict, model, history)];
  }
  verdicts = withLostHost(verdicts, given.run?.trace ?? []).map((each) =>
    withNamedClients(each, given.origin),
  );
  if (given.origin?.coarse && (model === undefined || restsOnOrder(model)))
    verdicts = verdicts.map((each) =>
      each.validity === "valid" ? { ...each, validity: "unknown", reason: COARSE } : each,
    );
  verdicts = withDoubtsOfRun(verdicts, given.origin);
  verdicts = atLevels(consistency, given, [...verdicts, ...recorded(given, verdicts)], budget.total);
  const validity = worst(verdicts.map((verdict) => verdict.validity));
  const found = scopeOfCheck(given, verdicts, ignore);
  const scope = given.run ? withRemediesFor(given.run.plan, found) : found;
  return {
    validity,
    verdicts,
    scope,
    hints: model && validity === "invalid" ? hints(model, history) : [],
  };
}

function withNamedClients(verdict: Verdict, origin: Origin = {}): Verdict {
  const named = (text: string): string => withClientNames(text, origin);
  const notCompared = verdict.notCompared?.map((each) =>
    each.detail ? { ...each, detail: named(each.detail) } : each,
  );
  return {
    ...verdict,
    reason: named(verdict.reason),
    anomalies: verdict.anomalies.map((each) => ({ ...each, explanation: named(each.explanation) })),
    ...(notCompared && { notCompared }),
  };
}

/** A stored run also knows its faults, and what its workload and its backend left out. */
function scopeOfCheck({ history, run, origin }: Case, verdicts: readonly Verdict[], ignore = ""): Scope {
  const ignored = ignore.split(",").filter(Boolean);
  const { checked = [], notCompared = [], notTried = [] } = run?.result ? run.result.scope : {};
  return mergeScopes([
    scopeOfVerdicts(verdicts),
    scopeOfOperations(history),
    { notCompared: ignored.map((what) => ({ what, why: "left out by --ignore" })) },
    { notCompared: notRepeated(verdicts, origin) },
    {
      checked: checked.filter(({ kind }) => kind === "fault"),
      notCompared: notCompared.filter(({ kind }) => kind === undefined),
      notTried,
    },
  ]);
}

function sourceOf(
  { specification, conventions }: ModelCase,
  other: Partial<Conventions>,
  model = specification.name,
): ModelSource {
  return { model, conventions: { ...conventions, ...other } };
}

/**
 * A workload's checkers trust the values of its clients, so an exception means that the history is not of this
 * workload.
 */
function checkClaimed(
  { name, claimed, history }: Case,
  checkers: readonly Checker[],
  budget: Budget,
): readonly Verdict[] {
  let failure: TypeError | undefined;
  const watched = checkers.map(
    (checker): Checker => ({
      name: checker.name,
      appliesTo: (all) => checker.appliesTo?.(all) ?? true,
      check(...args) {
        try {
          return checker.check(...args);
        } catch (error) {
          if (error instanceof TypeError) failure ??= error;
          throw error;
        }
      },
    }),
  );
  const verdicts = checkAll(watched, history, budget);
  if (failure === undefined) return verdicts;
  throw new UsageError(
    `${name}: the values are not those of workload ${claimed} (${failure.message}); name a --model instead (see: faultline list models)`,
  );
}

function isNilAmbiguous({ origin, nilReads }: ModelCase): boolean {
  return origin.nil === "ambiguous" && nilReads > 0;
}

/** `empty` is invalid. It stands unless some initial values of the registers explain the history. */
function underInitialValues(empty: Verdict, model: ModelCase, history: History, budget: Budget): Verdict {
  const { specification, conventions, origin } = model;
  // The formats of transactions by session, which have no times, define the initial value.
  if (specification.init === undefined || origin.untimed) return empty;
  let verdict = empty;
  for (const nilIsUnknown of isNilAmbiguous(model) ? [false, true] : [conventions.nilIsUnknown]) {
    const own = new Budget(budget.total);
    const state = initialState(model, history, empty, nilIsUnknown, own);
    budget.spend(own.total - own.left);
    if (state === undefined) continue;
    const nil = nilIsUnknown === conventions.nilIsUnknown ? "" : " --nil unknown";
    const otherwise = `${state.validity === "valid" ? "is" : "may be"} valid ${conditionOf(state, nil)}`;
    if (state.isOfFailedWrite) {
      const reason = `${empty.reason}; this assumes that registers begin as nil or 0, as in Jepsen's tests. The history ${otherwise}`;
      verdict = { ...empty, reason };
      continue;
    }
    const reason = `the verdict depends on how the registers began: it is invalid if they were empty (--init null), and ${otherwise}`;
    return { ...empty, validity: "unknown", reason };
  }
  return verdict;
}

function conditionOf({ init, values }: InitialState, nil: string): string {
  if (init !== undefined) return `with another initial value (--init ${quote(JSON.stringify(init))}${nil})`;
  if (values.length === 0) return "with other initial values";
  const held = values
    .slice(0, HINTS.registers)
    .map(([name, value]) => `${name} held ${JSON.stringify(value)}`);
  const more = values.length > HINTS.registers ? ", …" : "";
  return `if ${held.join(", ")}${more}${nil && ` (${nil.trim()})`}. To check that, begin the history with a write of each initial value`;
}

/** `empty` is not valid. What is invalid without the reads of nil is invalid with them. */
function underBothMeanings(empty: Verdict, unknown: Verdict, reads: number): Verdict {
  if (unknown.validity === "invalid") return unknown;
  if (empty.validity === unknown.validity) return empty;
  const reason = `the verdict depends on ${counted(reads, "read")} of nil: it is ${empty.validity} if nil means that the object was empty (--nil empty), and ${unknown.validity} if nil means that the result is unknown (--nil unknown)`;
  return { ...empty, validity: "unknown", reason };
}

/** Whether the model asks for the order of real time, or may ask for that of each process. */
function restsOnOrder({ specification, conventions: { consistency = "" } }: ModelCase): boolean {
  if (!specification.heeds?.includes("consistency")) return needsOrder(specification);
  return consistency
    .split(",")
    .some((level) => /^(?:strict|strong)-/.test(level) || boundedModels.some(({ name }) => name === level));
}

function withDoubts(
  verdict: Verdict,
  { specification, conventions, origin }: ModelCase,
  history: History,
): Verdict {
  if (verdict.validity !== "valid") return verdict;
  const unknown = (reason: string): Verdict => ({ ...verdict, validity: "unknown", reason });
  if (origin.unordered && needsOrder(specification))
    return unknown("nothing says when operations began; record invocations, or a start and an end for each");
  if (observesNothing(specification, history, conventions.nilIsUnknown))
    return unknown("no read has a result, and any order explains writes alone");
  return verdict;
}

/** Verdicts that need the run's internal state are taken as they were recorded. */
function recorded({ run }: Case, again: readonly Verdict[]): readonly Verdict[] {
  const checked = new Set(again.map((verdict) => verdict.checker));
  return (run?.result?.verdicts ?? [])
    .filter((verdict) => !checked.has(verdict.checker))
    .map((verdict) => ({ ...verdict, reason: `${verdict.reason} (as recorded)` }));
}

function hints(model: ModelCase, history: History): readonly string[] {
  const { name, converging, init: shape } = model.specification;
  const isEmpty = shape !== undefined && model.isInitAssumed && !name.endsWith("bank");
  const assumption = `Model ${name} assumed an empty start. If the store had an initial value, give it with --init.`;
  const version = name === "versioned-register" ? unexplainedFirstVersion(history) : undefined;
  if (version !== undefined)
    return [
      `Model ${name} assumed that versions count from 0, but no earlier change explains the first version, ${version}. If the register was changed before the test, subtract its initial version from all versions.`,
    ];
  if (history.columns.length > HINTS.operations) return isEmpty ? [assumption] : [];
  const holds = (source: ModelSource): boolean =>
    checkAll(checkersOf(source), history, new Budget(HINTS.steps))[0]?.validity === "valid";
  const found: string[] = [];
  if (converging !== undefined && holds(sourceOf(model, {}, converging)))
    found.push(`If reads may lag behind, it is valid: --model ${converging}`);
  if (name === "bank" && holds(sourceOf(model, {}, "overdraft-bank")))
    found.push("If balances may be negative, it is valid: --model overdraft-bank");
  if (!isEmpty) return found;
  if (!model.origin.untimed && mayRewriteInitialValue(name, history))
    found.push(
      `Model ${name} assumed that no register began with a value that is also written to it. If one did, use --model multi-register.`,
    );
  return readsUnwritten(history) ? [...found, assumption] : found;
}

/** Whether some result holds a number or a text that no operation has had as an argument, or the first has a late revision. */
function readsUnwritten({ client }: History): boolean {
  // An empty etcd has the revision 1, and its first write the revision 2.
  if (Object(client.find(({ type }) => type === "ok")?.output).revision > 2) return true;
  const partsOf = (value: unknown): unknown[] => [value].flat(3);
  const given = new Set(client.flatMap(({ input }) => partsOf(input)));
  return client.some(({ output }) =>
    partsOf(output).some((part) => ["number", "string"].includes(typeof part) && !given.has(part)),
  );
}

/** Throws UsageError. */
export function limitsOf(flags: CheckFlags): CheckLimits {
  return { ...budgetIn(flags), jobs: jobsOf(flags) };
}
