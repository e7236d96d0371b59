/** The one line that names a failure, wherever it is shown. */
import { classOf } from "../../checkers/classes.ts";
import { lastHeal } from "../../checkers/durability/losses.ts";
import type { Anomaly } from "../../core/checker.ts";
import type { Operation } from "../../core/history/history.ts";
import { exceedsQuota, takesSpace } from "../../core/timeline/symptoms.ts";
import { capital, lasting, listed } from "../html/format.ts";
import { allRivals, isSplit, rivalsOf } from "./circumstances.ts";
import { failedRecoveryOf } from "./consensus/recovery.ts";
import { failedMajorityOf, stuckIn } from "./consensus/stuck.ts";
import { afterLoss, lossBeforeCrash } from "./crash.ts";
import type { Explainer, Explanation } from "./explainer.ts";
import { type Wording, wordingOf } from "./glossary.ts";
import type { Incident, Recording } from "./incident.ts";
import type { Narrative } from "./narratives/narrative.ts";
import { inTerms } from "./raft.ts";
import { filled, firstWords } from "./values.ts";

export interface Headline {
  /** The anomaly's standard name: "Split brain". */
  readonly title: string;
  /** The title with the concrete values, without a full stop: "Split brain: two writes were acknowledged with revision 101". */
  readonly headline: string;
}

/** An anomaly by itself: its standard name, with its values. */
export interface Statement {
  readonly title: string;
  readonly clause: string;
  /** Its class (checkers/classes.ts), unless its facts show that the checker's name does not fit. */
  readonly standard?: string | undefined;
  /** Its title if two leaders caused it, unless that is the same. */
  readonly ofTwoLeaders?: string | undefined;
  /** Whether the clause is the checker's whole explanation. */
  readonly isWhole?: boolean;
  /** Whether the clause has values from the anomaly's facts. */
  readonly isConcrete?: boolean;
}

/** The longest explanation, in characters, that may be the headline: instead of a glossary clause, and if there is none. */
const SHORT = 100;
const LONG = 150;
const FIRST_WORDS = 12;
const DIVERGED: readonly string[] = ["duplicate revision", "divergent history", "replica divergence"];
const LOST: readonly string[] = ["lost write", "lost effect"];
/** The anomalies in which a register has an older value, and their title if the newer write was a delete. */
const RETURNING: readonly string[] = ["stale read", "lost write", "cas that should have failed"];
const DELETED = "Deleted key returned";
const MISSES: readonly string[] = ["stale read", "value below the bounds"];

/** The system's words come first, then what the leaders show, then the narrative's, and last the checker's. */
export function headlineOf(
  incident: Incident<Recording>,
  said: Statement,
  narrative: Pick<Narrative, "title" | "clause"> | undefined,
  own: Explanation,
): Headline {
  const hasTwoSides = allRivals(incident).some((pair) => !pair.newer.isInferred && isSplit(incident, pair));
  const named = own.title ?? (hasTwoSides ? said.ofTwoLeaders : undefined) ?? narrative?.title;
  const isLost =
    !narrative &&
    said.title !== DELETED &&
    MISSES.includes(said.standard ?? "") &&
    isMissedToTheEnd(incident);
  const title = named ?? (isLost ? "Lost write" : isAtQuota(incident) ? "Storage quota reached" : said.title);
  const clause =
    narrative?.clause ??
    majorityClause(incident) ??
    leaderChange(incident, isLost ? "lost write" : said.standard) + said.clause;
  const stuck = stuckIn(incident);
  const isNamed = !failedMajorityOf(incident) && String(incident.anomaly.facts?.nodes) === stuck?.node;
  const cause = stuck === undefined || isNamed ? "" : `${stuck.node} is stuck, and `;
  const after = afterLoss(lossBeforeCrash(incident));
  // A checker may name a setting under which it would accept the history.
  const { advice } = incident.anomaly.facts ?? {};
  const remedy = typeof advice === "string" ? `; ${advice}` : "";
  return {
    title,
    headline: own.headline ?? `${title}: ${cause}${clause}${after}${inTerms(incident)}${remedy}`,
  };
}

/** Whether the store has stopped serving because its data has reached a quota that no fault has lowered. */
function isAtQuota({ anomaly: { guarantee, facts }, scene, window }: Incident<Recording>): boolean {
  const error = facts?.error ?? facts?.lastError ?? window.culprit?.error ?? "";
  return guarantee === "liveness" && exceedsQuota(String(error)) && !scene.spans.some(takesSpace);
}

/** A follower that refuses requests counts as serving, so the checker may name only the leader of a majority. */
function majorityClause(incident: Incident<Recording>): string | undefined {
  const majority = failedMajorityOf(incident);
  const { limitNs } = incident.anomaly.facts ?? {};
  if (majority === undefined || typeof limitNs !== "number") return undefined;
  const cut = failedRecoveryOf(incident);
  const without = cut === undefined ? "" : ` with ${listed(cut.away)} cut off`;
  return `a majority (${listed(majority)}) did not serve for ${lasting(limitNs)}${without}`;
}

/** It says how much is affected, and whether the checker only inferred what happened. */
export function statementOf(anomaly: Anomaly, glossary?: Explainer["anomalies"]): Statement {
  const { wording, standard, split } = entryOf(anomaly, glossary);
  const ofTwoLeaders = split ? capital(split) : DIVERGED.includes(standard ?? "") ? "Split brain" : undefined;
  const plain = { ...clauseOf(anomaly, wording), title: wording[0], standard, ofTwoLeaders };
  const { inferred, affected, outOf, keptBy } = anomaly.facts ?? {};
  if (inferred === true)
    return { title: "Wrong response", clause: `one explanation is that ${plain.clause}`, ofTwoLeaders };
  if (typeof affected !== "number" || typeof outOf !== "number" || outOf < 2) return plain;
  const share = affected === outOf ? `all ${outOf}` : `${affected} of ${outOf}`;
  const isLost = LOST.includes(standard ?? "") && keptBy === undefined;
  return { ...plain, clause: `${plain.clause} (${share} ${isLost ? "lost" : "affected"})` };
}

