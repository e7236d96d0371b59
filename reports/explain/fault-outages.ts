/** Which fault made which node go down or pause. */
import { LOG_LINE } from "../../core/activity.ts";
import { type FaultSpan, fields, strings } from "../../core/history/fault-spans.ts";
import type { Nanos, NodeId } from "../../core/history/op.ts";
import type { Outage } from "./outages.ts";

/** Whether a node went down or was paused at `time` by this fault: when it began, or at a moment that it aimed at. */
export function isCausedBy(span: FaultSpan, node: NodeId, time: Nanos): boolean {
  if (time < span.from) return false;
  return span.nodes.includes(node)
    ? time <= span.doneBy
    : time <= span.until && strings(fields(span.healed).struck).includes(node);
}

/**
 * An aimed fault waits for most of its span. If all that it did is one outage of each victim, at one moment, its span
 * becomes that outage, so that it is not suspected of what happened while it waited.
 */
export function narrowed(spans: readonly FaultSpan[], outages: readonly Outage[]): FaultSpan[] {
  return spans.map((span) => {
    const { struck, after } = fields(span.healed);
    const nodes = strings(struck);
    if (span.nodes.length > 0 || nodes.length === 0) return span;
    const own = outages.filter(
      ({ node, from }) =>
        isCausedBy(span, node, from) &&
        spans.every((other) => other === span || !isCausedBy(other, node, from)),
    );
    const [first] = own;
    if (first === undefined || own.length !== nodes.length || own.some(({ from }) => from !== first.from))
      return span;
    const call = Array.isArray(after) ? fields(after[0]) : {};
    const did = {
      ...fields(span.did),
      kind: [...new Set(own.map(actionOf))].join(", "),
      ...(call.name !== undefined && call.name !== LOG_LINE && { afterSystemCall: call }),
    };
    const until = Math.min(span.until, Math.max(...own.map((outage) => outage.until)));
    return { ...span, nodes, from: first.from, doneBy: first.from, until, did };
  });
}

function actionOf({ cause, kind }: Outage): string {
  return cause === "power lost" ? "power loss" : kind === "paused" ? "pause" : "kill";
}
