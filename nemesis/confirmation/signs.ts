/** What the clients' requests show of one injection that is still in force. */
import { takesNodesOut } from "../../core/fault.ts";
import { type Causes, causesIn } from "../../core/history/causes.ts";
import { faultCall } from "../../core/history/fault-call.ts";
import { groupBy } from "../../core/history/group.ts";
import { type Nanos, NEMESIS, type NodeId, type Op, type Process } from "../../core/history/op.ts";
import { classify } from "../../core/result/error-kinds.ts";
import { MILLISECOND, SECOND } from "../../core/runtime/runtime.ts";
import { AFTERMATH, onsetOf } from "../../core/timeline/confirmation.ts";

/** A request hangs if it takes a second, and four times as long as any request of its kind has taken without faults. */
const HANGING = { least: SECOND, factor: 4 };
/** A healthy node may fail now and then, but not so often in a row. */
const FAILURES = 3;
/** A request that has waited so long when a fault starts, and unusually long, shows a stall that is older than the fault. */
const UNDER_WAY: Nanos = 250 * MILLISECOND;
/** How clients report that no process is behind a connection. */
const REFUSED =
  /\b(?:ECONNREFUSED|ECONNRESET|EPIPE|socket hang up|other side closed|connection (?:refused|reset))\b/i;

interface Injected {
  /** The invocation of its start. */
  readonly start: Op;
  /** The nodes that it should halt. Without them, the effect may show at any node. */
  readonly nodes?: readonly NodeId[] | undefined;
  /** Whether the injection may be the reason why this node refuses connections. */
  mayClose(node: NodeId): boolean;
  /** What the backend has seen. `after` is the time since the start completed. */
  readonly breaks?: readonly { readonly node: NodeId; readonly after: Nanos }[] | undefined;
}

export interface Signs {
  /** How each node has stopped serving from the onset of the fault until now, unless another fault explains that. */
  readonly stalls: ReadonlyMap<NodeId, string>;
  /** The nodes that have served a request which was sent after the start had completed, and have failed none. */
  readonly answering: readonly NodeId[];
  /** The nodes that have served a request which was sent after the onset. */
  readonly serving: readonly NodeId[];
  /** The time since the start completed. */
  readonly length: Nanos;
  /** True if no other fault and no crash could be the reason why a node does not serve now. */
  readonly isAlone: boolean;
  /** The nodes that have refused or broken connections since the start. */
  readonly closed: readonly NodeId[];
  /** Whether another fault has ended the node's process between the start and so long after its completion. */
  isKilled(node: NodeId, after: Nanos): boolean;
}

export const NO_SIGNS: Signs = {
  stalls: new Map(),
  answering: [],
  serving: [],
  length: 0,
  isAlone: true,
  closed: [],
  isKilled: () => false,
};

interface Request {
  readonly invocation: Op;
  readonly node: NodeId;
  completion?: Op;
}

export function signsIn(events: readonly Op[], { start, nodes, mayClose, breaks = [] }: Injected): Signs {
  const { fault } = faultCall(start.f);
  const now = events.at(-1)?.time ?? 0;
  const nemesis = events.filter(({ process }) => process === NEMESIS);
  const causes = causesIn({ nemesis, end: now });
  const doneAt = nemesis.find(({ index }) => index > start.index)?.time ?? now;
  const requests = requestsIn(events);
  const own = requests.filter(({ node }) => nodes?.includes(node) !== false);
  const onset = onsetOf(doneAt, now);
  const servingSince = (time: Nanos): NodeId[] => [
    ...new Set(own.flatMap((each) => (each.invocation.time >= time && isServed(each) ? each.node : []))),
  ];
  const failing = new Set(
    own.flatMap((each) => (each.invocation.time >= start.time && hasFailed(each) ? each.node : [])),
  );
  const others: Causes = (question) => causes(question).filter((span) => span.fault !== fault);
  const servedAt = new Map<NodeId, Nanos>();
  for (const request of own.toReversed())
    if (request.invocation.time >= onset && isServed(request))
      servedAt.set(request.node, nodes === undefined ? (request.completion as Op).time : Infinity);
  const closings = [
    ...breaks.map(({ node, after }) => ({ node, time: doneAt + after })),
    ...refusalsIn(requests, start.time, others),
  ];
  const crashedAt = Math.min(...closings.flatMap(({ node, time }) => (mayClose(node) ? [] : time)));
  const setting = {
    crashedAt,
    servedAt,
    began: start.time,
    onset,
    now,
    longest: longestLatencies(requests, causes),
    others,
  };
  const rows = [
    ...groupBy(own, ({ node, invocation }) => `${node} ${invocation.f}`).values(),
    ...groupBy(own, ({ node }) => node).values(),
  ];
  const stalls = new Map<NodeId, string>();
  for (const row of rows) {
    const { node } = row[0] as Request;
    const sign = stalls.get(node) ?? signIn(row, setting);
    if (sign !== undefined) stalls.set(node, sign);
  }
  return {
    stalls,
    answering: servingSince(doneAt).filter((node) => !failing.has(node)),
    serving: servingSince(onset),
    length: now - doneAt,
    isAlone: crashedAt === Infinity && others({ from: now - AFTERMATH, until: now }).length === 0,
    closed: closings.map(({ node }) => node),
    isKilled: (node, after) =>
      others({ from: start.time, until: doneAt + after, node }).some(
        (span) => span.effect === "down" && span.from >= start.time,
      ),
  };
}

