/** What the clients' requests show of one injection that is still in force. */
import { takesNodesOut } from "../../core/fault.ts";
import { type Causes, causesIn } from "../../core/history/causes.ts";
import { type Nanos, NEMESIS, type NodeId, type Op, type Process } from "../../core/history/op.ts";
import { classify } from "../../core/result/error-kinds.ts";
import { SECOND } from "../../core/runtime/runtime.ts";

/** A request hangs if it takes a second, and four times as long as any request of its kind has taken without faults. */
const HANGING = { least: SECOND, factor: 4 };
/** A healthy node may fail now and then, but not so often in a row. */
const FAILURES = 3;
/** A cluster may take so long to get over a fault that has been healed. */
const AFTERMATH: Nanos = 5 * SECOND;

export interface Signs {
  /** How a node has stopped serving, unless another fault explains that. */
  readonly sign: string | undefined;
  /** The nodes that have served a request which was sent after the start had completed. */
  readonly answering: readonly NodeId[];
  /** True if no other fault could be the reason why a node does not serve now. */
  readonly isAlone: boolean;
}

interface Request {
  readonly invocation: Op;
  readonly node: NodeId;
  completion?: Op;
}

/** `start` is the invocation of the injection's start. Without `nodes`, the effect may show at any node. */
export function signsIn(events: readonly Op[], fault: string, start: Op, nodes?: readonly NodeId[]): Signs {
  const now = events.at(-1)?.time ?? 0;
  const nemesis = events.filter(({ process }) => process === NEMESIS);
  const causes = causesIn({ nemesis, end: now });
  const doneAt = nemesis.find(({ index }) => index > start.index)?.time ?? now;
  const requests = requestsIn(events);
  const own = requests.filter(({ node }) => nodes?.includes(node) !== false);
  const answering = own.flatMap(({ invocation, node, completion }) =>
    invocation.time >= doneAt && completion?.type === "ok" && (completion.node ?? node) === node ? node : [],
  );
  const others: Causes = (question) => causes(question).filter((span) => span.fault !== fault);
  return {
    sign: firstSign(own, start.time, now, longestLatencies(requests, causes), others),
    answering: [...new Set(answering)],
    isAlone: others({ from: now - AFTERMATH, until: now }).length === 0,
  };
}

function firstSign(
  requests: readonly Request[],
  began: Nanos,
  now: Nanos,
  longest: ReadonlyMap<string, Nanos>,
  others: Causes,
): string | undefined {
  /** For each node, and for each function at a node: when the last request was sent that has succeeded. */
  const servedAt = new Map<string, Nanos>();
  const failures = new Map<NodeId, number>();
  /** A steady fault under which the node has served explains nothing. */
  const isUnexplained = (key: string, until: Nanos): boolean => {
    const from = servedAt.get(key);
    return (
      from !== undefined &&
      others({ from, until }).every(
        (span) => takesNodesOut(span.effect) && span.doneBy <= from && span.until >= until,
      )
    );
  };
  for (const { invocation, node, completion } of requests) {
    const { f, time } = invocation;
    const end = completion?.time ?? now;
    const hungAt = Math.max(time, began) + Math.max(HANGING.least, HANGING.factor * (longest.get(f) ?? 0));
    if (end >= hungAt && isUnexplained(`${node} ${f}`, hungAt)) return `a request to ${node} hung`;
    if (completion?.type === "ok") {
      servedAt.set(node, time).set(`${node} ${f}`, time);
      failures.delete(node);
    } else if (completion !== undefined && time >= began && classify(completion, false).kind !== "refusal") {
      const count = (failures.get(node) ?? 0) + 1;
      failures.set(node, count);
      if (count >= FAILURES && isUnexplained(node, end)) return `the requests to ${node} failed`;
    }
  }
  return undefined;
}

/** By function, among the requests that have succeeded while no fault was in force. */
function longestLatencies(requests: readonly Request[], causes: Causes): Map<string, Nanos> {
  const longest = new Map<string, Nanos>();
  for (const { invocation, completion } of requests) {
    const { f, time } = invocation;
    if (completion?.type === "ok" && causes({ from: time - AFTERMATH, until: completion.time }).length === 0)
      longest.set(f, Math.max(longest.get(f) ?? 0, completion.time - time));
  }
  return longest;
}

/** In the order of their invocations. */
function requestsIn(events: readonly Op[]): Request[] {
  const requests: Request[] = [];
  const pending = new Map<Process, Request>();
  for (const event of events) {
    const request = pending.get(event.process);
    if (event.type !== "invoke" && request !== undefined) request.completion = event;
    pending.delete(event.process);
    if (event.type !== "invoke" || event.node === undefined) continue;
    const begun = { invocation: event, node: event.node };
    requests.push(begun);
    pending.set(event.process, begun);
  }
  return requests;
}
