/** What an account is about: a few operations, and the calls that a fault hit. */
import { END_STATE } from "../../checkers/end-state/checkers.ts";
import { FINAL } from "../../checkers/properties/settling.ts";
import { familyOf } from "../../core/checker.ts";
import type { CallSite } from "../../core/cluster/call-site.ts";
import type { Operation } from "../../core/history/history.ts";
import type { Nanos } from "../../core/history/op.ts";
import { PROBE } from "../../core/history/probed.ts";
import { CLIENTS } from "../../core/plan/regions.ts";
import { CRASH } from "../../core/result.ts";
import type { Incident, Recording } from "../explain/incident.ts";
import { callOf } from "../explain/operations.ts";
import { clipped } from "../explain/values.ts";
import { around } from "../explain/window.ts";
import { type Call, callerChooser, callsOf, isStreamed, mentionsIdOf } from "./calls.ts";
import { pollsAmong } from "./polls.ts";

export interface Focus {
  readonly incident: Incident<Recording>;
  /** Whether the run is so short that all of it may matter. */
  readonly isSmall: boolean;
  /** Whether the service crashed or stopped serving, rather than gave a wrong result. */
  readonly isBroken: boolean;
  readonly until: Nanos;
  /** When the tester began to restart replicas to compare them; Infinity if it did not. What follows is no cause. */
  readonly compared: Nanos;
  /** By invocation. */
  readonly operations: readonly Operation[];
  /** The one whose result is wrong. */
  readonly culprit: Operation | undefined;
  /** Those that a fault hit, or that overlap; or else all. */
  readonly involved: readonly Operation[];
  /** Those that are polls, and no part of the proof. */
  readonly polls: readonly Operation[];
  readonly calls: readonly Call[];
  readonly hits: readonly Call[];
  nameOf(operation: Operation): string;
  sitesOf(site: CallSite | undefined): CallSite[];
  /** Whether a request was sent while an operation ran. */
  isForOperation(exchange: number): boolean;
}

/** A small run has at most this many operations, not counting those that repeat an earlier one. */
const FEW = 8;
const MOST_HITS = 2;
const NAME_LENGTH = 22;
/** A call that was cut off longer before a crash is not shown as its cause. */
const BEFORE_CRASH: Nanos = 1e9;

export function focusOf(incident: Incident<Recording>): Focus {
  const { run, scene, anomaly, verdict, window, witness } = incident;
  const isCrash = verdict.checker === CRASH;
  const isBroken = isCrash || familyOf(anomaly.guarantee) === "liveness";
  const calls = callsOf(run, scene);
  const culprit = window.culprit ?? witness.at(-1) ?? (isBroken && !isCrash ? unserved(incident) : undefined);
  // A replica that was behind while a minority was broken has caught up by the time of the probes, which record it.
  const seen = anomaly.guarantee === END_STATE ? anomaly.time : undefined;
  const until = seen ?? Math.max(incident.until, Math.min(culprit?.completeTime ?? 0, run.history.end));
  const finals = [FINAL, ...(run.plan?.exploredCase?.reads.map(({ f }) => f) ?? [])];
  const earlier = run.history.client.filter(
    (each) =>
      each.invokeTime <= until &&
      (!finals.includes(each.f) ||
        (each.f !== FINAL &&
          (witness.includes(each) || calls.some((call) => call.hitBy && call.operation === each)))),
  );
  const distinct = new Set(earlier.map(({ f, input }) => JSON.stringify([f, input])));
  const isSmall =
    run.plan?.exploredCase !== undefined ||
    (run.plan?.script === undefined ? earlier.length : distinct.size) <= FEW;
  // A system that is stuck gives one response again and again, and the witness has the first and the last.
  const isRepetition = (each: Operation): boolean =>
    isBroken &&
    each.type === "ok" &&
    each.f === culprit?.f &&
    !witness.includes(each) &&
    JSON.stringify(each.output) === JSON.stringify(culprit.output);
  const proof = [...witness, ...around(window, FEW)].filter(({ f }) => f !== FINAL);
  const named = (isSmall ? earlier : proof).filter((each) => !isRepetition(each));
  const cut = calls.filter(
    (call) =>
      call.fate !== undefined &&
      call.request.sent <= until &&
      (call.hitBy || (call.request.from !== CLIENTS && !isStreamed(call))),
  );
  const own = cut.filter((call) => isFor(named, call));
  const aimed = cut.filter(({ hitBy }) => hitBy);
  const decisive = aimed.length > MOST_HITS ? aimed.filter((call) => isFor(witness, call)) : [];
  const choices = isSmall ? [decisive, aimed, own, cut] : [isBroken ? lastCut(incident, cut, calls) : own];
  const hits = choices.find(({ length }) => length > 0)?.slice(0, MOST_HITS) ?? [];
  const struck = hits.flatMap((call) => call.operation ?? named.filter((each) => isFor([each], call)));
  const operations = [...new Set([...named, ...struck, culprit ?? []].flat())].sort(
    (a, b) => a.invokeIndex - b.invokeIndex,
  );
  const involved = operations.filter(
    (each) =>
      struck.some(
        (other) => callOf(other, []) === callOf(each, []) && other.invokeIndex <= each.invokeIndex,
      ) ||
      ((isSmall || struck.length === 0) && operations.some((other) => overlap(each, other))),
  );
  const requests = new Map(calls.map(({ request }) => [request.decoded?.exchange, request]));
  return {
    incident,
    isSmall,
    isBroken,
    until,
    compared: comparisonBegan(incident),
    operations,
    culprit,
    involved: involved.length > 0 ? involved : operations,
    polls: pollsAmong(operations, calls).filter(
      (each) => ![culprit, window.lastRight, ...(culprit?.f === FINAL ? [] : witness)].includes(each),
    ),
    calls,
    hits,
    nameOf: (operation) => nameOf(operation, operations),
    sitesOf: callerChooser(calls),
    isForOperation(exchange) {
      const sent = requests.get(exchange)?.sent ?? -1;
      return operations.some(({ invokeTime, completeTime }) => invokeTime <= sent && sent <= completeTime);
    },
  };
}

