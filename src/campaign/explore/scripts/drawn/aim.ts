/** Changes a script so that a fault meets a situation which it has reached. With the same seed, the run is the same until then. */
import type { Random } from "../../../../../core/runtime/random.ts";
import { isCondition, type Step } from "../../../../../core/script/steps.ts";
import { EVENT, type Situation } from "./situations.ts";
import { type Knowledge, Sketch } from "./sketch.ts";

/** An event can be awaited only in place of a step that does not cause it, and not if a fault does. */
export function canAim(steps: readonly Step[], { name, target, step }: Situation): boolean {
  const { wait, until } = steps[step] ?? {};
  // A step that waits for service sends requests, which may cause any event but those of an election.
  const isPassive =
    wait !== undefined || (until !== undefined && (!isCondition(until) || /^(become|vote)-/.test(target)));
  return step > 0 && (name !== EVENT || (isPassive && !/^(process|power)-/.test(target)));
}

export function aimedAt(
  steps: readonly Step[],
  situation: Situation,
  store: Knowledge,
  random: Random,
): Step[] {
  const { name, target, nodes, nth, step } = situation;
  const sketch = new Sketch(store, random);
  if (name === EVENT) {
    const [as, fault] = [`aim${steps.length}`, sketch.fault("partition", "hold", "pause")];
    sketch.add({ until: target, as });
    if (fault === undefined || sketch.chance(0.4)) sketch.restart(sketch.pick(as, as, "rest"));
    else sketch.add({ fault, target: as, duration: sketch.seconds(0.3, 3) });
  } else sketch.add(sketch.crashAt({ name, target }, nodes, { nth }));
  return steps.toSpliced(step, 0, ...sketch.steps);
}
