/**
 * Liveness during the load. The next fault may cure a system that is stuck, so the final recovery does not suffice: each
 * kind of operation has to be served again whenever no fault has been in force for the bound of that recovery.
 */

import { changesMembers } from "../../core/history/declared.ts";
import { type FaultSpan, fields, strings } from "../../core/history/fault-spans.ts";
import type { History } from "../../core/history/history.ts";
import type { Nanos, NodeId } from "../../core/history/op.ts";
import { operationAt } from "../../core/history/operation.ts";
import { DECLARED } from "../../core/result/error-kinds.ts";
import { backoffAfter } from "../../core/runner/patience.ts";
import { SECOND } from "../../core/runtime/runtime.ts";
import { patienceFor } from "../../core/timeline/hang.ts";
import { serviceOf } from "../../core/timeline/majority.ts";
import { type Period, periodAt } from "../../core/timeline/periods.ts";
import { plannedCauseOf } from "../../core/timeline/planned.ts";
import { isPlain, lacksSpace, symptomOf } from "../../core/timeline/symptoms.ts";
import {
  commonestErrorOf,
  type Gap,
  gapsOf,
  latestOf,
  type Miss,
  nodeGapsOf,
  patternOf,
  type Track,
} from "../../core/timeline/tracks.ts";
import { type Traffic, trafficOf } from "../../core/timeline/traffic.ts";
import type { Findings } from "../findings.ts";
import { seconds } from "../properties/settling.ts";
import { type Excused, remedyForUnclear } from "./excused.ts";

/** What a run's plan allows its system. */
export interface Allowances {
  /** How long the workload lets an operation fail, if that is longer than the bound. Some know that only after their setup. */
  readonly within?: () => Nanos;
  /** Whether the system has services, which may back off for as long as a fault has lasted. */
  readonly backsOff?: boolean;
  /** The faults after which only an operator can bring a node back. */
  readonly destructive?: readonly string[];
  /** The writes that no state gives a reason to refuse. */
  readonly unconditional?: () => readonly string[];
  /** The bound and the nodes, for a history that ends before a recovery has recorded them. */
  readonly bound?: Nanos;
  readonly nodes?: readonly NodeId[];
}

/** A time without any fault in which a kind of operation was requested again and again, and never succeeded. */
interface Standstill extends Period {
  readonly track: Track;
  readonly gap: Gap;
  readonly misses: readonly [Miss, ...Miss[]];
  readonly error: string;
  /** Set if only this node failed. */
  readonly node: NodeId | undefined;
}

/** Fewer failures may each have found a connection that an earlier fault had broken. */
const LEAST_REQUESTS = 5;
/** Requests that would keep one server busy for this share of the time may overload it, since clients also retry. */
const BUSY = 0.2;

/** Adds the violations to `findings`. Returns a doubt, and the standstills that a correct system may have too. */
export function checkStandstills(
  history: History,
  usualBound: Nanos,
  allowances: Allowances,
  findings: Findings,
): { readonly doubt: string | undefined; readonly excused: readonly (Excused & { readonly why: string })[] } {
  const bound = Math.max(usualBound, allowances.within?.() ?? 0);
  if (history.end <= bound) return { doubt: undefined, excused: [] };
  const traffic = trafficOf(history);
  const excused: (Excused & { readonly why: string })[] = [];
  const reported: Standstill[] = [];
  let doubt: string | undefined;
  const standstills = standstillsIn(traffic, bound, allowances);
  for (const standstill of standstills) {
    const {
      track: { f },
      from,
      until,
      node,
      error,
      misses,
    } = standstill;
    const covers = (other: Standstill): boolean =>
      (other.node ?? node) === node && other.from < until && from < other.until;
    const mayRefuse = !allowances.unconditional?.().includes(f);
    if (reported.some(covers) || (mayRefuse && isEverydayRefusal(standstill))) continue;
    const lack = node === undefined ? `no ${f} was served` : `${node} served no ${f}`;
    const outcome = `from ${seconds(from)} on, ${lack} for ${seconds(until - from)}, with no fault active: ${error}`;
    const excuse = excuseFor(standstill, history, allowances, mayRefuse);
    if (excuse !== undefined)
      excused.push({
        f,
        node,
        error,
        why: `they lasted for ${seconds(until - from)} without a fault, but ${excuse}`,
      });
    else if (mayRefuse && mayBeDeliberate(standstill, traffic))
      doubt ??= `${outcome}; ${remedyForUnclear(standstill.error)}`;
    else {
      reported.push(standstill);
      const overlaps = (other: Standstill): boolean => covers({ ...other, node: node && other.node });
      const stalled = isTotal(standstill, traffic)
        ? undefined
        : [...new Set(standstills.filter(overlaps).map(({ track }) => track.f))];
      const first = operationAt(history.columns, misses[0].row);
      const last = operationAt(
        history.columns,
        (misses.findLast((miss) => miss.error !== "") ?? misses[0]).row,
      );
      findings.add(
        "no recovery",
        "liveness",
        [first.invokeIndex, last.invokeIndex, last.completeIndex],
        () => outcome,
        {
          against: undefined,
          f,
          ...(stalled && { stalled }),
          replica: node,
          error,
          fromNs: from,
          elapsedNs: until - from,
          limitNs: bound,
        },
      );
    }
  }
  return { doubt, excused: excused.filter(({ f }, i) => excused.findIndex((other) => other.f === f) === i) };
}

