/** A violation in one sentence, for somebody who has never heard of any of this. */
import type { Anomaly } from "../../core/checker.ts";
import { fields, strings } from "../../core/history/fault-spans.ts";
import type { Operation } from "../../core/history/history.ts";
import { mistakeOf, tellMixup } from "../../systems/raftkv/explain/clients.ts";
import { tellDirtyReads, tellDrift } from "../../systems/raftkv/explain/consequences.ts";
import { tellSeniority } from "../../systems/raftkv/explain/elections.ts";
import type { Rivals } from "../../systems/raftkv/explain/leader-views.ts";
import { splits } from "../../systems/raftkv/explain/operation-traces.ts";
import { deletedAfter, goneAfterRestart } from "../../systems/raftkv/explain/operations.ts";
import { ruleOf } from "../../systems/raftkv/explain/raft-rules.ts";
import { doubt } from "../../systems/raftkv/explain/value-origin.ts";
import { listed } from "../html/format.ts";
import { meaning } from "./glossary.ts";
import type { Told } from "./scene.ts";

export function headline(told: Told, rivals: Rivals | undefined, finding: Finding | undefined): string {
  const { run, anomaly } = told;
  const entry = meaning(anomaly.name);
  if (entry === undefined) {
    const unnoticed =
      run.history.client.length > 0
        ? ", though the answers to clients in this run do not contradict each other"
        : "";
    if (anomaly.witness.length > 0)
      return `A promise was broken: ${anomaly.guarantee} does not hold (${anomaly.name}).`;
    const demands = demandedOf(told);
    return demands === undefined
      ? `A rule inside the cluster was broken${unnoticed}: ${ruleOf(anomaly.name)?.demands ?? anomaly.guarantee} (${anomaly.name}).`
      : `A rule inside the cluster was broken${unnoticed}: ${demands}. That showed when another rule broke (${anomaly.name}).`;
  }
  const name = (rivals === undefined ? undefined : entry.ofTwoLeaders) ?? entry.known ?? anomaly.name;
  if (finding !== undefined)
    return `${finding.isByClient ? "A client, not the store, broke a promise" : "A promise was broken"}: ${finding.what} (${finding.known ?? `seen as: ${name}`}).`;
  return `A promise was broken: ${whatBroke(told, anomaly)} (${name}).`;
}

/** What an anomaly means, as a clause; undefined if the glossary does not have it. */
export function whatBroke({ run, scene }: Pick<Told, "run" | "scene">, anomaly: Anomaly): string | undefined {
  const usual = meaning(anomaly.name)?.what;
  if (usual === undefined || anomaly.name !== "no recovery") return usual;
  const given = fields(run.history.events[anomaly.witness.at(-1) ?? -1]?.value ?? null);
  const unserving = strings(given.unserving);
  // "nodes took no writes again": if the others did, it names those that did not.
  const isOnlyPart = unserving.length > 0 && unserving.length < scene.nodes.length;
  const what = isOnlyPart ? usual.replace(/^nodes/, listed(unserving)) : usual;
  const whole = `though ${isOnlyPart ? "they were" : "a majority of them was"} up and connected`;
  return given.core === undefined
    ? what
    : what.replace("again after the cluster had been healed", `any more, ${whole}`);
}

/** The rule that was broken first, if that is none of those by which the violation was seen. */
export function demandedOf({ forbidden, anomaly }: Pick<Told, "forbidden" | "anomaly">): string | undefined {
  const [first] = forbidden;
  return first === undefined || first.rules.includes(anomaly.name)
    ? undefined
    : (first.demands ?? ruleOf(first.rules[0] ?? "")?.demands);
}

/** What broke, where more is known of that than the checker says. */
export interface Finding {
  readonly what: string;
  /** What had been promised instead: a sentence. */
  readonly promise: string;
  /** Its name in the literature, if the checker's does not fit. */
  readonly known?: string;
  readonly isByClient?: boolean;
}

/** Checkers that take all answers for those of one store: what they call it says little if there were two. */
const REVISIONS: ReadonlySet<string> = new Set(["revisions", "linearizable", "etcd"]);

const ONCE = "A write that was confirmed has taken effect, once.";

export function findingOf(
  told: Told,
  rivals: Rivals | undefined,
  concerned: readonly Operation[],
): Finding | undefined {
  return byClient(told, concerned) ?? byNode(told, rivals, concerned);
}

