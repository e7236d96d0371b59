/** What the nemesis broke, from when to when, and to whom: read from its own operations in the history. */
import { faultCall } from "./fault-call.ts";
import type { History } from "./history.ts";
import type { Json, Nanos, NodeId, Op } from "./op.ts";

export interface FaultSpan {
  readonly fault: string;
  readonly from: Nanos;
  /** The end of the history if it was never healed. */
  readonly until: Nanos;
  /** When its start was answered: what was asked of the cluster had been done by then. */
  readonly doneBy: Nanos;
  /** Indexes of the nemesis's events: what it asked for and what it did. */
  readonly index: number;
  /** Victims, if it had any by name. */
  readonly nodes: readonly NodeId[];
  /** Directed pairs that could not hear each other. */
  readonly cut: readonly (readonly [from: NodeId, to: NodeId])[];
  /** What was done, as recorded. */
  readonly did: Json;
  /** What healing it found, as recorded. */
  readonly healed: Json;
  /** Visible effects, where the fault counted them. */
  readonly hits: number | undefined;
  /** Why it could not be done; undefined if it was. */
  readonly refused: string | undefined;
}

/** Faults that are instant without saying so, in runs stored by a8c6e02. */
const INSTANT: ReadonlySet<string> = new Set(["compact", "defragment", "restore", "snapshot", "transfer"]);

/** What operators do is done when it is answered (`instant: true`): nothing stays broken until it is healed. */
function isInstant(fault: string, did: Json): boolean {
  return fields(did).instant === true || INSTANT.has(fault);
}

export type Fields = { readonly [field: string]: Json };

export function faultSpans(history: History): FaultSpan[] {
  const end = history.end;
  const spans: FaultSpan[] = [];
  /** By fault, the position of its open span. */
  const open = new Map<string, number>();
  /** When the nemesis began what it does now. */
  let begunAt: Nanos = 0;
  const close = (fault: string, until: Nanos, healed: Json): void => {
    const position = open.get(fault);
    if (position === undefined) return;
    open.delete(fault);
    const span = spans[position] as FaultSpan;
    const hits = fields(healed).bites;
    spans[position] = {
      ...span,
      // Links are whole as soon as they are healed; a node that was down is back when its start is answered.
      until: isInstant(fault, span.did) ? span.until : span.cut.length > 0 ? begunAt : until,
      healed,
      hits: typeof hits === "number" ? hits : undefined,
    };
  };
  for (const event of history.nemesis) {
    const { verb, fault } = faultCall(event.f);
    if (event.type === "invoke") begunAt = event.time;
    if (verb === "start") {
      if (event.type === "invoke") {
        close(fault, event.time, null);
        open.set(fault, spans.length);
        spans.push(begun(fault, event, end));
      } else complete(spans, open, fault, event);
    } else if (verb === "heal" && event.type !== "invoke") {
      const healed = event.type === "ok" ? event.value : null;
      const ended = event.time - waited(healed);
      if (fault === "all") for (const name of [...open.keys()]) close(name, ended, null);
      else if (fault === "core") {
        const core = strings(fields(healed).core);
        for (const [name, position] of [...open])
          if (isWithin(spans[position] as FaultSpan, core)) close(name, ended, null);
      } else close(fault, event.time, healed);
    }
  }
  return spans;
}

/** The first phase of recovery: a quorum (the core) is healed, and Faultline partitions the other nodes from it. */
export interface CoreIsolation {
  readonly from: Nanos;
  readonly until: Nanos;
  readonly core: readonly NodeId[];
}

export function coreIsolationOf({ nemesis, end }: History): CoreIsolation | undefined {
  const asked = nemesis.find(({ f, type }) => f === "heal-core" && type === "invoke");
  const healed = nemesis.find(({ f, type }) => f === "heal-core" && type === "ok");
  if (asked === undefined || healed === undefined) return undefined;
  const until = nemesis.find(({ f, index }) => f === "heal-all" && index > healed.index)?.time ?? end;
  return { from: asked.time, until, core: strings(fields(healed.value).core) };
}

/** Whether it hit only these nodes. Of what names no victims, nobody knows. */
function isWithin({ nodes, cut }: FaultSpan, core: readonly NodeId[]): boolean {
  const victims = [...nodes, ...cut.flat()];
  return victims.length > 0 && victims.every((node) => core.includes(node));
}

/** Healing ends with waiting for the cluster, or a quorum, to serve: by then nothing is broken there any more. */
function waited(healed: Json): Nanos {
  const { bound, recovered } = fields(healed);
  if (typeof recovered === "number") return recovered;
  return recovered === null && typeof bound === "number" ? bound : 0;
}

function begun(fault: string, event: Op, end: Nanos): FaultSpan {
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

function complete(spans: FaultSpan[], open: Map<string, number>, fault: string, event: Op): void {
  const position = open.get(fault);
  if (position === undefined) return;
  const span = spans[position] as FaultSpan;
  if (event.type !== "ok") {
    open.delete(fault);
    const error = event.type === "invoke" ? "" : event.error;
    spans[position] = { ...span, until: event.time, refused: error };
    return;
  }
  // One that had to wait for its moment broke nothing before.
  const from = fields(span.did).after === undefined ? span.from : event.time;
  const did = fields(event.value);
  const until = isInstant(fault, did) ? event.time : span.until;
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

/** Evidence as a record; empty if it is none. */
export function fields(value: Json): Fields {
  return value !== null && typeof value === "object" && !Array.isArray(value) ? (value as Fields) : {};
}

/** The texts in evidence that is a list. */
export function strings(value: Json | undefined): readonly string[] {
  return Array.isArray(value) ? value.filter((item) => typeof item === "string") : [];
}

function pairs(value: Json | undefined): FaultSpan["cut"] {
  return strings(value).flatMap((pair) => {
    const arrow = pair.indexOf(">");
    return arrow > 0 ? [[pair.slice(0, arrow), pair.slice(arrow + 1)] as const] : [];
  });
}
