/**
 * A store with etcd's revisions, all its keys at once: transactions, ranges, deletes, leases, compaction.
 *
 * Every reply names the store's revision, so acknowledged changes name their places in the one order of all. They are
 * replayed in it, and every reply must be what the state at its revision gives, in real time. That is a
 * linearization where it succeeds. Near-linear; search is left for revisions that no acknowledged write owns.
 */
import type { Checker } from "../../core/checker.ts";
import { Findings } from "../findings.ts";
import { checkAfterEvents, type Served, withUnrecordedHeaders } from "../watch/arrivals.ts";
import { checkCompaction } from "./compaction.ts";
import { described, FITTING, ORDER } from "./mismatch.ts";
import { checkOrder, eventsOf } from "./order.ts";
import { checkRefused } from "./refused.ts";
import { crossCheck } from "./sample.ts";
import { search } from "./search.ts";
import type { EtcdSignature } from "./signature.ts";
import { Timeline } from "./timeline.ts";

/** `first` is the revision of the store before the history, when it was empty. `isOwn` says that Faultline's client has recorded it. */
export function etcdChecker(first = 1, isOwn = false): Checker<EtcdSignature> {
  return {
    name: "etcd",
    check(history, budget) {
      const findings = new Findings();
      const timeline = new Timeline(history, first);
      for (const { record, mismatch } of timeline.mismatches)
        findings.add("wrong answer", FITTING, eventsOf(record), () => `${described(record)} ${mismatch}.`, {
          revision: record.output?.revision,
        });
      // If a response is unreadable or the nodes have diverged, further anomalies follow from that and are not reported.
      const isReplayable = findings.none && checkRefused(timeline, findings);
      const deadlines = isReplayable ? checkOrder(timeline, findings) : undefined;
      if (isReplayable) checkCompaction(timeline, findings);
      const { doubt, filled } =
        deadlines === undefined
          ? { doubt: undefined, filled: 0 }
          : search(timeline, deadlines, findings, budget);
      const untimed = findings.none
        ? checkAfterEvents(timeline.watches, isOwn, [...servedIn(timeline)], ORDER, findings)
        : undefined;
      if (findings.none && doubt === undefined && first === 1) crossCheck(history);
      const evidence = { revisions: timeline.last - first, filled };
      const verdict = findings.verdict("etcd", timeline.replies.length, "replies with a revision", {
        doubt: doubt ?? untimed,
        evidence,
      });
      return isOwn ? verdict : withUnrecordedHeaders(verdict, timeline.watches);
    },
  };
}

function* servedIn({ replies }: Timeline): Generator<Served> {
  for (const { record, revision, role } of replies)
    if (record.f !== "range" || record.input.serializable !== true)
      yield { by: record, revision, isWrite: role === "writes" };
}
