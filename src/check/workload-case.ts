import { guess, mismatchOfCalls } from "../../checkers/catalogue/recognition.ts";
import { callsOf } from "../../checkers/catalogue/workload-calls.ts";
import type { Plan } from "../../core/plan.ts";
import { UsageError } from "../../core/usage-error.ts";
import { parsePlan } from "../../systems/plan.ts";
import { clientOf, isDeterministic, workloadOf } from "../registry.ts";
import { allowancesOf, checkersOfPlan } from "../run/assemble.ts";
import type { HistoryFile } from "../store/history-file.ts";
import { checkable } from "../store/history-file.ts";
import type { RunDirectory } from "../store/run-directory.ts";
import { about, TORN } from "./about.ts";
import type { Case } from "./case.ts";
import type { HistoryInput } from "./input.ts";
import { modelCase } from "./model-case.ts";
import type { OpenProject } from "./request.ts";
import { type CheckRequest, warnOfUnused } from "./request.ts";

type Request = CheckRequest & OpenProject;

export function ownCase({ name, notes }: HistoryInput, directory: RunDirectory, flags: Request): Case {
  warnOfModelFlags(flags);
  // Only the trace of a real cluster bears on verdicts: it shows when the machine was starved.
  const run = directory.read({ messages: [], ...(isDeterministic(directory.plan()) && { trace: [] }) });
  const { plan, history, torn, result } = checkable(run, name);
  requireWorkloadOptions(plan, name, flags);
  const { workload, others } = checkersOfPlan(plan, flags.project);
  return {
    name,
    history,
    source: { plan, sources: flags.sources },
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

/** The settings of the workload that `--workload` names. */
function namedSettings({ run }: HistoryInput, { workload, system, project }: Request): object {
  const [only, another] = project.workloads.filter(({ name }) => name === workload);
  const client =
    run?.plan().client ??
    clientOf(
      only !== undefined && another === undefined
        ? only
        : workloadOf({ workload: String(workload), system: system ?? parsePlan({}).system }, project),
    );
  return { workload, client };
}

/** A project's workload is code too, and checking a stored history gives it the stored options. Throws UsageError. */
function requireWorkloadOptions(
  { system, workload, workloadOptions }: Plan,
  source: string,
  { gate }: Request,
): void {
  gate.require([{ system, workload, workloadOptions }], source);
}

function warnOfModelFlags(flags: Request): void {
  if (flags.init !== undefined) throw new UsageError("--init: say of which model, with --model");
  warnOfUnused(flags, ["nil"], "a workload's checkers are fixed; name a --model instead");
}

/** Without `settings`, the workload is that of `--workload`. Throws UsageError. */
export function workloadCase(
  input: HistoryInput,
  file: HistoryFile,
  settings: object | undefined,
  flags: Request,
  why: string,
): Case {
  const plan = parsePlan({ ...(settings ?? namedSettings(input, flags)), faults: [] }, input.name);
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
  const source = { plan, sources: flags.sources, allowances: allowances ?? { mayRepeat: true } };
  return {
    name: input.name,
    history,
    source,
    checkers: checkersOfPlan(plan, flags.project, source.allowances).workload,
    budget: plan.budget,
    about: about(input, file, `workload ${workload}${why}`),
    ...(!isOwn && { claimed: workload }),
  };
}
