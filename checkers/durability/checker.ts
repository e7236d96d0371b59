/** Durability: what was acknowledged is still there once the faults are over. */

import { Budget, type Checker } from "../../core/checker.ts";
import type { History } from "../../core/history/history.ts";
import type { Json, Signature } from "../../core/history/op.ts";
import { DURABILITY } from "../../core/result/failure.ts";
import type { Omission } from "../../core/scope.ts";
import { type Patience, Replicas } from "../convergence/replicas.ts";
import { Findings, who } from "../findings.ts";
import { seconds } from "../properties/settling.ts";
import { ruledOutBy } from "../transactions/models.ts";
import { type Entries, entriesIn, type Ledger, type Read } from "./ledger.ts";
import { isAcknowledged, type Loss, lastHeal, lossesIn, type Track, tracksOf } from "./losses.ts";

/** The most lost writes that a verdict lists. It counts all of them. */
const MOST_LISTED = 200;

/**
 * What a read must show. "fresh": all that was acknowledged before it. "eventual": the same after the replicas' deadline.
 * Otherwise reads may be stale for good, and a write that they lack is a violation only if this checker objects too.
 */
export type Freshness<S extends Signature> = "fresh" | "eventual" | Checker<S>;

/** For transactions under these consistency models, which `checker` checks. */
export function freshnessUnder<S extends Signature>(
  models: readonly string[],
  checker: Checker<S>,
): Freshness<S> {
  const strict = ruledOutBy("G-single-item-realtime");
  return models.some((model) => strict.has(model)) ? "fresh" : checker;
}

export interface Durability<S extends Signature> extends Checker<S> {
  readonly replicas: Replicas<S>;
  /** The keys that any operation has tried to write. */
  written(history: History<S>): Json[];
  /** The keys whose reads lack a write that they may yet show. */
  stale(history: History<S>): Json[];
}

export function durability<S extends Signature>(
  ledger: Ledger<S>,
  freshness: Freshness<S> = "fresh",
  patience?: Patience,
): Durability<S> {
  const replicas = new Replicas(ledger, patience);
  const { isList = false, isTransactional = false } = ledger;
  const studies = new WeakMap<History<S>, Study>();
  const studyOf = (history: History<S>): Study => {
    const study = studies.get(history) ?? studied(history, ledger, freshness === "eventual");
    studies.set(history, study);
    return study;
  };
  /** Without a real-time order, the older value of a register may rightly be the last. */
  const isAbsent = ({ last }: Loss): boolean =>
    typeof freshness === "string" || isList || last.value === null;
  const provenIn = (history: History<S>, budget: Budget): readonly Loss[] => {
    const { losses, lasting } = studyOf(history);
    if (freshness === "fresh" || losses.length === 0) return losses;
    if (freshness === "eventual") return lasting.filter(({ last }) => replicas.isDue(history, last.by));
    const witnesses = new Set(freshness.check(history, budget).anomalies.flatMap(({ witness }) => witness));
    const isObjected = ({ write, first, last }: Loss): boolean =>
      [write, first, last].some(({ by }) => witnesses.has(by.invokeIndex) || witnesses.has(by.completeIndex));
    return losses.some(isObjected) ? losses.filter(isAbsent) : [];
  };
  return {
    name: DURABILITY,
    replicas,
    written: (history) => [...new Set(entriesIn(history, ledger).writes.map(({ key }) => key))],
    stale: (history) =>
      freshness === "fresh"
        ? []
        : [...new Set(studyOf(history).lasting.flatMap((loss) => (isAbsent(loss) ? [loss.write.key] : [])))],
    appliesTo(history) {
      if (history.nemesis.length === 0 || history.columns.unfinished === true) return false;
      const { losses, checked, unreadable } = studyOf(history);
      return (
        checked + unreadable.length > 0 || (losses.length > 0 && provenIn(history, new Budget(0)).length > 0)
      );
    },
    check(history, budget) {
      const { lasting, acknowledged, checked, unreadable, unread } = studyOf(history);
      const findings = new Findings();
      const proven = provenIn(history, budget);
      const [name, verb] = isTransactional ? ["lost commit", "committed"] : ["lost write", "acknowledged"];
      for (const { write, first, last } of proven) {
        const read = freshness === "eventual" ? last : first;
        const { key, value, by } = write;
        const on = key === "" ? "" : ` ${show(key)}`;
        const wrote = `${isList ? "appended" : "wrote"} ${show(value)}${on && ` to${on}`}`;
        const isDelete = by.f === "delete" && value === null;
        const did = isDelete ? `deleted${on || " the value"}` : wrote;
        findings.add(
          name,
          DURABILITY,
          [by.completeIndex, read.by.invokeIndex, read.by.completeIndex],
          () =>
            `${who(by)} ${did}, which was ${verb}; afterwards ${who(read.by)} read ${show(read.value ?? null)}, and no later read has it.${isList ? ` ${proven.length} of ${acknowledged} committed appends are gone.` : ""}`,
          {
            ...(key !== "" && { key }),
            ...(isList ? { element: value } : { newerValue: value }),
            ...(isDelete && { value: read.value }),
            // A register keeps one of its writes, so only those of lists can be counted.
            ...(isList && { affected: proven.length, outOf: acknowledged }),
          },
        );
      }
      const missing = lasting.filter(isAbsent);
      const doubt =
        unreadable.length > 0
          ? `no final read of ${keysIn(unreadable)} succeeded, so a loss could not show`
          : missing[0] &&
            `${verb} writes are missing ${seconds(missing[0].missingFor)} after the faults, such as ${show(missing[0].write.value)} in ${keysIn([missing[0].write.key])}; ${freshness === "eventual" ? `they may yet appear, since ${replicas.whyUndecided(history)}` : "they are lost, or the reads are stale, which is allowed"}`;
      const older = lasting.filter((loss) => !isAbsent(loss)).map(({ write }) => write.key);
      const notCompared = omission(unread, "not read after the last fault");
      const verdict = findings.verdict(DURABILITY, Math.max(checked, proven.length), `${verb} writes`, {
        doubt,
        ...(proven.length > 0 && { evidence: { lostWrites: proven.slice(0, MOST_LISTED).map(lostWrite) } }),
      });
      const reason = verdict.validity === "unknown" ? (doubt ?? verdict.reason) : verdict.reason;
      // A lost write looks just the same, so the verdict claims nothing.
      const unclaimed = verdict.validity === "valid" &&
        older.length > 0 && {
          checked: 0,
          reason: `an earlier write is the last in ${keysIn(older)}, which the consistency model allows, but which may be a loss`,
        };
      return { ...verdict, reason, ...unclaimed, ...(notCompared.length > 0 && { notCompared }) };
    },
  };
}

