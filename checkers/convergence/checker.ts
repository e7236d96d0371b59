/** Compares the final reads of the nodes with each other. Whether their common value is right is for other checkers. */
import type { Anomaly, Checker, Facts } from "../../core/checker.ts";
import { groupBy } from "../../core/history/group.ts";
import type { History } from "../../core/history/history.ts";
import type { Json, Signature } from "../../core/history/op.ts";
import { MILLISECOND } from "../../core/runtime/runtime.ts";
import type { Omission } from "../../core/scope.ts";
import { SPARE_KEY } from "../../core/workload.ts";
import { entriesIn } from "../durability/ledger.ts";
import { Findings } from "../findings.ts";
import { seconds } from "../properties/settling.ts";
import { contrastOf, type Difference, namesOf } from "./contrast.ts";
import {
  differ,
  type FinalKey,
  type FinalReads,
  LONGEST_SETTLE_MS,
  type Patience,
  type Replicas,
  type Sighting,
  USUAL_PATIENCE,
} from "./replicas.ts";

export const CONVERGENCE = "convergence";

/** The most keys whose values a verdict lists. It counts all that differ. */
const MOST_LISTED = 20;

/** With `needsEveryNode`, a node that serves no final read makes the verdict unknown. Otherwise it is only left out. */
export function convergence<S extends Signature>(replicas: Replicas<S>, needsEveryNode = false): Checker<S> {
  return {
    name: CONVERGENCE,
    appliesTo(history) {
      const { keys = [], nodes = [], isRestless } = replicas.finalReads(history) ?? {};
      if (nodes.length > 1) return keys.length > 0;
      return isRestless === true || keys.some(({ sightings }) => differ(sightings));
    },
    check(history) {
      const findings = new Findings();
      const final = replicas.finalReads(history);
      if (final === undefined) return findings.verdict(CONVERGENCE, 0, "final reads");
      const isDue = ({ by }: Sighting): boolean => replicas.isDue(history, by);
      const all = final.keys.filter(({ sightings }) => differ(sightings.filter(isDue)));
      // The workload's own keys show a divergence better than the key that the runner writes.
      const diverged = all.length > 1 ? all.filter(({ key }) => key !== SPARE_KEY) : all;
      const extent =
        diverged.length > 1
          ? { affected: diverged.length, outOf: final.keys.filter(({ key }) => key !== SPARE_KEY).length }
          : {};
      for (const key of diverged)
        findings.addLazily("diverged nodes", "eventual consistency", () =>
          divergence(replicas, history, key.key, proofOf(key, isDue), extent),
        );
      const differences = diverged.slice(0, MOST_LISTED).map((key): Difference => {
        const proof = proofOf(key, isDue);
        return contrastOf(replicas.ledger, key.key, proof, entriesIn(history, replicas.ledger)).difference;
      });
      const { unread } = final;
      const isLacking = needsEveryNode && unread.length > 0;
      const doubt = isLacking
        ? `no final read succeeded on ${namesOf(unread)}`
        : doubtOf(replicas, history, final);
      const isCompared = final.keys.some(({ last }) => last.length > 1);
      const verdict = findings.verdict(CONVERGENCE, final.keys.length, "keys", {
        doubt,
        evidence: { differences },
      });
      const notCompared = [
        ...(unread.length > 0 ? [omissionOf(final)] : []),
        ...(verdict.validity === "valid" && isCompared ? [laterDivergence(final, replicas.patience)] : []),
      ];
      return {
        ...verdict,
        ...(!isCompared && { guarantee: "an unchanging final state" }),
        ...(notCompared.length > 0 && { notCompared }),
      };
    },
  };
}

/** The reads after the deadline that differ: the last of each node, or else the two between which a node has flipped. */
function proofOf({ sightings, last }: FinalKey, isDue: (sighting: Sighting) => boolean): readonly Sighting[] {
  const latest = last.filter(isDue);
  if (differ(latest)) return latest;
  const earlier = sightings.findLast((each) => isDue(each) && each.state !== latest[0]?.state) as Sighting;
  return [earlier, ...latest];
}

function divergence<S extends Signature>(
  replicas: Replicas<S>,
  history: History<S>,
  key: Json,
  proof: readonly Sighting[],
  extent: Facts,
): Omit<Anomaly, "name" | "guarantee"> {
  const { ledger, patience } = replicas;
  const { clause, writes, facts } = contrastOf(ledger, key, proof, entriesIn(history, ledger));
  // The last read of each value stands for the nodes that share it.
  const reads = [...groupBy(proof, ({ state }) => state).values()]
    .map((same) => (same.at(-1) as Sighting).by)
    .sort((a, b) => a.completeIndex - b.completeIndex);
  const since = seconds((reads[0]?.invokeTime ?? 0) - (replicas.finalReads(history)?.calm ?? 0));
  const more = patience.option && ` If the store needs longer, raise workloadOptions.${patience.option}.`;
  return {
    witness: [...writes, ...reads].flatMap(({ invokeIndex, completeIndex }) => [invokeIndex, completeIndex]),
    explanation: `The replicas differ ${since} after the last write and fault: ${clause}. No node has shown a new value for ${seconds(patience.within)}.${more ?? ""}`,
    facts: {
      ...(key !== "" && { key }),
      ...facts,
      difference: clause,
      against: reads[0]?.completeIndex,
      ...extent,
    },
  };
}

/** Why the final reads prove neither that the replicas have converged, nor that they have diverged. */
function doubtOf<S extends Signature>(
  replicas: Replicas<S>,
  history: History<S>,
  { keys, unread, isRestless }: FinalReads,
): string | undefined {
  const open = keys.find(({ last }) => differ(last));
  if (open === undefined) return isRestless ? replicas.whyUndecided(history) : undefined;
  const { clause } = contrastOf(replicas.ledger, open.key, open.last, entriesIn(history, replicas.ledger));
  const answering = open.last.filter(({ by }) => !unread.includes(by.node ?? ""));
  const isSilent = !isRestless && !differ(answering);
  return `${clause}, but ${isSilent ? `${namesOf(unread)} then stopped answering` : replicas.whyUndecided(history)}`;
}

/** No run sees what follows its end, so the scope says for how long the agreement was watched. */
function laterDivergence(
  { keys, changed }: FinalReads,
  { within, stable, option, stableOption: name = option }: Patience,
): Omission {
  const ended = keys
    .flatMap(({ last }) => last)
    .reduce((most, { by }) => Math.max(most, by.completeTime), changed);
  // The planned time is the same in every run, so that a campaign lists this omission once.
  const watched = Math.min(stable, ended - changed);
  const longer = 2 * Math.ceil(Math.max(within, USUAL_PATIENCE.within) / MILLISECOND);
  return {
    what: "a later divergence of the replicas",
    why:
      watched > 0
        ? `the final reads ended when the replicas had agreed for ${seconds(watched)}`
        : "the final reads ended as soon as the replicas agreed",
    ...(name && {
      remedy: `To read for longer, add \`--set workloadOptions.${name}=${Math.min(longer, LONGEST_SETTLE_MS)}\`.`,
    }),
    isRoutine: true,
  };
}

function omissionOf({ keys, unread }: FinalReads): Omission {
  const isPartly = keys.some(({ last }) => last.some(({ by }) => unread.includes(by.node ?? "")));
  return {
    what: `the final state of ${namesOf(unread)}`,
    why: `${unread.length > 1 ? "these nodes" : "this node"} served ${isPartly ? "only a part of the final reads" : "no final read"}`,
  };
}