/** Those of the whole system come first, and the longest first. A kind that never succeeds is left to `stats`. */
function standstillsIn(
  { tracks, calm, faults }: Traffic,
  bound: Nanos,
  { backsOff }: Allowances,
): Standstill[] {
  const inGap = (track: Track, gap: Gap, node?: NodeId): Standstill[] =>
    rowsOf(gap, calm, bound).flatMap((misses) => {
      const period = periodAt(calm, misses[0].sent) as Period;
      const from = Math.max(gap.from, misses[0].sent);
      const until = Math.min(latestOf(misses, "proven"), gap.until, period.until);
      const earlier = backsOff ? faults.filter((fault) => fault.until <= from) : [];
      const due = earlier.reduce(
        (time, fault) => Math.max(time, fault.until + backoffAfter(fault)),
        misses[0].seen,
      );
      if (misses.length < LEAST_REQUESTS || until - due <= bound) return [];
      return { track, gap, misses, from, until, node, error: commonestErrorOf(misses) ?? "no response" };
    });
  const working = tracks.filter(({ succeeded }) => succeeded.size > 0);
  const ofAll = working.flatMap((track) =>
    gapsOf({ ...track, served: track.succeeded }).flatMap((gap) => inGap(track, gap)),
  );
  // A follower may refuse for good, and a node that has left the cluster need not respond at all.
  const mustServe = ({ track, misses, from, until, node = "" }: Standstill): boolean =>
    track.served.between(from, until) > 0 &&
    !faults.some((fault) => fault.from < until && mayHaveRemoved(fault, node)) &&
    track.isServedByAll &&
    isMostly(misses, ({ symptom, error }) => isPlain(symptom) && !mayBeRole(error));
  const ofOne = working.flatMap((track) =>
    nodeGapsOf(track).flatMap((gap) => inGap(track, gap, gap.misses[0].node)),
  );
  return [ofAll, ofOne.filter(mustServe)].flatMap((some) =>
    some.sort((a, b) => b.until - b.from - (a.until - a.from)),
  );
}

/** Whether no kind of operation succeeded. The kinds stop and resume at slightly different times, so the edges do not count. */
function isTotal({ node, from, until }: Standstill, { tracks }: Traffic): boolean {
  const edge = (until - from) / 4;
  return tracks.every(
    ({ succeeded, servedBy }) =>
      !(node === undefined ? succeeded : servedBy.get(node))?.between(from + edge, until - edge),
  );
}

/** A change of members that does not name its victims may have removed any node. */
function mayHaveRemoved(fault: FaultSpan, node: NodeId): boolean {
  const { victim = null, second = null } = fields(fault.did);
  const named = [...fault.nodes, ...strings([victim, second])];
  return changesMembers(fault) && (named.length === 0 || named.includes(node));
}

/** The requests of a gap, in rows that no fault and no long silence of the clients interrupts. */
function rowsOf(gap: Gap, calm: readonly Period[], bound: Nanos): [Miss, ...Miss[]][] {
  if (gap.until - gap.from <= bound) return [];
  const rows: [Miss, ...Miss[]][] = [];
  let current: Period | undefined;
  let ended = 0;
  for (const miss of gap.misses) {
    const period = periodAt(calm, miss.sent);
    if (period === undefined) continue;
    if (period === current && miss.sent - ended <= bound / 2) rows.at(-1)?.push(miss);
    else rows.push([miss]);
    [current, ended] = [period, Math.max(ended, miss.ended)];
  }
  return rows;
}

