/** Shrinks a script by roles. It stays one, since roles and conditions hold with other seeds and on other backends. */
import type { Plan } from "../plan.ts";
import { type Step, wordsOf } from "../script/steps.ts";
import { ddmin } from "./ddmin.ts";
import { hasSymptom } from "./failure.ts";
import type { Shrinking } from "./shrinking.ts";

/** Removes the faults that the failure does not need, and then calls. It keeps the waits, which make the rest reliable. */
export async function thinSteps(shrinking: Shrinking): Promise<void> {
  shrinking.needsSymptom = hasSymptom(shrinking.best.run.result);
  const isFault = ({ fault }: Step): boolean => fault !== undefined;
  const present = (): readonly Step[] => shrinking.plan.scriptSteps ?? [];
  const accept = (steps: readonly Step[]): Promise<boolean> =>
    shrinking.accept(withSteps(shrinking.plan, steps));
  for (let last = present().findLastIndex(isFault); last >= 0; last = present().findLastIndex(isFault))
    if (!(await accept(present().slice(0, last)))) break;
  for (const isCandidate of [isFault, ({ f }: Step) => f !== undefined]) {
    const all = present();
    await ddmin(all.filter(isCandidate), (kept) =>
      accept(all.filter((step) => !isCandidate(step) || kept.includes(step))),
    );
  }
  for (const [i, { times, ...once }] of present().entries()) if (times) await accept(present().with(i, once));
  while (present().length > 0 && (await accept(present().slice(0, -1))));
  shrinking.isCutShort = shrinking.isOver;
}

/** The plan with those of `steps` that refer to nothing that is gone, and only the faults that they use. */
export function withSteps(plan: Plan, steps: readonly Step[]): Plan {
  const declared = new Set(plan.scriptSteps?.flatMap(({ as }) => as ?? []));
  const known = new Set(["all"]);
  const kept: Step[] = [];
  for (const step of steps) {
    const { on = "", target = "", heal, fault, as, until } = step;
    const lacksName = [...wordsOf(on), ...wordsOf(target)].some(
      (word) => declared.has(word) && !known.has(word),
    );
    const isIdle = heal !== undefined && !(known.has(heal) && kept.some((each) => each.fault));
    const isRepeated = until !== undefined && as === undefined && kept.at(-1)?.until === until;
    if (lacksName || isIdle || isRepeated) continue;
    kept.push(step);
    for (const name of [fault, as]) if (name !== undefined) known.add(name);
  }
  return { ...plan, scriptSteps: kept, faults: plan.faults.filter((fault) => known.has(fault)) };
}

export function sizeOfSteps(steps: readonly Step[]): {
  readonly faults: number;
  readonly operations: number;
} {
  return {
    faults: steps.filter(({ fault }) => fault !== undefined).length,
    operations: steps.reduce((sum, { f, times = 1 }) => sum + (f === undefined ? 0 : times), 0),
  };
}
