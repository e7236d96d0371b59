/** The cases near a reproducer: those of its operations or its faults. */
import { Case } from "../../../core/case.ts";
import type { Plan, PlanInput } from "../../../core/plan.ts";
import { kindOf } from "../../findings/violation.ts";
import type { Session } from "../../run/session.ts";
import type { Engine } from "../engine.ts";
import { openExecutor } from "../executor/open.ts";
import { type CaseEntry, Explorer } from "../explore/explorer.ts";
import { explorerOf, type FinishedCase } from "../explore/source.ts";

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
