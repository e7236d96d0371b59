/** What broke, where the inside of the cluster says more of that than the checker does. */

import type { Operation } from "../../../core/history/history.ts";
import { meaning } from "../../../reports/explain/glossary.ts";
import { headline } from "../../../reports/explain/headline.ts";
import { anomalies } from "../../etcd/explain/explainer.ts";
import {
  byErrors,
  byResponses,
  CLIENTS_PROMISE,
  type Finding,
  findingWords,
} from "../../etcd/explain/findings.ts";
import { mistakeOf, tellMixup } from "./clients.ts";
import { tellDirtyReads, tellDrift } from "./consequences.ts";
import { tellSeniority } from "./elections.ts";
import type { Rivals } from "./leader-views.ts";
import { splits } from "./operation-traces.ts";
import { goneAfterRestart } from "./operations.ts";
import { ruleOf } from "./raft-rules.ts";
import type { Told } from "./told.ts";

export function tellHeadline(told: Told, rivals: Rivals | undefined, finding: Finding | undefined): string {
  const { run, anomaly } = told;
  const entry = meaning(anomaly.name);
  if (entry === undefined) {
    if (anomaly.witness.length > 0) return headline(told, anomalies);
    const unnoticed =
      run.history.client.length > 0
        ? ", though the answers to clients in this run do not contradict each other"
        : "";
    const demands = demandedOf(told);
    return demands === undefined
      ? `A rule inside the cluster was broken${unnoticed}: ${ruleOf(anomaly.name)?.demands ?? anomaly.guarantee} (${anomaly.name}).`
      : `A rule inside the cluster was broken${unnoticed}: ${demands}. That showed when another rule broke (${anomaly.name}).`;
  }
  const name = (rivals === undefined ? undefined : entry.ofTwoLeaders) ?? entry.known ?? anomaly.name;
  return finding === undefined ? headline(told, anomalies, name) : findingWords(finding, name);
}

/** The rule that was broken first, if that is none of those by which the violation was seen. */
export function demandedOf({ forbidden, anomaly }: Pick<Told, "forbidden" | "anomaly">): string | undefined {
  const [first] = forbidden;
  return first === undefined || first.rules.includes(anomaly.name)
    ? undefined
    : (first.demands ?? ruleOf(first.rules[0] ?? "")?.demands);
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
  for (const operation of concerned) {
    const mistake = mistakeOf(run, exchanges, operation);
    if (mistake !== undefined) return { what: mistake.what, promise: CLIENTS_PROMISE, isByClient: true };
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
  return byErrors(errors);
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
  const seen = byResponses(told);
  if (seen !== undefined) return seen;
  if (anomaly.name === "past leader" && tellSeniority(told).length > 0)
    return {
      what: "a client was shown a candidate as the leader of an election who still had to wait",
      promise: "The candidate who has waited longest leads, and an observer is shown that one.",
      known: "wrong leader shown",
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