/**
 * The first clause of the glossary for which the anomaly has values; else the checker's explanation if it is short;
 * else a clause without values; else the beginning of the explanation. What an observer says of a node is more exact
 * than the glossary, so it comes first if it is short.
 */
function clauseOf(
  { facts = {}, explanation, guarantee }: Anomaly,
  [, ...clauses]: Wording,
): Omit<Statement, "title"> {
  const fitting = clauses.flatMap((clause) => filled(clause, facts) ?? []);
  const concrete = fitting.find((clause) => !clauses.includes(clause));
  const whole = explanation.endsWith(".") ? explanation.slice(0, -1) : explanation;
  const isShort = whole.length <= (fitting.length > 0 ? SHORT : LONG);
  const isObserved = facts.node !== undefined && facts.error === undefined;
  if (isShort && whole !== "" && (concrete === undefined || isObserved))
    return { clause: whole, isWhole: true };
  if (concrete !== undefined) return { clause: concrete, isConcrete: true };
  const beginning = clauses.length === 0 ? firstWords(whole, FIRST_WORDS) : "";
  return { clause: fitting[0] ?? (beginning || `a violation of ${guarantee}`) };
}

function entryOf(
  { name, facts }: Anomaly,
  glossary: Explainer["anomalies"] = {},
): { wording: Wording; standard?: string; split?: string | undefined } {
  const entry = Object.hasOwn(glossary, name) ? glossary[name] : undefined;
  if (entry !== undefined) {
    const { known, what, ofTwoLeaders: split } = entry;
    return {
      wording: [capital(known ?? name), what],
      standard: classOf(known?.toLowerCase() ?? name),
      split,
    };
  }
  // The name of an assertion is its message, and that of a final comparison has the part in it.
  if (facts?.assertion !== undefined) return { wording: ["Assertion failed"] };
  if (facts?.part !== undefined && facts.actual === undefined)
    return {
      wording: [
        "Replica divergence",
        "after entry {index}, {node} differs from {peers} in {part}",
        "after entry {index}, the nodes differ in {part}",
      ],
      standard: "replica divergence",
    };
  if (facts?.mayReturn === true)
    return {
      wording: [
        "Stale read or lost write",
        "a read missed element {element}, and the run ended before its final reads",
      ],
    };
  if (facts?.isWrittenLater === true)
    return {
      wording: ["Future read", "{value} was observed[ in {key}] before its write was invoked"],
      standard: classOf(name),
    };
  if (facts?.keptBy !== undefined)
    return {
      wording: ["Replica divergence", "in the end, {keptBy} has element {element} and {lackedBy} does not"],
      standard: classOf(name),
    };
  if (facts?.newerValue === null && (facts.value ?? null) !== null && RETURNING.includes(name))
    return {
      wording: [
        DELETED,
        "{key} had its old value {value} after it was deleted",
        "{value} was back after a delete",
      ],
      standard: classOf(name),
    };
  // etcd's checker calls every comparison that wrongly held a lost update, though no update need have been missed.
  if (facts?.operator !== undefined)
    return {
      wording: [
        "Wrong comparison",
        "a transaction succeeded although {target}({key}) {operator} {operand} is false",
      ],
    };
  return { wording: wordingOf(name) ?? [capital(name)], standard: classOf(name) };
}

/**
 * A read that misses a write is stale. If every final read misses it, after a fault, the write is lost. This is for
 * the workloads that have no checker of durability, whose anomalies have that name already.
 */
function isMissedToTheEnd({
  run: { history },
  scene,
  window: { culprit, against },
}: Incident<Recording>): boolean {
  const healed = history.columns.unfinished ? undefined : lastHeal(history);
  if (culprit === undefined || healed === undefined || culprit.invokeIndex < healed.index) return false;
  if (!scene.spans.some(({ until }) => until >= (against?.invokeTime ?? 0))) return false;
  const same = (part: (operation: Operation) => unknown, other: Operation): boolean =>
    JSON.stringify(part(other)) === JSON.stringify(part(culprit));
  return history
    .byFunction(culprit.f)
    .filter((read) => read.type === "ok" && read.invokeIndex > healed.index)
    .filter((read) => same(({ key, input }) => [key, input], read))
    .every((read) => same(({ output }) => output, read));
}

/** The change of leader that lies between the two operations of a stale read or a lost write. */
function leaderChange(incident: Incident<Recording>, standard: string | undefined): string {
  const { culprit, against } = incident.window;
  if (culprit === undefined || against === undefined || culprit.node === against.node) return "";
  if (standard === "stale read") {
    const isOld = allRivals(incident).some(
      ({ older, newer, from, until }) =>
        older.node === culprit.node &&
        (older.term < newer.term || older.isEndInferred) &&
        from <= culprit.invokeTime &&
        culprit.invokeTime <= until,
    );
    return isOld ? "on the old leader, " : "";
  }
  const last = incident.scene.leaderships.findLast(({ from }) => from <= culprit.completeTime);
  const isPromoted =
    last?.term === 0 &&
    last.from > 0 &&
    last.isElected !== false &&
    !last.isInferred &&
    last.node === culprit.node;
  return standard === "lost write" &&
    isPromoted &&
    (last.from > against.invokeTime || rivalsOf(incident)?.older.node === against.node)
    ? "after a failover, "
    : "";
}
