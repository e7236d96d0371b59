/** What a history is checked against: its run's checkers, a workload's, or a model. */

import { type Conventions, type Specification, specifications } from "../../checkers/catalogue/catalogue.ts";
import { renamed, translated } from "../../checkers/catalogue/dialects.ts";
import { nilReads } from "../../checkers/catalogue/observations.ts";
import { guess, mismatch, mismatchOfCalls } from "../../checkers/catalogue/recognition.ts";
import { shapeOf } from "../../checkers/catalogue/shape.ts";
import { callsOf, holdCalls, workloadCalls } from "../../checkers/catalogue/workload-calls.ts";
import { consistencyModels, consistencyName } from "../../checkers/transactions/bounded-models.ts";
import type { Checker } from "../../core/checker.ts";
import { TYPES } from "../../core/history/columns.ts";
import { parseJsonValue } from "../../core/history/formats/json.ts";
import type { Origin } from "../../core/history/formats/origin.ts";
import type { FormatError } from "../../core/history/formats/text-source.ts";
import { groupBy } from "../../core/history/group.ts";
import type { History } from "../../core/history/history.ts";
import { IDLE, type Json } from "../../core/history/op.ts";
import type { Plan } from "../../core/plan.ts";
import type { FinishedRun } from "../../core/result/finished-run.ts";
import { UsageError } from "../../core/usage-error.ts";
import { parsePlan } from "../../systems/plan.ts";
import { clientOf, isDeterministic, lookUp, workloadOf } from "../registry.ts";
import { allowancesOf, checkersOfPlan } from "../run/assemble.ts";
import type { HistoryFile } from "../store/history-file.ts";
import { checkable } from "../store/history-file.ts";
import type { RunDirectory } from "../store/run-directory.ts";
import type { HistoryInput } from "./input.ts";
import { isModelFile, loadModel } from "./model-file.ts";
import { type CheckRequest, warnOfUnused } from "./request.ts";
import { type CheckerSource, checkersOf } from "./source.ts";

export interface Case {
  readonly name: string;
  readonly history: History;
  readonly source: CheckerSource;
  readonly checkers: readonly Checker[];
  readonly budget: number;
  /** What was read, what checks it, and what was left out, in lines. */
  readonly about: readonly string[];
  /** The run, if Faultline recorded it and it is checked by its own checkers. */
  readonly run?: FinishedRun;
  /** The workload that the user claims the file to be of. */
  readonly claimed?: string;
  readonly model?: ModelCase;
  /** What the file says beside its operations. */
  readonly origin?: Origin;
}

export interface ModelCase {
  readonly specification: Specification;
  readonly conventions: Conventions;
  readonly origin: Origin;
  readonly nilReads: number;
  /** Whether the model starts empty only because neither `--init` nor the record of the test says how it starts. */
  readonly isInitAssumed: boolean;
}

const TORN = "The file ends in the middle of a line: its writer died. Everything before it is checked.";

/**
 * Adds the model of the file that `--model` may name. Rejects with UsageError for flags that are wrong whatever the
 * history is.
 */
export async function prepared<Flags extends CheckRequest>(flags: Flags): Promise<Flags> {
  const { workload, model, consistency, init } = flags;
  if (workload !== undefined && model !== undefined)
    throw new UsageError("--model: the workload has its own checkers; give --model or --workload, not both");
  if (workload !== undefined) lookUp("workload", workload, flags.project.workloads);
  if (consistency !== undefined) consistencyOf(consistency);
  initOf(init);
  if (model === undefined) return flags;
  if (!isModelFile(model)) {
    lookUp("model", model, specifications);
    return flags;
  }
  if (init !== undefined)
    throw new UsageError(`--init: ${model} gives the initial state in its field init; leave the flag out`);
  warnOfUnused(flags, ["jobs"], "a model from a file is checked on one thread");
  return { ...flags, modelFile: await loadModel(model) };
}

/** Normalizes a list of model names that are separated by commas. Throws UsageError. */
function consistencyOf(text: string): string {
  const names = text.split(",").map((name) => consistencyName(name.trim()));
  return names.map((name) => lookUp("consistency model", name, consistencyModels).name).join(",");
}

/** Throws UsageError. */
export function caseOf(input: HistoryInput, flags: CheckRequest): Case {
  const { run } = input;
  if (run !== undefined && (flags.workload ?? flags.model) === undefined) return ownCase(input, run, flags);
  const file = checkable(input.read(), input.name);
  return { ...caseOfFile(input, file, flags), origin: file.origin };
}

