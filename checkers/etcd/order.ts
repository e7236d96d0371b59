/** Checks the revisions of the responses against each other and against real time, in linear time. */

import type { Findings } from "../findings.ts";
import { described, ORDER } from "./mismatch.ts";
import type { Reply } from "./replies.ts";
import type { EtcdRecord } from "./signature.ts";
import { deliveredTo, type Timeline } from "./timeline.ts";

/** By revision minus the first: before which event that revision must have been made. */
export type Deadlines = Float64Array;

/**
 * Adds what is wrong to the findings. Undefined if the replies do not even say one thing each about which revisions
 * there are and who made them: then there is no order to replay.
 */
export function checkOrder(timeline: Timeline, findings: Findings): Deadlines | undefined {
  const distinct = checkDistinct(timeline, findings);
  checkRealTime(timeline, findings);
  checkFuture(timeline, findings);
  const deadlines = deadlinesOf(timeline);
  return checkGaps(timeline, deadlines, findings) && distinct ? deadlines : undefined;
}

/** Two acknowledged changes never share a revision. */
function checkDistinct({ replies, writes, first }: Timeline, findings: Findings): boolean {
  let distinct = true;
  for (let i = 0; i < replies.length; i++) {
    const { revision, role } = replies.at(i);
    if (role !== "writes" && revision >= first) continue;
    const owner = role === "writes" ? (writes.get(revision) as number) : i;
    if (owner === i && revision > first) continue;
    distinct = false;
    const { record } = replies.at(i);
    const { record: other } = replies.at(owner);
    if (owner === i)
      findings.add(
        "revision did not grow",
        ORDER,
        eventsOf(record),
        () =>
          `${described(record)} was acknowledged with revision ${revision}, but the store began at ${first}.`,
        { revision },
      );
    else
      findings.add(
        "two writes share a revision",
        ORDER,
        eventsOf(other, record),
        () =>
          `${described(other)} and ${described(record)} were both acknowledged with revision ${revision}.`,
        { revision },
      );
  }
  return distinct;
}

/**
 * A linearizable response has at least the greatest revision that was known at its invocation, and a write has a
 * greater one.
 */
function checkRealTime({ replies }: Timeline, findings: Findings): void {
  let end = 0;
  for (let i = 0; i < replies.length; i++) end = Math.max(end, replies.at(i).completeIndex + 1);
  const completing = new Int32Array(end).fill(-1);
  for (let i = 0; i < replies.length; i++) completing[replies.at(i).completeIndex] = i;
  let event = 0;
  let newest: Reply | undefined;
  for (let i = 0; i < replies.length; i++) {
    const reply = replies.at(i);
    const { revision, invokeIndex } = reply;
    const writes = reply.role === "writes";
    for (; event < invokeIndex; event++) {
      const completed = completing[event] as number;
      if (completed < 0) continue;
      const earlier = replies.at(completed);
      if (newest === undefined || earlier.revision > newest.revision) newest = earlier;
    }
    if (newest === undefined || (writes ? revision > newest.revision : revision >= newest.revision)) continue;
    const { record } = reply;
    if (record.f === "range" && record.input.serializable === true) continue;
    const { record: earlier, revision: known } = newest;
    const name =
      writes || record.f === "grant" || record.f === "revoke" ? "revision did not grow" : "stale read";
    findings.add(
      name,
      ORDER,
      eventsOf(earlier, record),
      () =>
        `${described(record)} returned revision ${revision}, although ${described(earlier)} had returned revision ${known} before the former was invoked.`,
      { revision, earlierRevision: known },
    );
  }
}

/** Nothing is shown of a revision after the one that was current. */
function checkFuture({ pastReads, replies, writes }: Timeline, findings: Findings): void {
  for (const { at, record } of pastReads) {
    const { revision } = record.output;
    const owner = writes.get(at);
    const own = owner !== undefined && replies.at(owner).invokeIndex === record.invokeIndex;
    if (at < revision || (at === revision && !own)) continue;
    findings.add(
      "read from the future",
      ORDER,
      eventsOf(record),
      () => `${described(record)} shows the state of revision ${at}, but returned revision ${revision}.`,
      { revision, seenRevision: at },
    );
  }
}

/** No more revisions than there can be writes, and one to prove that there are too many. */
function deadlinesOf({ first, last, replies, writes, unknown, leases, asking }: Timeline): Deadlines {
  const length = Math.min(last - first, writes.size + unknown.length + leases.size + 1) + 1;
  const deadlines = new Float64Array(length).fill(Number.POSITIVE_INFINITY);
  const note = (revision: number, completeIndex: number) => {
    const at = Math.min(revision - first, length - 1);
    if (at >= 0) deadlines[at] = Math.min(deadlines[at] as number, completeIndex);
  };
  for (let i = 0; i < replies.length; i++) {
    const { revision, completeIndex } = replies.at(i);
    note(revision, completeIndex);
  }
  for (const record of asking)
    if (record.f === "compact" && record.type === "ok") note(record.input, record.completeIndex);
  for (let at = length - 2; at >= 0; at--)
    deadlines[at] = Math.min(deadlines[at] as number, deadlines[at + 1] as number);
  return deadlines;
}

/** Every revision belongs to a change: to an acknowledged one, or to one of unknown outcome that had begun by then. */
function checkGaps(timeline: Timeline, deadlines: Deadlines, findings: Findings): boolean {
  const { first, replies, writes, unknown, leases } = timeline;
  let missing = 0;
  let available = 0;
  let last: number | undefined;
  for (let at = 1; at < deadlines.length; at++) {
    const revision = first + at;
    const owner = writes.get(revision);
    if (owner !== undefined) {
      last = owner;
      continue;
    }
    if (leases.get(revision)?.some(({ f }) => f === "revoke") === true) continue;
    missing++;
    const deadline = deadlines[at] as number;
    while (available < unknown.length && (unknown[available] as EtcdRecord).invokeIndex < deadline)
      available++;
    if (missing <= available) continue;
    // Without a deadline, only a watch has shown the revision.
    const proof = (timeline.history.client.find(
      (record) => record.type === "ok" && record.completeIndex === deadline,
    ) ??
      timeline.watches.find((watch) =>
        deliveredTo(watch).some((event) => event.revision >= revision),
      )) as EtcdRecord;
    const before = last === undefined ? [] : [replies.at(last)];
    const since = before.map(
      (reply) =>
        ` The last acknowledged write before it made revision ${reply.revision}: ${described(reply.record)}.`,
    );
    const lack =
      available === 0
        ? "no write accounts for it: none was acknowledged with it, and none of unknown outcome had begun by then"
        : `no write was left to make it: up to there ${missing} revisions belong to no acknowledged write, and only ${available} of unknown outcome had begun by then`;
    findings.add(
      "revision without a write",
      ORDER,
      eventsOf(...before.map(({ record }) => record), proof),
      () =>
        `${described(proof)}${proof.f === "txn" ? ", which itself changed nothing," : ""} shows that there was a revision ${revision}, but ${lack}.${since.join("")}`,
      { ...(available === 0 && { revision }), upTo: revision },
    );
    return false;
  }
  return true;
}

export function eventsOf(...records: readonly Pick<EtcdRecord, "invokeIndex" | "completeIndex">[]): number[] {
  return records.flatMap(({ invokeIndex, completeIndex }) => [invokeIndex, completeIndex]);
}
