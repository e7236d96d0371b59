/** Where a debugger can stop in a stored run: the steps of its finding, as moments on nodes. */

import { CLIENTS } from "../../cluster/simulator/network/network.ts";
import type { Stop } from "../../cluster/simulator/node/debugger.ts";
import { kindOf } from "../../cluster/simulator/programs/launch.ts";
import { unlessThrown } from "../../core/attempt.ts";
import type { Nanos, NodeId } from "../../core/history/op.ts";
import type { FinishedRun } from "../../core/result/finished-run.ts";
import { victimsOf } from "../../reports/explain/fault-effects.ts";
import type { Row } from "../../reports/explain/row.ts";
import { type Story, storyOf } from "../../reports/explain/story.ts";
import type { Resolved } from "./assemble.ts";

export interface StepStop extends Stop {
  readonly text: string;
  /** When the step has taken effect. */
  readonly after: Nanos;
}

/** The nodes that run a Node program. */
export function guestsOf({ services }: Resolved): NodeId[] {
  return services.flatMap((service) => (kindOf(service) === "guest" ? service.nodes : []));
}

/** Empty if the run has no finding. A step on a node that is not a guest stops on any node. */
export function stepsOf(run: FinishedRun, resolved: Resolved): StepStop[] {
  const story = unlessThrown(() => storyOf(run, resolved.system.explain)) ?? storyOf(run);
  const guests = guestsOf(resolved);
  return (story?.steps ?? []).map((step) => {
    const { time, nodes } = stopAt(step, story as Story);
    const text = step.who === undefined ? step.text : `${step.who}: ${step.text}`;
    return {
      text,
      time,
      after: endOf(step, time, story as Story),
      nodes: nodes.filter((node) => guests.includes(node)),
    };
  });
}

/** An operation has completed, and a call has arrived. */
function endOf({ node, marks: [mark] = [] }: Row, begin: Nanos, { run }: Story): Nanos {
  if (mark === undefined)
    return run.messages.find(({ from, sent }) => from === node && sent === begin)?.arrived ?? begin;
  if (!("operation" in mark)) return begin;
  const end = ("time" in mark ? mark.time : undefined) ?? mark.operation.completeTime;
  return Number.isFinite(end) ? end : begin;
}

function stopAt({ time, node, marks: [mark] = [] }: Row, { run, form, from: begun }: Story): Stop {
  const on = (one: NodeId | undefined): NodeId[] => (one === undefined ? [] : [one]);
  if (mark === undefined) return { time: form === "table" ? time : begun, nodes: on(node) };
  if ("kind" in mark) return { time: mark.time, nodes: [mark.node] };
  if ("fault" in mark)
    return { time: run.history.events[mark.fault.index]?.time ?? begun, nodes: victimsOf(mark.fault) };
  const { invokeTime, node: server } = mark.operation;
  // Until the request arrives, the node serves others.
  const request = run.messages.find(
    ({ from, to, sent }) => from === CLIENTS && to === server && sent >= invokeTime,
  );
  return { time: request?.arrived ?? invokeTime, nodes: on(server) };
}