function caseOfFile(input: HistoryInput, file: HistoryFile, flags: CheckRequest): Case {
  const { run, name } = input;
  const named = flags.workload !== undefined || flags.model !== undefined;
  const { workload, system } = flags;
  const mayBeLock = workload === "lock" || (!named && file.origin.plan === undefined);
  if (mayBeLock && hasHolds(file.history))
    return workloadCase(input, file, parsePlan({ workload: "lock", client: "lock", faults: [] }), flags);
  if (workload !== undefined) {
    const [only, another] = flags.project.workloads.filter(({ name }) => name === workload);
    const client =
      run?.plan().client ??
      clientOf(
        only !== undefined && another === undefined
          ? only
          : workloadOf({ workload, system: system ?? parsePlan({}).system }, flags.project),
      );
    return workloadCase(input, file, parsePlan({ workload, client, faults: [] }), flags);
  }
  if (flags.model === undefined && file.origin.plan !== undefined && flags.init === undefined)
    return workloadCase(input, file, parsePlan({ ...file.origin.plan, faults: [] }, name), flags);
  if (flags.modelFile !== undefined)
    return modelCase(
      input,
      file,
      { specification: flags.modelFile(file.history.columns.functions), why: "" },
      flags,
    );
  // Models name their functions in lower case.
  const history = renamed(file.history, (f) => f.toLowerCase());
  const chosen = modelFor(history, file.origin, flags);
  if (chosen !== undefined) return modelCase(input, { ...file, history }, chosen, flags);
  const [fitting] =
    [...workloadCalls].find(([, calls]) => mismatchOfCalls("", calls, history) === undefined) ?? [];
  if (fitting !== undefined)
    return workloadCase(
      input,
      file,
      parsePlan({ workload: fitting, faults: [] }),
      flags,
      guessedFrom(history),
    );
  const { functions } = history.columns;
  const near = specifications.find(({ calls }) => functions.every((f) => Object.hasOwn(calls, f)));
  const why = (near && mismatch(near, history)) ?? `no model has the functions ${listed(functions)}`;
  throw new UsageError(
    `${name}: ${why}; say what to check it against: --model or --workload (see: faultline list models), or leave functions out with --ignore`,
  );
}

/** Whether the lock workload of a small client recorded it. No model of a mutex knows that its leases expire. */
function hasHolds(history: History): boolean {
  return (
    mismatchOfCalls("", holdCalls, history) === undefined &&
    history.byFunction("acquire").some(({ type }) => type === "ok")
  );
}

function ownCase({ name, notes }: HistoryInput, directory: RunDirectory, flags: CheckRequest): Case {
  warnOfModelFlags(flags);
  // Only the trace of a real cluster bears on verdicts: it shows when the machine was starved.
  const run = directory.read({ messages: [], ...(isDeterministic(directory.plan()) && { trace: [] }) });
  const { plan, history, torn, result } = checkable(run, name);
  requireWorkloadOptions(plan, name, flags);
  const { workload, others } = checkersOfPlan(plan, flags.project);
  return {
    name,
    history,
    source: { plan },
    checkers: [...workload, ...(plan.faults.length > 0 || result !== undefined ? others : [])],
    budget: plan.budget,
    about: [
      ...notes,
      ...(torn ? [TORN] : []),
      ...(result?.cutShort ? ["This run was cut short, so it cannot count as a pass."] : []),
      ...(result?.outOfMemory ? [`In this run ${result.outOfMemory.reason}`] : []),
    ],
    run,
  };
}

/** A project's workload is code too, and checking a stored history gives it the stored options. Throws UsageError. */
function requireWorkloadOptions(
  { system, workload, workloadOptions }: Plan,
  source: string,
  { gate }: CheckRequest,
): void {
  gate.require([{ system, workload, workloadOptions }], source);
}

function warnOfModelFlags(flags: CheckRequest): void {
  if (flags.init !== undefined) throw new UsageError("--init: say of which model, with --model");
  warnOfUnused(flags, ["nil"], "a workload's checkers are fixed; name a --model instead");
}

function workloadCase(
  input: HistoryInput,
  file: HistoryFile,
  plan: Plan,
  flags: CheckRequest,
  why = "",
): Case {
  const { history } = file;
  const { workload } = plan;
  const isOwn = input.run?.plan().workload === workload || file.origin.plan?.["workload"] === workload;
  const calls = isOwn ? undefined : callsOf(workload, clientOf(plan));
  const wrong = calls && mismatchOfCalls(`workload ${workload}`, calls, history);
  if (wrong !== undefined) {
    const specification = guess(history);
    if (workload === "register" && specification?.name.endsWith("register") && "read" in specification.calls)
      return modelCase(input, file, { specification, why: ", as its values have no revisions" }, flags);
    const remedy =
      specification === undefined ? "see: faultline list models" : `try --model ${specification.name}`;
    throw new UsageError(`${input.name}: ${wrong}; ${remedy}`);
  }
  warnOfModelFlags(flags);
  requireWorkloadOptions(plan, input.name, flags);
  const allowances = input.run ? allowancesOf(input.run.plan(), flags.project) : file.origin.allowances;
  const source = { plan, allowances: allowances ?? { mayRepeat: true } };
  return {
    name: input.name,
    history,
    source,
    checkers: checkersOf(source, flags.project),
    budget: plan.budget,
    about: about(input, file, `workload ${workload}${why}`),
    ...(!isOwn && { claimed: workload }),
  };
}

interface Choice {
  readonly specification: Specification;
  readonly why: string;
}