/** When each node began to refuse the connections of requests, if it did so after `began` and without another fault. */
function refusalsIn(
  requests: readonly Request[],
  began: Nanos,
  others: Causes,
): { node: NodeId; time: Nanos }[] {
  return [...groupBy(requests, ({ node }) => node)].flatMap(([node, row]) => {
    const before = row.findLast(({ completion }) => completion !== undefined && completion.time < began);
    if (before !== undefined && isRefused(before)) return [];
    const times = row.filter(isRefused).flatMap(({ completion }) => {
      const { time } = completion as Op;
      return time >= began && others({ from: time - AFTERMATH, until: time, node }).length === 0 ? time : [];
    });
    return times.length >= FAILURES ? { node, time: times[0] as Nanos } : [];
  });
}

/** A request that hangs first may have been ended by a proxy, or by its own client. */
function isRefused({ invocation, completion }: Request): boolean {
  if (completion?.type !== "fail" && completion?.type !== "info") return false;
  return REFUSED.test(completion.error ?? "") && completion.time - invocation.time < HANGING.least;
}

interface Setting {
  /** When a node first crashed for a reason other than the faults. That may stall any node, so nothing later is a sign. */
  readonly crashedAt: Nanos;
  /** When each node first served after the onset. Only later requests are a sign, and none are if the node should be halted. */
  readonly servedAt: ReadonlyMap<NodeId, Nanos>;
  readonly began: Nanos;
  readonly onset: Nanos;
  readonly now: Nanos;
  readonly longest: ReadonlyMap<string, Nanos>;
  readonly others: Causes;
}

/** The `row` has the requests of one node, or those of one function at a node. Only its unserved end can be a sign. */
function signIn(
  row: readonly Request[],
  { crashedAt, servedAt, began, onset, now, longest, others }: Setting,
): string | undefined {
  const position = row.findLastIndex(({ completion }) => completion?.type === "ok");
  const served = row[position];
  if (served === undefined) return undefined;
  const { node, invocation: last } = served;
  if (row.some(({ completion }) => completion?.type === "ok" && completion.time > onset)) return undefined;
  const unserved = row.slice(position + 1);
  const patienceOf = ({ invocation }: Request): Nanos => HANGING.factor * (longest.get(invocation.f) ?? 0);
  const isOlder = (request: Request): boolean => {
    const end = request.completion?.time ?? now;
    const waited = Math.min(end, began) - request.invocation.time;
    return (end < began && hasFailed(request)) || waited > Math.max(UNDER_WAY, patienceOf(request));
  };
  if (unserved.some(isOlder)) return undefined;
  /** A steady fault under which the node has served explains nothing. */
  const isUnexplained = (until: Nanos): boolean =>
    until < crashedAt &&
    others({ from: last.time, until }).every(
      (span) => takesNodesOut(span.effect) && span.doneBy <= last.time && span.until >= until,
    );
  let failures = 0;
  for (const request of unserved) {
    const { f, time } = request.invocation;
    if (time < (servedAt.get(node) ?? 0)) continue;
    const end = request.completion?.time ?? now;
    const hungAt = Math.max(time, began) + Math.max(HANGING.least, patienceOf(request));
    if (f === last.f && end >= hungAt && isUnexplained(hungAt)) return `a request to ${node} hung`;
    if (hasFailed(request) && ++failures >= FAILURES && isUnexplained(end))
      return `the requests to ${node} failed`;
  }
  return undefined;
}

/** A client may turn to another node, whose response says nothing of the node that was asked. */
function isServed({ node, completion }: Request): boolean {
  return completion?.type === "ok" && (completion.node ?? node) === node;
}

function hasFailed({ completion }: Request): boolean {
  return (
    completion !== undefined && completion.type !== "ok" && classify(completion, false).kind !== "refusal"
  );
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