/** What a client did wrong, if the violation comes from that. */
function byClient(
  { run, exchanges, journeys, anomaly }: Told,
  concerned: readonly Operation[],
): Finding | undefined {
  const promise =
    "A client makes the request that it was asked to, no weaker one, and a write once only; it reports what it was answered to that very request, and says so if it does not know.";
  for (const operation of concerned) {
    const mistake = mistakeOf(run, exchanges, operation);
    if (mistake !== undefined) return { what: mistake.what, promise, isByClient: true };
  }
  const tookEffect = (operation: Operation): boolean =>
    anomaly.name === "aborted read" ||
    journeys.entriesOf(operation).some(({ refused }) => refused === undefined);
  const errors = [
    ...concerned.flatMap((operation) =>
      operation.type === "fail" && tookEffect(operation) ? operation.error : [],
    ),
    ...(anomaly.name === "failed yet applied" ? [anomaly.explanation] : []),
  ];
  return errors.some((error) => doubt(error).length > 0)
    ? {
        what: "a client reported a write as failed for good, though it could not know that, and the write took effect",
        promise,
        isByClient: true,
      }
    : undefined;
}

/** What became of an operation inside the cluster, where that says more than what clients saw of it. */
function byNode(
  told: Told,
  rivals: Rivals | undefined,
  concerned: readonly Operation[],
): Finding | undefined {
  const { run, scene, journeys, exchanges, anomaly, witness, until } = told;
  const isMixedUp = concerned.some(
    (operation) => tellMixup(run, { exchanges, journeys }, operation).length > 0,
  );
  if (isMixedUp)
    return {
      what: "a client was given the outcome of another request than its own",
      promise: "Whoever asks for something is told what became of that, and of nothing else.",
      known: "mixed-up answers",
    };
  if (concerned.some((operation) => journeys.repeated(operation).length > 1))
    return {
      what: "one write was carried out more than once",
      promise:
        "One request is carried out once at most: a second time may undo what came between, even if it does no harm in this run.",
      known: "duplicate write",
    };
  const confirmed = witness.filter(({ type }) => type === "ok");
  const isGone = confirmed.some((operation) =>
    journeys.entriesOf(operation).some((entry) => goneAfterRestart(told, operation, entry) !== undefined),
  );
  if (isGone)
    return {
      what: "a write was confirmed to its client, and was gone after a restart",
      promise: ONCE,
      known: "lost write",
    };
  const isReplaced = confirmed.some((operation) =>
    journeys
      .entriesOf(operation)
      .some((entry) => scene.nodes.some((node) => journeys.insteadOf(entry, node) !== undefined)),
  );
  // That each of two leaders has a log of its own says it better.
  if (isReplaced && rivals === undefined)
    return {
      what: "a write was confirmed to its client, but at least one node carried out another entry in its place",
      promise: ONCE,
      known: "lost write",
    };
  if (tellDirtyReads(told).length > 0)
    return {
      what: "a client was answered from a store that held a write which was never committed",
      promise: "A node carries out committed entries only, so that all nodes go through the same states.",
      known: "dirty read",
    };
  if (
    anomaly.name === "lost update" &&
    anomaly.guarantee === "transaction guards" &&
    told.verdict.checker === "etcd"
  )
    return {
      what: "a transaction was told that its conditions held although one of them did not",
      promise: "The conditions of a transaction are judged as they were sent, by the state right before it.",
      known: "guard that should have failed",
    };
  if (deletedAfter(told) !== undefined)
    return {
      what: "a client that asked for an old state of the store was shown another",
      promise: "A read at a revision shows what was there at that revision, whatever came after it.",
      known: "wrong revision read",
    };
  if (anomaly.name === "past leader" && tellSeniority(told).length > 0)
    return {
      what: "a client was shown a candidate as the leader of an election who still had to wait",
      promise: "The candidate who has waited longest leads, and an observer is shown that one.",
      known: "wrong leader shown",
    };
  if (anomaly.name === "lock without ownership")
    return {
      what: meaning(anomaly.name)?.what ?? anomaly.name,
      promise:
        "A lock is given only to a client whose key is the first in its queue: nothing else keeps others out.",
      known: anomaly.name,
    };
  const isDrifted = rivals === undefined && REVISIONS.has(told.verdict.checker) && tellDrift(told).length > 0;
  return isDrifted ||
    (anomaly.guarantee === "reads at a revision" && splits(run).some(({ time }) => time <= until))
    ? {
        what: "there were different data for the same moment of the store's history, and clients were shown both",
        promise:
          "Nodes that have carried out the same entries are at the same revision, and hold the same data.",
        known: "diverged state",
      }
    : undefined;
}
