/** Which operations the steps of a script became. A script that expects results ends with an `idle` that lists them. */
import { fields } from "./fault-spans.ts";
import type { History } from "./history.ts";
import { IDLE } from "./op.ts";

/** The checker of the results that a script expects. */
export const EXPECTATIONS = "expectations";

export type StepCall = {
  /** The position of the step in its script. */
  readonly step: number;
  /** The index of the event that completed the call. */
  readonly completion: number;
  /** Whether it went to a node that a fault held, so that its author cannot count on a response. */
  readonly isHeld: boolean;
  /** Set if that node was down, or stayed paused, so that a failure says nothing about its code. */
  readonly isUnheard?: true;
};

export function stepCallsIn({ nemesis }: Pick<History, "nemesis">): readonly StepCall[] {
  const lists = nemesis.map(({ f, value }) => f === IDLE && fields(value).stepCalls);
  return (lists.find(Array.isArray) ?? []) as readonly StepCall[];
}
