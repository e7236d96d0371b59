/** What became of the operations that prove a violation: on their way into the log, and on the way to their answers. */

import type { Operation } from "../../../core/history/history.ts";
import type { Nanos } from "../../../core/history/op.ts";
import type { Deed } from "../../../reports/explain/scene.ts";
import { at, capital, counted, listed, whose } from "../../../reports/html/format.ts";
import { tellShown } from "../../etcd/explain/revisions.ts";
import { mayBeOld, mistakeOf, tellAssurance, tellMixup, tellPages } from "./clients.ts";
import { tellDirtyReads, tellDrift, tellOrphans } from "./consequences.ts";
import { copyOf } from "./disks.ts";
import { tellSeniority } from "./elections.ts";
import { tellWhyBehind } from "./lag.ts";
import { LEASED, renewedBy } from "./leases.ts";
import { type Entry, tellJourney, tellLag, tellPreparation, tellReplay } from "./operation-traces.ts";
import { tellRights } from "./permissions.ts";
import { tellReplication } from "./replication.ts";
import type { Told } from "./told.ts";
import { snapshotBefore, tellCatchUp } from "./watches.ts";

/** Anomalies of answers that were older than they had to be. */
const STALE: ReadonlySet<string> = new Set([
  "stale read",
  "stale value",
  "stale observation",
  "own write not read",
]);

/** The anomaly of a request that the log does not hold as it was sent. */
export const CHANGED = "acknowledged, not carried out as sent";

/** By the time at which it mattered. `concerned` are the operations that prove it, and the one that it is about. */
export function tellOperations(told: Told, concerned: readonly Operation[]): Deed[] {
  const { run, scene, journeys, exchanges, anomaly, witness, placeOf, answeredAt } = told;
  const of = (operation: Operation, sentences: readonly string[]): Deed[] =>
    sentences.map((sentence) => ({ time: answeredAt(operation), sentence }));
  const last = witness.at(-1);
  const isOld = (operation: Operation): boolean => mayBeOld(exchanges, operation);
  return [
    ...concerned.flatMap((operation) => [
      ...[mistakeOf(run, exchanges, operation)].filter((mistake) => mistake !== undefined),
      ...of(operation, tellMixup(run, { exchanges, journeys }, operation)),
      ...journeys
        .entriesOf(operation)
        .flatMap((entry) => [
          ...confirmedByFew(told, operation, entry),
          ...(goneAfterRestart(told, operation, entry) ?? []),
        ]),
      ...tellReplication(told, operation),
      ...tellJourney(run, journeys, operation, scene),
      ...(anomaly.guarantee === "reads at a revision" ? of(operation, tellPages(exchanges, operation)) : []),
    ]),
    ...tellStaleRead(told),
    ...(last === undefined ? [] : of(last, tellRenewal(told, last))),
    ...(anomaly.guarantee.startsWith("authorization") ? tellRights(told) : []),
    ...tellShown(told),
    ...(anomaly.name === "past leader" ? tellSeniority(told) : []),
    ...(anomaly.guarantee.startsWith("watch") ? tellCatchUp(run, anomaly, witness) : []),
    ...snapshotBefore(run, anomaly, witness).map((sentence) => ({ time: told.until, sentence })),
    ...witness.flatMap((operation) =>
      of(
        operation,
        tellLag([operation], witness, placeOf, isOld, (node, entry) =>
          tellWhyBehind(
            run,
            node,
            entry,
            (LEASED.has(operation.f) ? renewedBy(run, operation)?.time : undefined) ?? answeredAt(operation),
          ),
        ),
      ),
    ),
    ...tellPrejudged(told),
    ...(anomaly.name === "missing account" ? tellPreparation(run) : []),
    ...tellReplay(
      run,
      told.until,
      ({ detail }) =>
        detail.did === "auth-enable" ||
        witness.some((op) => placeOf(op)?.entries.includes(Number(detail.index))),
    ),
  ];
}

