/**
 * The checkers of recorded locks. Each named lock is an object of its own. Where the values allow two readings with
 * different verdicts, or where a part of them is not understood, the verdict says so.
 */
import { Budget, type Checker, type Validity, type Verdict } from "../../core/checker.ts";
import { NONE, TYPES } from "../../core/history/columns.ts";
import type { History, Operation } from "../../core/history/history.ts";
import type { Json } from "../../core/history/op.ts";
import { type Called, linearizable } from "../linearizable/checker.ts";
import type { Model } from "../linearizable/model.ts";
import {
  type FencedState,
  fencedMutex,
  type MutexCall,
  mutex,
  ownedMutex,
  reentrantMutex,
} from "../models/mutex.ts";
import type { Conventions } from "./catalogue.ts";
import { withColumns } from "./dialects.ts";
import { withLargeIntegers } from "./large-integers.ts";
import { type Reading, readingsOf } from "./lock-statuses.ts";
import { type LockCall, type LockValues, lockValuesOf } from "./lock-values.ts";

/** Integers without a label count as tokens if they rise at least this many times for each time that they do not. */
const RISES_PER_FALL = 5;

const TOKEN_WENT_BACK = "fencing token went back";

/** A store's first token may be any integer, such as 0. */
const fenced: Model<FencedState, MutexCall, Json> = {
  ...fencedMutex,
  init: { owner: null, fence: Number.NEGATIVE_INFINITY },
};

/** A lock with tokens that anybody can release. It is checked only after `mutex` has held, so the tokens are to blame. */
const tokens: Model<FencedState, MutexCall, Json> = {
  ...fenced,
  step: (state, { f }, output) => fenced.step(state, { f, value: true }, output),
  show: ({ owner, fence }) =>
    `${owner === null ? "free" : "held"}${Number.isFinite(fence) ? ` (last token ≥ ${fence})` : ""}`,
  anomaly: () => TOKEN_WENT_BACK,
};

/** An acquire that succeeded without a token has a token that nobody knows. */
function withUnknownTokens(call: Called<MutexCall, Json>): Called<MutexCall, Json> {
  return call.input.f === "acquire" && call.output === null ? { ...call, output: undefined } : call;
}

function anonymousCall({ f, output }: Operation): Called<MutexCall, Json> {
  return { input: { f, value: null } as MutexCall, output };
}

/** The owner is the process. */
function ownerCall({ f, output, process }: Operation): Called<MutexCall, Json> {
  return { input: { f, value: process } as MutexCall, output };
}

const tokenChecker = linearizable(tokens, (operation: Operation) =>
  withUnknownTokens(anonymousCall(operation)),
);

/** The checker of `mutex`. Unless the user has named the model, it also checks the tokens, and tries the other kinds of lock. */
export function mutexChecker(conventions: Conventions): Checker {
  const checker = lockChecker(
    linearizable(mutex, anonymousCall),
    conventions.isNamed ? "unread" : "inferred",
    conventions,
  );
  if (conventions.isNamed) return checker;
  return {
    ...checker,
    check: (history, budget) => byKindOfLock(checker.check(history, budget), history, conventions, budget),
  };
}

export function ownedChecker<State>(
  model: Model<State, MutexCall, Json>,
): (conventions: Conventions) => Checker {
  return (conventions) => lockChecker(linearizable(model, ownerCall), "unread", conventions);
}

export function fencedChecker(conventions: Conventions): Checker {
  const checker = linearizable(fenced, (operation: Operation) => withUnknownTokens(ownerCall(operation)));
  return lockChecker(checker, "required", conventions);
}

const MODELS = {
  mutex: mutexChecker,
  "owned-mutex": ownedChecker(ownedMutex),
  "reentrant-mutex": ownedChecker(reentrantMutex()),
  "fenced-mutex": fencedChecker,
};

/** Flags that the user can add to the command. */
interface Flags {
  readonly model?: keyof typeof MODELS;
  readonly keys?: "none";
}

/** The guessed model checks tokens if there are any, so each of these may be the model that agrees with it. */
const EITHER: readonly Flags[] = [{ model: "mutex" }, { model: "fenced-mutex" }];

