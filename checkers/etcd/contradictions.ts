/** Replies that contradict each other about one key, whatever writes of unknown outcome did: no search is needed. */
import { operationAt } from "../../core/history/operation.ts";
import type { Findings } from "../findings.ts";
import type { Gaps } from "./gaps.ts";
import type { Contradiction, Sight } from "./key-histories.ts";
import { described, STATE, VERSIONS } from "./mismatch.ts";
import { eventsOf } from "./order.ts";
import type { EtcdRecord } from "./signature.ts";
import type { Timeline } from "./timeline.ts";

export function reportContradictions(timeline: Timeline, gaps: Gaps, findings: Findings): void {
  const { keyspace, history, writes, replies } = timeline;
  const showing = ({ rows }: Sight): EtcdRecord[] =>
    [...new Set(rows)].map((row) => operationAt(history.columns, row) as unknown as EtcdRecord);
  const changing = (rank: number, revision: number): EtcdRecord[] => {
    const owner = writes.get(revision);
    if (owner !== undefined) return [replies.at(owner).record];
    return gaps.factsOf(revision).flatMap((fact) => (fact.rank === rank ? [fact.by] : []));
  };
  const by = (records: readonly EtcdRecord[]): string => [...new Set(records.map(described))].join(" and ");
  const found = keyspace.keys.flatMap((key, rank) => {
    const { contradiction } = gaps.courses.of(rank);
    return contradiction === undefined ? [] : [{ key, rank, contradiction }];
  });
  found.sort((a, b) => a.contradiction.sight.at - b.contradiction.sight.at);
  for (const { key, rank, contradiction } of found) {
    const { sight, earlier, changes } = contradiction;
    const changers = changes.flatMap((revision) => changing(rank, revision));
    const others = earlier === undefined ? [] : showing(earlier);
    const against = [
      ...(earlier === undefined ? [] : [`${by(others)} it was ${describeSight(earlier)}`]),
      ...(changes.length === 0 ? [] : [`${by(changers)} it was changed at revision ${changes.join(", ")}`]),
    ];
    const name = nameOf(contradiction);
    findings.add(
      name,
      name === "impossible version" ? VERSIONS : STATE,
      eventsOf(...others, ...changers, ...showing(sight)),
      () =>
        `According to ${by(showing(sight))}, ${key} was ${describeSight(sight)}, but according to ${against.join(", and to ")}. No write of unknown outcome can explain both.`,
      { key, revision: sight.at, seenRevision: sight.modified },
    );
  }
}

function nameOf({ sight, earlier, changes }: Contradiction): string {
  if (sight.modified === 0 || earlier?.modified === 0) return "lost write";
  const newer = earlier === undefined ? changes : [earlier.modified];
  return newer.some((revision) => revision > sight.modified) ? "stale value" : "impossible version";
}

function describeSight({ at, modified, created, version }: Sight): string {
  if (modified === 0) return `missing at revision ${at}`;
  const numbers = `${created === undefined ? "" : `, created at ${created}`}${version === undefined ? "" : `, version ${version}`}`;
  return `at revision ${at} as changed at ${modified}${numbers}`;
}