/** How the node that gave a stale answer had made sure that it was not. */
export function tellStaleRead(told: Told): Deed[] {
  const { run, scene, journeys, exchanges, anomaly, witness, answeredAt } = told;
  const last = witness.at(-1);
  if (last === undefined || !STALE.has(anomaly.name) || scene.nodes.length === 1) return [];
  // Where stores differ, the freshest answer can be wrong.
  if ([tellOrphans, tellDirtyReads, tellDrift].some((tell) => tell(told).length > 0)) return [];
  const known = { nodes: scene.nodes, journeys, exchanges, led: ledTerm(told, last) };
  return tellAssurance(run, last, known).map((sentence) => ({ time: answeredAt(last), sentence }));
}

/** Of a request that the log does not hold as it was sent: how far its node was when it took it. */
function tellPrejudged({ run, witness, exchanges, journeys, placeOf }: Told): Deed[] {
  const anomalies = run.result?.verdicts.flatMap((verdict) => verdict.anomalies) ?? [];
  return witness.flatMap((operation) => {
    const { node = "" } = operation;
    const taken = exchanges
      .requestsOf(operation)
      .find(({ sent }) => anomalies.some(({ name, time }) => name === CHANGED && time === sent))?.arrived;
    const reached = typeof taken === "number" ? journeys.reached(node, taken) : undefined;
    const own = placeOf(operation)?.entries[0] ?? 0;
    return witness.flatMap((other) => {
      const entry = placeOf(other)?.entries.at(-1) ?? 0;
      if (typeof taken !== "number" || reached === undefined || entry <= reached || entry >= own) return [];
      const state = `When ${whose(operation)} reached ${node}, at ${at(taken)}, ${node} had carried out the log up to entry ${reached} only, and not yet ${whose(other)}, entry ${entry}: its answer fits that state, not the one at its own place in the log, entry ${own}.`;
      return { time: taken, sentence: [state, ...tellWhyBehind(run, node, entry, taken)].join(" ") };
    });
  });
}

/** The term that a node led when it answered; undefined if it did not take itself for the leader. */
function ledTerm({ beliefs, answeredAt }: Told, operation: Operation): number | undefined {
  const held = operation.node === undefined ? undefined : beliefs.of(operation.node, answeredAt(operation));
  return held?.role === "leader" ? held.term : undefined;
}

/** That a write was confirmed when too few nodes had its entry on their disks to make it last. */
function confirmedByFew({ run, scene: { nodes } }: Told, operation: Operation, { index, by }: Entry): Deed[] {
  const isKnown = run.trace.some(({ kind }) => kind === "written");
  if (operation.type !== "ok" || !isKnown || run.plan.faults.includes("membership")) return [];
  const [node, time] = [...by].reduce<readonly [string, Nanos]>(
    (first, each) => (each[1] < first[1] ? each : first),
    ["", Number.POSITIVE_INFINITY],
  );
  const holders = nodes.filter((each) => copyOf(run, each, index, time)?.synced !== undefined);
  const majority = Math.floor(nodes.length / 2) + 1;
  if (holders.length >= majority) return [];
  return [
    {
      time,
      sentence: `When ${node} carried out ${whose(operation)}, entry ${index}, at ${at(time)}, ${holders.length === 0 ? "no node" : `only ${listed(holders)}`} had that entry on ${holders.length > 1 ? "their disks" : "its disk"}; an entry may be carried out and confirmed only once ${nodes.length === 1 ? "it is there" : `${majority} of ${counted(nodes.length, "node")} have it`}.`,
    },
  ];
}

/** That a node which had carried out a write that was confirmed had lost its entry when it was started again. */
export function goneAfterRestart(
  { run, until }: Pick<Told, "run" | "until">,
  operation: Operation,
  { index, by }: Entry,
): Deed[] | undefined {
  // A member that is added anew begins with an empty disk.
  if (run.plan.faults.includes("membership")) return undefined;
  const start = run.trace.find(
    ({ kind, node, time, detail }) =>
      kind === "recovered" &&
      time > (by.get(node) ?? Number.POSITIVE_INFINITY) &&
      time <= until &&
      Number(detail.last) < index,
  );
  if (operation.type !== "ok" || start === undefined) return undefined;
  const { node, time, detail } = start;
  return [
    {
      time,
      sentence: `When ${node} had been started again, at ${at(time)}, its log ended at entry ${String(detail.last)}: ${whose(operation)}, entry ${index}, was gone there.`,
    },
  ];
}