/** Returns the first of the `choices` that gives this validity, as in " (--model mutex)". It is empty if none does. */
type Adviser = (validity: Validity, ...choices: Flags[]) => string;

/** The conventions of the checks that only try a piece of advice, and so give none themselves. */
const trials = new WeakSet<Conventions>();

/** Advice is tried before it is given, since a flag may change more than the one guess that it is meant to settle. */
function adviserOf(
  history: History,
  conventions: Conventions,
  budget: Budget,
  current: (conventions: Conventions) => Checker,
): Adviser {
  const validityWith = ({ model, keys }: Flags): Validity => {
    const tried = { ...conventions, ...(model && { isNamed: true }), ...(keys && { isOneObject: true }) };
    trials.add(tried);
    return (model ? MODELS[model] : current)(tried).check(history, new Budget(budget.total)).validity;
  };
  return (validity, ...choices) => {
    const flags = trials.has(conventions)
      ? undefined
      : choices.find((each) => validityWith(each) === validity);
    const words = Object.entries(flags ?? {}).map(([flag, value]) => `--${flag} ${value}`);
    return flags ? ` (${words.join(" ")})` : "";
  };
}

/** Nothing in a history says whether its lock is reentrant, or who may release it. */
function byKindOfLock(verdict: Verdict, history: History, conventions: Conventions, budget: Budget): Verdict {
  if (verdict.validity === "unknown" || verdict.anomalies.some(({ name }) => name === TOKEN_WENT_BACK))
    return verdict;
  const advise = adviserOf(history, conventions, budget, mutexChecker);
  const validityAs = <State>(model: Model<State, MutexCall, Json>): Validity =>
    ownedChecker(model)({ ...conventions, isNamed: true }).check(history, new Budget(budget.total)).validity;
  const depends = (question: string, other: Validity, model: keyof typeof MODELS): Verdict =>
    unknown(
      verdict,
      `the verdict depends on the kind of lock. If ${question}, the history is ${other}${advise(other, { model })}, and otherwise it is ${verdict.validity}${advise(verdict.validity, { model: "mutex" })}`,
    );
  const { depth, hasForeignRelease } = nestingIn(history);
  if (verdict.validity === "invalid") {
    if (validityAs(ownedMutex) === "valid")
      return depends("only its holder may release the lock", "valid", "owned-mutex");
    return depth > 1 && validityAs(reentrantMutex(depth)) === "valid"
      ? depends("its holder may acquire the lock again", "valid", "reentrant-mutex")
      : verdict;
  }
  // Anybody may release a plain mutex, such as a process that follows a crashed process of the same client.
  if (!hasForeignRelease) return verdict;
  const omission = {
    what: "who releases the lock",
    why: "a process released the lock without acquiring it",
    remedy: "If only its holder may release the lock, use --model owned-mutex.",
  };
  return { ...verdict, notCompared: [...(verdict.notCompared ?? []), omission] };
}

/** The most acquires that one process may have had outstanding, and whether a process released without any. */
function nestingIn({ client }: History): { depth: number; hasForeignRelease: boolean } {
  const holds = new Map<number, number>();
  let [depth, hasForeignRelease] = [0, false];
  for (const { f, type, process, output } of client) {
    if (type === "fail" || output === false) continue;
    const count = (holds.get(process) ?? 0) + (f === "acquire" ? 1 : -1);
    hasForeignRelease ||= count < 0 && type === "ok";
    holds.set(process, Math.max(0, count));
    depth = Math.max(depth, count);
  }
  return { depth, hasForeignRelease };
}

/** What a model does with the integers that `acquire` returns. */
type TokenUse = "unread" | "inferred" | "required";