/** A lost write in the evidence of a verdict. `event` is the index of its invocation. */
export type LostWrite = { readonly event: number; readonly key: Json; readonly value: Json };

function lostWrite({ write: { by, key, value } }: Loss): LostWrite {
  return { event: by.invokeIndex, key, value };
}

interface Study {
  readonly losses: readonly Loss[];
  /** Those that a read after the last heal still shows. An earlier read may have been stale until the next write. */
  readonly lasting: readonly Loss[];
  /** How many writes were acknowledged, and how many of those were to keys that were read after the last heal. */
  readonly acknowledged: number;
  readonly checked: number;
  /** The other keys with such a write: those whose reads all failed, and those that nobody tried to read. */
  readonly unreadable: readonly Json[];
  readonly unread: readonly Json[];
}

function studied<S extends Signature>(typed: History<S>, ledger: Ledger<S>, mayLag: boolean): Study {
  const history = typed as unknown as History;
  const healed = lastHeal(history)?.index ?? Number.POSITIVE_INFINITY;
  const entries = entriesIn(typed, ledger);
  const tracks = tracksOf(mayLag ? withLastReads(entries, healed) : entries);
  const finalsOf = ({ reads }: Track) => reads.filter(({ by }) => by.invokeIndex > healed);
  const study = { acknowledged: 0, checked: 0, unreadable: [] as Json[], unread: [] as Json[] };
  for (const [key, track] of tracks) {
    const [count, finals] = [track.writes.filter(isAcknowledged).length, finalsOf(track)];
    study.acknowledged += count;
    if (finals.some(({ value }) => value !== undefined)) study.checked += count;
    else if (count > 0) (finals.length > 0 ? study.unreadable : study.unread).push(key);
  }
  // In a part of a history, a later read may still have the write.
  const isWhole = history.columns.unfinished !== true;
  const losses = isWhole ? lossesIn(history, [...tracks.values()], ledger) : [];
  return { ...study, losses, lasting: losses.filter(({ last }) => last.by.invokeIndex > healed) };
}

/** Of a node's reads of a key after the heal, only the last counts. A replica may show a write, and then lose it. */
function withLastReads({ writes, reads }: Entries, healed: number): Entries {
  const isFinal = ({ by, value }: Read): boolean => by.invokeIndex > healed && value !== undefined;
  const last = new Map(reads.filter(isFinal).map((read) => [JSON.stringify([read.key, read.by.node]), read]));
  const kept = new Set(last.values());
  return { writes, reads: reads.filter((read) => !isFinal(read) || kept.has(read)) };
}

const show = (value: Json): string => JSON.stringify(value);

function keysIn(keys: readonly Json[]): string {
  const { size } = new Set(keys);
  if (size > 1) return `${size} keys`;
  return keys[0] === "" ? "the value" : `key ${show(keys[0] ?? null)}`;
}

function omission(keys: readonly Json[], why: string): Omission[] {
  return keys.length === 0 ? [] : [{ what: "acknowledged writes", why, detail: keysIn(keys) }];
}
