/** Which anomalies have a narrative. All others are shown by the operations of their witness. */
import type { Incident, Recording } from "../incident.ts";
import { fragileMajority, outage, slowRecovery, standstill } from "./availability.ts";
import { blindRetry, pausedHolder } from "./counter.ts";
import { lockNeverReleased, lockOutlived } from "./lock.ts";
import type { Narrative, Narrator } from "./narrative.ts";
import { neverRedelivered } from "./queue.ts";
import { cachedRead, mixedBackup, mixedConfiguration } from "./reads.ts";
import { lingeringEntry, vanishedEntry } from "./registry.ts";
import { appliedTwice } from "./repetition.ts";
import { interleaving } from "./statements.ts";
import { lateWatch, skippedEvent, staleMirror } from "./watch.ts";

/** By "checker: anomaly", or by checker. */
const NARRATORS = new Map<string, readonly Narrator[]>([
  ["availability: long outage", [outage]],
  ["availability: slow recovery", [slowRecovery]],
  ["config: mixed configuration", [mixedConfiguration]],
  ["counter: impossible sum", [blindRetry]],
  ["counter: value above the bounds", [blindRetry]],
  ["counter: value below the bounds", [pausedHolder]],
  ["isolation", [interleaving]],
  ["linearizable: stale read", [cachedRead]],
  ["liveness: no progress", [lockNeverReleased]],
  ["liveness: no recovery", [standstill]],
  ["minority: no failover", [fragileMajority]],
  ["mutual-exclusion: lost update under lock", [lockOutlived]],
  ["mutual-exclusion: write behind the fence", [lockOutlived]],
  ["redelivery: lost element", [neverRedelivered]],
  ["registry: lingering entry", [lingeringEntry]],
  ["registry: vanished entry", [vanishedEntry]],
  ["revisions: lost write", [staleMirror, mixedBackup]],
  ["revisions: read from the future", [mixedBackup]],
  ["revisions: stale value", [staleMirror, mixedBackup]],
  ["watch: missed delete at a compaction", [skippedEvent]],
  ["watch: missed event", [skippedEvent]],
  ["znode-watch: missed notification", [lateWatch]],
]);

export function narrativeOf(incident: Incident<Recording>): Narrative | undefined {
  const { verdict, anomaly, window, witness } = incident;
  const culprit = window.culprit ?? witness.at(-1);
  const narrators =
    NARRATORS.get(`${verdict.checker}: ${anomaly.name}`) ?? NARRATORS.get(verdict.checker) ?? [];
  return culprit && [appliedTwice, ...narrators].flatMap((narrate) => narrate(incident, culprit) ?? [])[0];
}
