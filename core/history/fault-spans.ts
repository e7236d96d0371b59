/**
 * Reads from the nemesis's operations in a history which faults were injected, and on which nodes. The times are the
 * bounds that the history proves, for checkers. What is shown or measured has those of `core/timeline/in-force.ts`.
 */
import { type Declaration, declaredIn, isInstant } from "./declared.ts";
import { endsSpan, faultCall, spanKey } from "./fault-call.ts";
import type { History } from "./history.ts";
import type { Json, Nanos, NodeId, Op } from "./op.ts";

/** One injection of a fault, with what that fault has declared. */
export interface FaultSpan extends Declaration {
  readonly fault: string;
  readonly from: Nanos;
  /** When the fault was healed; the end of the history if it never was. */
  readonly until: Nanos;
  /** True if it was still in force when the history ended. */
  readonly isOpen?: boolean;
  /** When its start completed. The fault was fully injected by then. */
  readonly doneBy: Nanos;
  /** The indexes of the nemesis's invocation and completion of the start. */
  readonly index: number;
  /** The victims, if the fault names any. */
  readonly nodes: readonly NodeId[];
  /** The directed pairs of nodes between which messages were dropped. */
  readonly cut: readonly (readonly [from: NodeId, to: NodeId])[];
  /** The evidence of the start, as recorded. */
  readonly did: Json;
  /** The evidence of the heal, as recorded. */
  readonly healed: Json;
  /** The number of visible effects, if the fault counted them. */
  readonly hits: number | undefined;
  /** Why the fault could not be injected; undefined if it was. */
  readonly refused: string | undefined;
}

/** The kinds of the events that a real backend traces when a fault of links has taken effect, and when its heal has. */
export const LINKS_BROKEN = "links-broken";
export const LINKS_HEALED = "links-healed";
/** The kind of event that the simulator traces when a node says that it leads, and its logs would not show that. */
export const FOUND_LEADING = "found-leading";

export type Fields = { readonly [field: string]: Json };

export function faultSpans(history: Pick<History, "nemesis" | "end">): FaultSpan[] {
  const end = history.end;
  const spans: FaultSpan[] = [];
  /** The positions of the open spans, by their keys. */
  const open = new Map<string, number>();
  /** When the nemesis invoked its current operation, and with which value. */
  let begunAt: Nanos = 0;
  let asked: Json = null;
  const close = (key: string, until: Nanos, healed: Json): void => {
    const position = open.get(key);
    if (position === undefined) return;
    open.delete(key);
    const span = spans[position] as FaultSpan;
    // Links work as soon as the heal is invoked, unless commands heal them. A node is back only when its start completes.
    const endsAtOnce = span.cut.length > 0 && fields(span.did).isGradual !== true;
    const { hits } = fields(healed);
    const early = servedFor(healed);
    const back = early > 0 ? Math.max(span.doneBy, until - early) : until;
    spans[position] = {
      ...span,
      until: isInstant(span.fault, span.did) ? span.until : endsAtOnce ? begunAt : back,
      healed,
      hits: typeof hits === "number" ? hits : undefined,
    };
  };
  for (const event of history.nemesis) {
    const { verb, fault } = faultCall(event.f);
    if (event.type === "invoke") [begunAt, asked] = [event.time, event.value];
    if (verb === "start") {
      if (event.type === "invoke") {
        close(spanKey(fault, asked), event.time, null);
        open.set(spanKey(fault, asked), spans.length);
        spans.push(spanOf(fault, event, end));
      } else complete(spans, open, spanKey(fault, asked), event);
    } else if (verb === "heal" && event.type !== "invoke") {
      const healed = event.type === "ok" ? event.value : null;
      const ended = event.time - waited(healed);
      if (fault === "all") for (const name of [...open.keys()]) close(name, ended, null);
      else if (fault === "core") {
        const core = strings(fields(healed).core);
        for (const [name, position] of [...open])
          if (isWithin(spans[position] as FaultSpan, core)) close(name, ended, null);
      } else if (event.type === "ok")
        // One operation of another tool's nemesis may end several faults.
        for (const key of [...open.keys()])
          if ([fault, ...strings(fields(healed).alsoEnds)].some((each) => endsSpan(each, asked, key)))
            close(key, event.time, key === spanKey(fault, asked) ? healed : null);
    }
  }
  const unhealed = new Set(open.values());
  return spans.map((span, i) =>
    unhealed.has(i) && !isInstant(span.fault, span.did) ? { ...span, isOpen: true } : span,
  );
}

/** The spans of the faults that were not refused. */
export function injectedIn(history: Pick<History, "nemesis" | "end">): FaultSpan[] {
  return faultSpans(history).filter(({ refused }) => refused === undefined);
}

/** A fault may have found no process, connection or clock. Only a heal of its own counts its effects. */
export function tookEffect({ needs, refused, hits, did, nodes }: FaultSpan): boolean {
  const { effects, connections, obstacle, offsets = null, byMs, rate } = fields(did);
  const isUnmoved = (node: NodeId): boolean => fields(offsets)[node] === 0 || byMs === 0 || rate === 1;
  const isEmpty =
    (effects !== undefined && nodes.length === 0) ||
    connections === 0 ||
    obstacle !== undefined ||
    (needs?.includes("clocks") && hits === undefined && "nodes" in fields(did) && nodes.every(isUnmoved));
  return refused === undefined && hits !== 0 && !isEmpty;
}

