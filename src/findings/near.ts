/** The search near a reproducer: the cases of its operations, or random trials with only what the finding needs. */
import { Case } from "../../core/case.ts";
import type { Plan, PlanInput } from "../../core/plan.ts";
import type { Engine } from "../campaign/engine.ts";
import { openExecutor } from "../campaign/executor/open.ts";
import { type CaseEntry, Explorer } from "../campaign/explore/explorer.ts";
import { explorerOf, type FinishedCase } from "../campaign/explore/source.ts";
import type { Session } from "../campaign/session.ts";
import type { Project } from "../project/config.ts";
import { testOf } from "../run/assemble.ts";
import { resolveAll } from "../run/resolve.ts";
import type { Pattern } from "./pattern.ts";
import { kindOf } from "./violation.ts";

/** The load of a trial that is made from a script. */
const LOAD = { duration: 15, faultInterval: 2, rate: 20 };

/** A script's faults and settings under a random load. Another bug with the same signature needs what it lacks. */
export function trialNear(shrunk: Plan, { functions }: Pattern, project: Project): PlanInput {
  const { script: _, scriptSteps: __, future: ___, branches: ____, ...plan } = shrunk;
  const operations = functions.length > 0 ? testOf(resolveAll(shrunk, project)).workload.operations?.() : [];
  const others = (operations ?? []).filter(({ f }) => !functions.includes(f)).map(({ f }) => [f, 0]);
  // The length and the rate of a plan say nothing of its steps.
  const seconds = shrunk.scriptSteps ? LOAD.duration / 2 : plan.duration;
  return {
    ...plan,
    workloadOptions: { ...plan.workloadOptions, ...Object.fromEntries(others) },
    duration: plan.faults.length === 0 ? seconds : Math.max(LOAD.duration, 2 * seconds),
    ...(shrunk.scriptSteps && { rate: Math.min(plan.rate || Infinity, LOAD.rate) }),
    faultInterval: Math.min(LOAD.faultInterval, plan.faultInterval),
  };
}

export interface Explored {
  readonly cases: number;
  /** The first case that `shows` accepted. */
  readonly failing?: FinishedCase | undefined;
  /** Why the cases do not rule the bug out, if so. */
  readonly doubt?: string | undefined;
}

/** Runs the cases that `explore` has for the operations or the faults of a plan. Rejects with UsageError. */
export async function exploreNear(
  { workload, exploredCase, faults }: Plan,
  given: PlanInput,
  session: Session,
  { shows, limit }: { shows(finished: FinishedCase): boolean; limit(cases: number): string | undefined },
): Promise<Explored> {
  const input = { ...given, workload, ...(exploredCase === undefined && { faults }) };
  const source = explorerOf(input, session.project);
  const operations = exploredCase && Case.parse(exploredCase).during.map(({ f }) => f);
  const alone = { ...session, sources: undefined, queue: undefined };
  const executor = await openExecutor(alone, { plans: [input] }, "");
  const engine: Engine<CaseEntry> = {
    executor,
    spent: () => ({ seconds: 0, cpuSeconds: executor.cpuSeconds() }),
    remaining: () => Infinity,
    record: (entry) => void source.absorb(entry),
  };
  const known = (): string[] =>
    source.finished.flatMap(({ result }) => ("violations" in result ? result.violations.map(kindOf) : []));
  try {
    for (;;) {
      if (source instanceof Explorer)
        for (const [number, { event, f }] of source.open)
          if (event !== undefined && !operations?.includes(f)) source.open.delete(number);
      const cases = source.finished.length;
      const [failing, doubt] = [source.finished.find(shows), limit(cases)];
      if (failing !== undefined || doubt !== undefined) return { cases, failing, doubt };
      // A store has a verdict before its drawn scripts.
      const isDone = exploredCase === undefined && cases > 0 && source.doubt() === undefined;
      const running = isDone ? undefined : source.next(engine, known());
      if (running === undefined) return { cases, doubt: source.doubt() };
      await running;
    }
  } finally {
    await executor.close();
  }
}
