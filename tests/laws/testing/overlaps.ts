/** Scripts in which two faults overlap on one node, and what their histories say of that node. */
import { type Fault, haltsNodes } from "../../../core/fault.ts";
import { type FaultSpan, type Fields, fields } from "../../../core/history/fault-spans.ts";
import { type Json, NEMESIS } from "../../../core/history/op.ts";
import { seededRandom } from "../../../core/runtime/random.ts";
import { SECOND } from "../../../core/runtime/runtime.ts";

export interface Injection {
  readonly fault: Fault;
  readonly value: Fields;
}

export interface TimedStep {
  readonly at: number;
  readonly f: string;
  readonly value: Json;
}

/** A start of the fault as its own schedule draws it, aimed at the `target` if the fault takes one. */
export function drawn(
  fault: Fault,
  target: string,
  more: Fields = {},
  regions?: readonly string[],
): Injection {
  const nodes = regions ? ["n1", "n2", "n3"] : [target, "n2", "n3"];
  const options = { nodes, regions, target, interval: SECOND, span: SECOND / 2, random: seededRandom(1) };
  const step = fault.schedule(options).next({ time: 1e6 * SECOND, free: [NEMESIS] } as never);
  if (step.kind !== "op") throw new Error(`${fault.name} does not start`);
  return { fault, value: { ...fields(step.call.value), ...more } };
}

/** The start and the heal of an injection. The number of the `span` tells two injections of one fault apart. */
export function stepsOf({ fault, value }: Injection, span: number, from: number, until: number): TimedStep[] {
  return [
    { at: from, f: `start-${fault.name}`, value: { ...value, span } },
    { at: until, f: `heal-${fault.name}`, value: { span } },
  ];
}

/** The nodes that do not run during the span, according to the history. */
export function haltedBy(span: FaultSpan, { effect }: Fault): readonly string[] {
  return haltsNodes(effect) && span.refused === undefined ? span.nodes : [];
}
