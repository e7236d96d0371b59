/** Which fault made which node go down or pause. */
import { LOG_LINE } from "../cluster/activity.ts";
import { type FaultSpan, fields, strings } from "../history/fault-spans.ts";
import type { Nanos, NodeId } from "../history/op.ts";
import type { Outage } from "./node-outages.ts";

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
    const own = span.nodes.length > 0 ? [] : outagesBy(span, spans, outages);
    const [first] = own;
    if (first === undefined || own.some(({ from }) => from !== first.from)) return span;
    const { after } = fields(span.healed);
    const call = Array.isArray(after) ? fields(after[0]) : {};
    const did = {
      ...fields(span.did),
      kind: [...new Set(own.map(actionOf))].join(", "),
      ...(call.name !== undefined && call.name !== LOG_LINE && { afterSystemCall: call }),
    };
    // Without its heal, it is not known what else the fault did.
    const end = span.healed === null ? span.until : Math.max(...own.map(({ until }) => until));
    const nodes = own.map(({ node }) => node);
    return { ...span, nodes, from: first.from, doneBy: first.from, until: Math.min(span.until, end), did };
  });
}

/** The outages that only this fault can have caused. None if it did something else, too. */
function outagesBy(span: FaultSpan, spans: readonly FaultSpan[], outages: readonly Outage[]): Outage[] {
  const { length } = strings(fields(span.healed).struck);
  if (length === 0 && !mayBeAimed(span)) return [];
  const mayHaveCaused = (each: FaultSpan, { node, from }: Outage): boolean =>
    isCausedBy(each, node, from) || (mayBeAimed(each) && from >= each.from && from <= each.until);
  const own = outages.filter(
    (outage) =>
      outage.cause !== "crashed" &&
      outage.cause !== "exited" &&
      mayHaveCaused(span, outage) &&
      spans.every((other) => other === span || !mayHaveCaused(other, outage)),
  );
  return length === 0 || own.length === length ? own : [];
}

/** An aimed fault names its victims when it is healed, and a shrunk run may end before that. */
function mayBeAimed({ healed, did, nodes, refused }: FaultSpan): boolean {
  return healed === null && nodes.length === 0 && refused === undefined && "holdMs" in fields(did);
}

function actionOf({ cause, kind }: Outage): string {
  return cause === "power lost" ? "power loss" : kind === "paused" ? "pause" : "kill";
}