/**
 * Of an answer that is wrong though its node was not behind: what it knew. To be told if nothing else explains it.
 */
export function tellKnown({ run, anomaly, journeys, exchanges, witness, placeOf }: Told): Deed[] {
  const last = witness.at(-1);
  const [answer] = last === undefined ? [] : exchanges.answersTo(last);
  if (last === undefined || answer === undefined || last.type !== "ok") return [];
  const { node = "" } = last;
  const own = journeys.entriesOf(last)[0]?.index;
  const reached = journeys.reached(node, answer.sent, answer.what) ?? 0;
  const isBefore = own === undefined || (reached < own && !anomaly.explanation.includes("read a range"));
  const known = witness.flatMap((operation) => {
    const entry = operation === last ? undefined : placeOf(operation)?.entries.at(-1);
    return entry === undefined || entry > (isBefore ? reached : own)
      ? []
      : `${whose(operation)} of ${at(operation.invokeTime)} (entry ${entry})`;
  });
  if (known.length === 0 || known.length < witness.length - 1) return [];
  const writes = run.history.client.filter((op) => op !== last && journeys.entriesOf(op).length > 0);
  // In a cycle, the earlier transaction has read a range without a key of the later one, too, and rightly.
  const [, key] =
    [...anomaly.explanation.matchAll(/read a range without ([^\s,]+)/g)].find(([, missing]) => {
      const creator = writes.find(({ input }) => JSON.stringify(input).includes(`"${missing}"`));
      return (
        creator !== undefined && placeOf(creator)?.entries.at(-1) === (own === undefined ? reached : own - 1)
      );
    }) ?? [];
  const phantom =
    key !== undefined
      ? ` The key that its range wrongly left out, ${key}, had just been created, by the newest change that the store had then.`
      : "";
  const began = `${whose(last)} of ${at(last.invokeTime)}`;
  const knew = isBefore
    ? `When ${node} answered ${own === undefined ? "" : "the first request of "}${began}, it had carried out ${listed(known)}`
    : `${capital(began)} is entry ${own} of the log, after ${listed(known)}`;
  return [
    {
      time: answer.sent,
      sentence: `${knew}: the node was not behind, so lag does not explain its answer.${phantom}`,
    },
  ];
}

/** Whose answer about a lease the last one of the proof was, if a follower had passed it on. */
export function tellPassedOn({ run, witness }: Told): Deed[] {
  const last = witness.at(-1);
  const answer = last?.type === "ok" && LEASED.has(last.f) ? renewedBy(run, last) : undefined;
  if (last === undefined || answer === undefined) return [];
  const { node, time } = answer;
  const sentence = `${last.node} passed ${whose(last)} of ${at(last.invokeTime)} on to the leader, ${node}: the answer is what ${node} said at ${at(time)}.`;
  return [{ time, sentence }];
}

/** That a leader renewed a lease at once, and missed what had been confirmed meanwhile; or that it missed nothing. */
function tellRenewal({ run, exchanges, witness, placeOf }: Told, operation: Operation): string[] {
  if (operation.f !== "keepalive" || operation.type !== "ok") return [];
  const revoke = witness.find(({ f }) => f === "revoke");
  const entry = revoke && placeOf(revoke)?.entries.at(-1);
  const { node: leader, reached = 0 } = placeOf(operation) ?? {};
  if (revoke !== undefined && entry !== undefined && reached >= entry)
    return [
      `When ${leader} renewed the lease, it had carried out ${whose(revoke)}, entry ${entry}, already: it renewed a lease that did not exist any more.`,
    ];
  const own = exchanges.lastAnswerTo(operation);
  const renewal = renewedBy(run, operation);
  const [node, asked, answered] =
    renewal === undefined
      ? [operation.node, own && exchanges.requestOf(own)?.arrived, own?.sent]
      : [renewal.node, renewal.asked, renewal.time];
  if (answered === undefined || asked !== answered) return [];
  return [
    `${node}, acting as the leader, answered for the lease as soon as the request arrived, at ${at(answered)}: it should have heard from a majority first that it still leads, and carried out all that had been committed when it was asked.`,
  ];
}
