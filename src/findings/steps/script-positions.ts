/** Which step of a script made an operation or a fault of its run. Where that is in doubt, no step is named. */

import type { FaultSpan } from "../../../core/history/fault-spans.ts";
import { groupBy } from "../../../core/history/group.ts";
import type { Operation } from "../../../core/history/history.ts";
import { workloadOperations } from "../../../core/history/probe-records.ts";
import type { ScriptedCall } from "../../../core/plan.ts";
import type { FinishedRun } from "../../../core/result/finished-run.ts";
import { playOf } from "../../../core/script/play.ts";
import { stepAt } from "../../../core/script/position.ts";
import type { Step } from "../../../core/script/steps.ts";

export interface Positions {
  /** The number of steps. */
  readonly length: number;
  of(event: Operation | FaultSpan): number | undefined;
}

export function positionsIn(run: FinishedRun): Positions {
  const play = playOf(run.plan);
  return play.kind === "steps"
    ? byRoles(play.steps, run)
    : atFixedTimes(play.kind === "calls" ? play.calls : [], run);
}

function byRoles(steps: readonly Step[], { history, trace, result }: FinishedRun): Positions {
  return {
    length: steps.length,
    of(event) {
      if ("fault" in event)
        return startOf(
          event,
          steps.map(({ fault }) => `start-${fault}`),
          history,
        );
      const position = result && stepAt({ trace, result }, event.invokeTime);
      return steps[position ?? -1]?.f === event.f ? position : undefined;
    },
  };
}

/** Each thread makes its calls in their order. */
function atFixedTimes(
  calls: readonly Pick<ScriptedCall, "thread" | "f">[],
  { plan: { concurrency }, history }: FinishedRun,
): Positions {
  const ofThreads = groupBy(workloadOperations(history), ({ process }) => process % concurrency);
  const made = new Map<number, number>();
  for (const [position, { thread, f }] of calls.entries()) {
    const next = ofThreads.get(thread ?? -1)?.shift();
    if (next?.f === f) made.set(next.invokeIndex, position);
    else ofThreads.delete(thread ?? -1);
  }
  return {
    length: calls.length,
    of: (event) =>
      "fault" in event
        ? startOf(
            event,
            calls.map(({ f }) => f),
            history,
          )
        : made.get(event.invokeIndex),
  };
}

/** `functions` are what each step invokes. The n-th start of a fault is that of the n-th such step, if all have run. */
function startOf(
  span: FaultSpan,
  functions: readonly string[],
  { nemesis }: FinishedRun["history"],
): number | undefined {
  const f = `start-${span.fault}`;
  const positions = [...functions.keys()].filter((position) => functions[position] === f);
  const starts = nemesis.filter((event) => event.f === f && event.type === "invoke");
  return starts.length === positions.length
    ? positions[starts.findLastIndex(({ index }) => index <= span.index)]
    : undefined;
}