/** Whether the fault's command has succeeded, but nothing has shown an effect. Such an injection may have had one. */
export function isUnconfirmed({ healed }: Pick<FaultSpan, "healed">): boolean {
  return fields(healed).unconfirmed === true;
}

/** How many spans of one fault took effect, given the number of its visible effects in the whole run. */
export function countEffective(spans: readonly FaultSpan[], hits: number): number {
  const possible = spans.filter((span) => tookEffect(span) && !isUnconfirmed(span));
  const isUncounted = (span: FaultSpan): boolean =>
    span.isOpen ? span.nodes.length + span.cut.length > 0 : isInstant(span.fault, span.did);
  // A heal with `isPending` came before the outcome was known.
  const certain = possible.filter(
    (span) => fields(span.healed).isPending !== true && (span.hits !== undefined || isUncounted(span)),
  );
  // Each of the others needs one of the effects that no span accounts for.
  const left = certain.reduce((rest, span) => rest - (span.hits ?? 0), hits);
  return Math.max(Math.sign(hits), Math.min(possible.length, certain.length + Math.max(0, left)));
}

/** The first phase of recovery: a quorum (the core) is healed, and Faultline partitions the other nodes from it. */
export interface CoreIsolation {
  readonly from: Nanos;
  readonly until: Nanos;
  readonly core: readonly NodeId[];
}

export function coreIsolationOf({
  nemesis,
  end,
}: Pick<History, "nemesis" | "end">): CoreIsolation | undefined {
  const asked = nemesis.find(({ f, type }) => f === "heal-core" && type === "invoke");
  const healed = nemesis.find(({ f, type }) => f === "heal-core" && type === "ok");
  if (asked === undefined || healed === undefined) return undefined;
  const until = nemesis.find(({ f, index }) => f === "heal-all" && index > healed.index)?.time ?? end;
  return { from: asked.time, until, core: strings(fields(healed.value).core) };
}

/** Whether the fault hit only these nodes. False if it names no victims. */
function isWithin({ nodes, cut }: FaultSpan, core: readonly NodeId[]): boolean {
  const victims = [...nodes, ...cut.flat()];
  return victims.length > 0 && victims.every((node) => core.includes(node));
}

/** How long a heal waited for the cluster, or a quorum, to serve. No fault is active there during that wait. */
function waited(healed: Json): Nanos {
  const { bound, recovered } = fields(healed);
  if (typeof recovered === "number") return recovered;
  return recovered === null && typeof bound === "number" ? bound : 0;
}

/** For how long all victims had served again before their heal, as a pod does that Kubernetes replaces at once. */
function servedFor(healed: Json): Nanos {
  const times = Object.values(fields(fields(healed).back ?? null)).map((each) => fields(each).servedForNs);
  return times.length === 0 ? 0 : Math.min(...times.map((time) => (typeof time === "number" ? time : 0)));
}

/** A span from `event` until `end`, of which nothing else is known yet. */
export function spanOf(fault: string, event: Pick<Op, "time" | "index" | "value">, end: Nanos): FaultSpan {
  return {
    fault,
    from: event.time,
    until: end,
    doneBy: end,
    index: event.index,
    nodes: [],
    cut: [],
    did: event.value as Json,
    healed: null,
    hits: undefined,
    refused: undefined,
  };
}

function complete(spans: FaultSpan[], open: Map<string, number>, key: string, event: Op): void {
  const position = open.get(key);
  if (position === undefined) return;
  const begun = spans[position] as FaultSpan;
  const span = { ...begun, ...declaredIn(begun.fault, event.value as Json) };
  if (event.type !== "ok") {
    open.delete(key);
    const error = event.type === "invoke" ? "" : event.error;
    spans[position] = { ...span, until: event.time, refused: error };
    return;
  }
  // A fault that waited for an event had no effect before that event.
  const from = fields(span.did).after === undefined ? span.from : event.time;
  const did = fields(event.value);
  const until = isInstant(span.fault, did) ? event.time : span.until;
  spans[position] = {
    ...span,
    from,
    until,
    doneBy: event.time,
    did,
    nodes: strings(did.nodes),
    cut: pairs(did.cut),
  };
}

/** The evidence as a record; empty if it is not an object. */
export function fields(value: Json): Fields {
  return value !== null && typeof value === "object" && !Array.isArray(value) ? (value as Fields) : {};
}

/** The strings of a list in the evidence. */
export function strings(value: Json | undefined): readonly string[] {
  return Array.isArray(value) ? value.filter((item) => typeof item === "string") : [];
}

function pairs(value: Json | undefined): FaultSpan["cut"] {
  return strings(value).flatMap((pair) => {
    const arrow = pair.indexOf(">");
    return arrow > 0 ? [[pair.slice(0, arrow), pair.slice(arrow + 1)] as const] : [];
  });
}
