/** Replays a run up to a moment, and runs a command there. */
import { lacksSupervisor } from "../../cluster/simulator/linux/supervisor/sandbox.ts";
import type { Outcome } from "../../cluster/simulator/programs/visit/command.ts";
import { type Visit, Visited, visitedPlace } from "../../cluster/simulator/programs/visit/visit.ts";
import type { Op } from "../../core/history/op.ts";
import { UsageError } from "../../core/usage-error.ts";
import { at } from "../../reports/html/format.ts";
import type { Project } from "../project/config.ts";
import { freshTest } from "./assemble.ts";
import { runMasked } from "./masked-run.ts";
import type { Replayable } from "./replay.ts";
import { resolveAll } from "./resolve.ts";

/** Rejects with UsageError, also if the replay is not the stored run. */
export async function visit(
  run: Replayable,
  project: Project,
  asked: Omit<Visit, "arrived">,
): Promise<Outcome> {
  const lack = lacksSupervisor();
  if (lack !== undefined)
    throw new UsageError(`--exec cannot run programs here: ${lack.replace(/, or use --place \w+$/, "")}`);
  const diverged = (where: string): UsageError =>
    new UsageError(
      `the replay differs from the stored run${where}, so the command was not run; restore the code and the build that made the run (faultline repro RUN shows the difference)`,
    );
  const stored = await run.journal();
  if (stored === "differs") throw diverged("");
  let count = 0;
  const timeOf = (line: string | undefined): number => (line ? (JSON.parse(line) as Op).time : Infinity);
  const record = (event: Op): void => {
    const line = stored?.lines[count++];
    if (stored === undefined || line === JSON.stringify(event)) return;
    if (line === undefined && !stored.isWhole)
      throw new UsageError(`the stored run was interrupted before ${at(event.time)}; give an earlier time`);
    throw diverged(` at ${at(Math.min(event.time, timeOf(line)))}`);
  };
  const arrived = (): void => {
    const due = timeOf(stored?.lines[count]);
    if (due <= asked.time) throw diverged(` at ${at(due)}`);
  };
  const test = await freshTest(resolveAll(run.plan, project));
  const place = visitedPlace(test.place, { ...asked, arrived });
  try {
    await runMasked({ ...test, place }, { record, messages: false, replayed: stored });
  } catch (error) {
    if (error instanceof Visited) return error.outcome;
    throw error;
  }
  throw new UsageError("the run failed while it booted, so there is no moment to stop at; see its report");
}