function comparisonBegan({ run, scene }: Incident<Recording>): Nanos {
  const probed = run.history.nemesis.findLast(({ f, type }) => f === PROBE && type === "invoke");
  const restart = scene.outages.find(
    ({ cause, from }) => cause !== "crashed" && cause !== "exited" && from >= (probed?.time ?? Infinity),
  );
  return restart?.from ?? Infinity;
}

/** Whether it was made for one of the operations, perhaps by a worker. */
export function isFor(operations: readonly Operation[], { operation, request, replies }: Call): boolean {
  if (operation !== undefined) return operations.includes(operation);
  return [request, ...replies].some(({ what }) => mentionsIdOf(operations, what));
}

/** The first operation that failed although all faults had been healed. */
function unserved({ run, from }: Incident<Recording>): Operation | undefined {
  return run.history.client.find(({ type, invokeTime }) => type !== "ok" && invokeTime >= from);
}

/** In a long run, a cut call is only shown if its node crashed on it, or never made another on that link. */
function lastCut(
  { verdict, anomaly, until }: Incident<Recording>,
  cut: readonly Call[],
  all: readonly Call[],
): Call[] {
  if (verdict.checker === CRASH)
    return cut
      .filter(({ request }) => request.from === anomaly.facts?.node && request.sent >= until - BEFORE_CRASH)
      .slice(-1);
  const last = new Map(all.map((call) => [`${call.request.from} ${call.request.to}`, call]));
  return [...last.values()].filter((call) => cut.includes(call));
}

function overlap(a: Operation, b: Operation): boolean {
  return a !== b && a.invokeTime < b.completeTime && b.invokeTime < a.completeTime;
}

/** The routes of an API begin alike, so a long one loses its first segments: "POST …/{id}/like". */
export function routeWithin(f: string, length: number): string {
  const shorter = f.length > length ? f.replace(/^([A-Z]+ )…?\/[^/]+(?=\/.)/, "$1…") : f;
  return shorter === f ? f : routeWithin(shorter, length);
}

/** Operations that overlap are told apart by their replicas, or by number. */
function nameOf(operation: Operation, all: readonly Operation[]): string {
  const plain = (each: Operation): string => {
    if (each.f.length > NAME_LENGTH) return clipped(routeWithin(each.f, NAME_LENGTH), NAME_LENGTH);
    return each.f === FINAL ? "final read" : callOf(each, [], NAME_LENGTH);
  };
  const name = plain(operation);
  const rivals = all.filter((other) => overlap(operation, other));
  if (rivals.some(({ node }) => node !== operation.node)) return `${name} on ${operation.node}`;
  if (rivals.every((other) => plain(other) !== name)) return name;
  return `${name} #${all.filter((other) => plain(other) === name).indexOf(operation) + 1}`;
}