/** Why a correct system may behave so, as words that follow "but". */
function excuseFor(
  standstill: Standstill,
  history: History,
  { destructive = [], nodes }: Allowances,
  mayRefuse: boolean,
): string | undefined {
  const { misses, error, from, node } = standstill;
  const traffic = trafficOf(history);
  const planned = plannedCauseOf(
    error,
    traffic.faults.filter((fault) => fault.from <= from),
    destructive,
  );
  if (planned !== undefined) return `the fault ${planned} may have caused them`;
  if (isOverloaded(standstill, traffic.tracks))
    return "the load may have been more than the system can serve";
  if (node === undefined && !wasAskedEverywhere(standstill, history, nodes))
    return "not every node was asked";
  const isRefused = mayRefuse && !isMostly(misses, ({ symptom }) => isPlain(symptom));
  return isRefused && !cameWithFault(standstill, traffic) ? "look like deliberate refusals" : undefined;
}

/** A state may rightly change for good, as when an item is sold out. So an unknown error needs a fault to convict. */
function mayBeDeliberate(standstill: Standstill, traffic: Traffic): boolean {
  const { misses, error } = standstill;
  if (!isMostly(misses, ({ symptom }) => isPlain(symptom))) return true;
  return (
    misses.some((miss) => miss.error !== "") &&
    symptomOf("fail", error) === "unclear" &&
    !cameWithFault(standstill, traffic)
  );
}

function cameWithFault({ gap }: Standstill, { faults }: Traffic): boolean {
  return faults.some(({ from, until }) => until >= gap.from && from <= gap.misses[0].ended);
}

/** Whether the system also refuses in this way when it is well: earlier, or on several later occasions. */
function isEverydayRefusal({ track, gap, misses }: Standstill): boolean {
  if (isMostly(misses, ({ symptom }) => isPlain(symptom))) return false;
  const pattern = patternOf(commonestErrorOf(misses.filter(({ symptom }) => !isPlain(symptom))) ?? "");
  const alike = track.misses.filter(({ error }) => patternOf(error).startsWith(pattern));
  const occasions = gapsOf({ served: track.succeeded, misses: alike });
  return occasions.length > 2 || (occasions[0] as Gap).from < gap.from;
}

function mayBeRole(error: string): boolean {
  return error.endsWith(DECLARED) || symptomOf("fail", error) === "refused";
}

/** Clients that stay with their nodes may all be talking to followers. A full store is full on every node. */
function wasAskedEverywhere(
  { misses, error, track }: Standstill,
  history: History,
  nodes?: readonly NodeId[],
): boolean {
  const asked = new Set(misses.map(({ node }) => node));
  const healed = history.nemesis.findLast(({ f, type }) => f === "heal-all" && type === "ok");
  const members = healed ? strings(fields(healed.value).nodes) : nodes;
  const peers = members?.filter((member) => serviceOf(member) === serviceOf(misses[0].node));
  if (lacksSpace(error) || peers?.every((peer) => asked.has(peer))) return true;
  if (trafficOf(history).faults.some(changesMembers)) return false;
  return (track.isServedByAll && asked.size > 1) || isMostly(misses, ({ symptom }) => symptom === "silent");
}

/** In an overloaded system, requests wait. Either they come faster than it has ever served them, or a queue had built up. */
function isOverloaded({ track, gap, misses, from, until }: Standstill, tracks: readonly Track[]): boolean {
  const waits = misses.filter(({ sent, ended }) => ended - sent > patienceFor(track.latency)).length;
  const work = tracks.reduce(
    (sum, each) =>
      sum + each.latency * each.misses.filter(({ sent }) => from <= sent && sent <= until).length,
    0,
  );
  const hadQueue = track.misses.some(({ symptom, ended }) => symptom === "held" && ended === gap.from);
  const isWaiting =
    4 * waits >= misses.length || isMostly(misses, ({ sent, ended }) => ended - sent > SECOND / 2);
  return isWaiting && work >= (hadQueue ? BUSY : 1) * (until - from);
}

function isMostly(misses: readonly Miss[], holds: (miss: Miss) => boolean): boolean {
  return 2 * misses.filter(holds).length > misses.length;
}