function lockChecker(checker: Checker, use: TokenUse, conventions: Conventions): Checker {
  const { isNamed, isOneObject } = conventions;
  const adviser = (history: History, budget: Budget): Adviser =>
    adviserOf(
      history,
      conventions,
      budget,
      use === "inferred" ? mutexChecker : (other) => lockChecker(checker, use, other),
    );
  const check = (history: History, values: LockValues, budget: Budget): Verdict => {
    const plain = rewritten(history, values.calls);
    const verdict = checker.check(plain, budget);
    if (verdict.validity !== "valid") return verdict;
    const hasTokens = values.calls.some(({ token }) => token !== undefined);
    if (!hasTokens)
      return use === "required"
        ? unknown(
            verdict,
            "no acquire returned an integer as its token; without tokens, use --model owned-mutex",
          )
        : verdict;
    if (use === "inferred")
      return byTokens(tokenChecker.check(plain, budget), values, adviser(history, budget));
    const omission = { what: "the integers that acquire returns", why: "the model has no fencing tokens" };
    return use === "required" ? verdict : { ...verdict, notCompared: [omission] };
  };
  const decide = (history: History, values: LockValues, budget: Budget): Verdict => {
    if (values.names < 2) return check(history, values, budget);
    if (isOneObject) return check(history, asOneLock(history, values), budget);
    const apart = check(history, values, budget);
    if (values.lacksNames)
      return unknown(
        apart,
        "some operations name their lock and others do not; name it in each, or take all as operations on one lock (--keys none)",
      );
    if (!values.mayNameHolders) return noting(apart, `the values name ${values.names} locks`);
    const together = check(history, asOneLock(history, values), budget);
    if (together.validity === apart.validity)
      return noting(
        apart,
        "the verdict is the same whether the values name locks or the holders of one lock",
      );
    if (together.validity === "unknown") return together;
    return unknown(
      apart,
      `no two clients use the same value, so the values may name ${values.names} locks that nobody competes for, and then the history is ${apart.validity}. If they name the holders of one lock, it is ${together.validity}${adviser(history, budget)(together.validity, { keys: "none" }, ...(isNamed ? [] : EITHER.map((flags): Flags => ({ ...flags, keys: "none" }))))}`,
    );
  };
  const readings = (history: History, values: LockValues): Reading[] =>
    use === "required" ? [{ values, refusal: undefined, oddities: 0 }] : readingsOf(history.client, values);
  return withLargeIntegers({
    name: checker.name,
    check(history, budget) {
      if (hasNoValues(history) && use !== "required") return checker.check(history, budget);
      const values = lockValuesOf(history);
      const plain = decide(history, values, budget);
      const verdict =
        plain.validity === "valid"
          ? plain
          : byReadings(readings(history, values), (reading) =>
              reading.refusal === undefined ? plain : decide(history, reading.values, budget),
            );
      return withUnread(verdict, values, isNamed === true, adviser(history, budget));
    },
    linearizations(history) {
      const [{ values }] = readings(history, lockValuesOf(history)) as [Reading];
      const { calls } = isOneObject ? asOneLock(history, values) : values;
      return checker.linearizations?.(rewritten(history, calls)) ?? [];
    },
  });
}

/** The verdict of the first reading. A conviction needs every reading to fail, and a pass needs the first to fit best. */
function byReadings(readings: readonly Reading[], verdictOf: (reading: Reading) => Verdict): Verdict {
  const [best, second] = readings as [Reading, Reading?];
  const verdict = verdictOf(best);
  if (second === undefined) return verdict;
  const isAhead = best.oddities < second.oddities && !best.values.calls.some(({ isIdle }) => isIdle);
  const isConvicted = verdict.validity === "invalid";
  const doubtful = isConvicted
    ? readings.slice(1).find((reading) => verdictOf(reading).validity !== "invalid")
    : verdict.validity === "valid" && !isAhead
      ? best
      : undefined;
  if (doubtful === undefined)
    return best.refusal === undefined
      ? verdict
      : noting(
          verdict,
          `${best.refusal} from acquire is read as a refusal, which fits what the clients did next`,
        );
  return unknown(
    verdict,
    `Faultline cannot tell whether ${doubtful.refusal ?? best.refusal} from acquire is a refusal or a grant, and the verdict depends on that. Record a refusal as false, or say that the integers are fencing tokens (--model fenced-mutex)`,
  );
}

function hasNoValues({ columns: { values, input, output }, rows }: History): boolean {
  const nothing = values.encode(null);
  return rows.every((row) => input[row] === nothing && output[row] === nothing);
}