function modelFor(history: History, origin: Origin, flags: CheckRequest): Choice | undefined {
  if (flags.model !== undefined)
    return { specification: lookUp("model", flags.model, specifications), why: "" };
  const recorded = specifications.find(({ name }) => name === origin.model);
  if (recorded !== undefined) return { specification: recorded, why: ", as the test was run for it" };
  const guessed = guess(history);
  const converging = specifications.find(({ name }) => origin.converges && name === guessed?.converging);
  if (converging !== undefined) return { specification: converging, why: ", as it has final reads" };
  return guessed && { specification: guessed, why: guessedFrom(history) };
}

function guessedFrom({ columns }: History): string {
  return `, as its functions are ${listed(columns.functions)}`;
}

function modelCase(
  input: HistoryInput,
  file: HistoryFile,
  { specification, why }: Choice,
  flags: CheckRequest,
): Case {
  const { origin } = file;
  const history = translated(specification, file.history);
  const others = file.history.columns.functions.filter((f) => !history.columns.functions.includes(f));
  const { name, heeds = [] } = specification;
  const wrong = mismatch(specification, history);
  if (wrong !== undefined) {
    const isStrange = history.columns.functions.some((f) => !Object.hasOwn(specification.calls, f));
    throw new UsageError(`${input.name}: ${wrong}${isStrange ? "; leave functions out with --ignore" : ""}`);
  }
  const init = initOf(flags.init);
  if (init !== null && specification.init === undefined)
    throw new UsageError(`--init: model ${name} has no initial value; leave it out`);
  if (init !== null && !shapeOf(specification.init ?? "any")(init))
    throw new UsageError(`--init: model ${name} begins with ${specification.init}, not ${flags.init}`);
  if (!heeds.includes("nilIsUnknown")) warnOfUnused(flags, ["nil"], `in model ${name}, nil has one meaning`);
  const consistency = consistencyOf(flags.consistency ?? origin.consistency ?? "strict-serializable");
  const conventions = {
    nilIsUnknown: origin.nil === "unknown",
    init,
    consistency,
    isNamed: flags.model !== undefined,
    isOneObject: flags.keys === "none",
  };
  const source = flags.modelFile
    ? { checker: specification.checker(conventions) }
    : { model: name, conventions };
  const nils = origin.nil === "empty" ? 0 : nilReads(specification, history);
  const isRecorded = flags.consistency === undefined && origin.consistency !== undefined;
  return {
    name: input.name,
    history,
    source,
    checkers: checkersOf(source, flags.project),
    budget: parsePlan({}).budget,
    about: [
      ...about(input, file, `model ${name}${why}`),
      ...(others.length > 0 ? [`Functions that the model knows by other names: ${listed(others)}.`] : []),
      ...(isRecorded && heeds.includes("consistency") ? [`The test was run for ${consistency}.`] : []),
      ...(conventions.nilIsUnknown && nils > 0
        ? [`Reads of nil that are left out as unknown: ${nils}.`]
        : []),
    ],
    model: {
      specification,
      conventions,
      origin,
      nilReads: nils,
      isInitAssumed: (flags.init ?? input.run ?? origin.plan ?? origin.model) === undefined,
    },
  };
}

function about({ name, notes }: HistoryInput, file: HistoryFile, checkedBy: string): readonly string[] {
  const { history, format, torn, origin } = file;
  const { length, type } = history.columns;
  const [, failed, unknown] = TYPES.map((_, code) =>
    type.reduce((sum, each) => sum + Number(each === code), 0),
  );
  return [
    `${name}: ${format}, ${length} operations; ${length === 0 ? "no client did anything that a model could check" : checkedBy}`,
    ...notes,
    ...file.notes,
    ...(failed || unknown
      ? [`Without a result to check: ${failed} that failed, ${unknown} of unknown outcome.`]
      : []),
    ...nemesisLine(history),
    ...(origin.unordered ? ["Only completions are recorded, so all operations count as concurrent."] : []),
    ...(torn ? [TORN] : []),
  ];
}

/** Names every function of the nemesis, with how often it was invoked. */
function nemesisLine({ nemesis }: History): readonly string[] {
  const invoked = nemesis.filter(({ type, f }) => type === "invoke" && f !== IDLE);
  const counts = [...groupBy(invoked, ({ f }) => f)].map(([f, { length }]) =>
    length > 1 ? `${f} ×${length}` : f,
  );
  return counts.length === 0 ? [] : [`Operations of the nemesis: ${counts.join(", ")}.`];
}

function initOf(init: string | undefined): Json {
  if (init === undefined) return null;
  try {
    const value = parseJsonValue(init);
    if (value !== undefined) return value;
  } catch (error) {
    throw new UsageError(`--init: ${(error as FormatError).message}`);
  }
  throw new UsageError(`--init: ${init} is not JSON; write 0, null or '"text"'`);
}

function listed(functions: readonly string[]): string {
  return `${functions.slice(0, 12).join(", ") || "none"}${functions.length > 12 ? ", …" : ""}`;
}