/** The values without their names. Integers that no two acquires share may then be tokens. */
function asOneLock({ client }: History, values: LockValues): LockValues {
  const isGranted = (i: number): boolean => client[i]?.f === "acquire" && client[i]?.type === "ok";
  const granted = values.calls.flatMap(({ name }, i) =>
    isGranted(i) ? [{ name, key: client[i]?.key }] : [],
  );
  const areTokens =
    granted.every(({ name = "" }) => /^\d{1,15}$/.test(name)) &&
    new Set(granted.map((each) => JSON.stringify(each))).size === granted.length;
  const calls = values.calls.map((call, i) => ({
    ...call,
    name: undefined,
    token: call.token ?? (areTokens && isGranted(i) ? Number(call.name) : undefined),
  }));
  return { ...values, calls };
}

/** The history with the names as keys, and with a token, false or null as each result. */
function rewritten(history: History, calls: readonly LockCall[]): History {
  const { columns, rows } = history;
  const keys = new Map<string, number>();
  const [key, output, type] = [columns.key.slice(), columns.output.slice(), columns.type.slice()];
  rows.forEach((row, i) => {
    const { name, token = null, isRefused, isIdle } = calls[i] as LockCall;
    if (isIdle) type[row] = TYPES.indexOf("fail");
    const lock = [columns.keys[key[row] as number], name].filter((part) => part !== undefined);
    const text = lock.join("/");
    if (lock.length > 0 && !keys.has(text)) keys.set(text, keys.size);
    key[row] = lock.length > 0 ? (keys.get(text) as number) : NONE;
    if (TYPES[type[row] as number] === "ok") output[row] = columns.values.encode(!isRefused && token);
  });
  return withColumns(history, { keys: [...keys.keys()], key, output, type });
}

/** Integers that do not grow prove a violation only if something shows that they are tokens. */
function byTokens(verdict: Verdict, { calls, areTokensLabelled }: LockValues, advise: Adviser): Verdict {
  if (verdict.validity === "valid") return noting(verdict, "the fencing tokens grow");
  const latest = new Map<string | undefined, number>();
  const falls: string[] = [];
  // Two different integers may as well mean yes and no.
  const distinct = new Set(calls.flatMap(({ token }) => token ?? []));
  let rises = 0;
  for (const { name, token } of calls) {
    if (token === undefined) continue;
    const before = latest.get(name);
    if (before !== undefined && token > before) rises++;
    else if (before !== undefined) falls.push(` (${token} after ${before})`);
    latest.set(name, token);
  }
  if (
    verdict.validity === "unknown" ||
    areTokensLabelled ||
    (rises >= RISES_PER_FALL * Math.max(1, falls.length) && distinct.size > 2)
  )
    return verdict;
  return unknown(
    verdict,
    `the lock has one holder at a time, but the integers that acquire returns do not grow${falls[0] ?? ""}. If they are fencing tokens, the history is invalid${advise("invalid", { model: "fenced-mutex" })}, and otherwise it is valid${advise("valid", { model: "mutex" })}`,
  );
}

/** A user who names the model accepts what it does not read, so the scope only lists those parts. */
function withUnread(verdict: Verdict, { unread }: LockValues, isNamed: boolean, advise: Adviser): Verdict {
  if (unread.length === 0) return verdict;
  const why = "the model reads only the names of locks and their tokens";
  const notCompared = [...(verdict.notCompared ?? []), ...unread.map(({ what }) => ({ what, why }))];
  const stands = verdict.validity === "invalid" && unread.every(({ isHarmless }) => isHarmless);
  if (isNamed || stands || verdict.validity === "unknown") return { ...verdict, notCompared };
  return unknown(
    { ...verdict, notCompared },
    `Faultline cannot read ${unread.map(({ what }) => what).join(", ")}. Without that, the history is ${verdict.validity}${advise(verdict.validity, ...EITHER)}. To check all of the values, give a model of your own (--model ./FILE)`,
  );
}

function noting(verdict: Verdict, note: string): Verdict {
  return verdict.validity === "unknown" ? verdict : { ...verdict, reason: `${verdict.reason}; ${note}` };
}

function unknown(verdict: Verdict, reason: string): Verdict {
  return { ...verdict, validity: "unknown", reason, anomalies: [] };
}
