/** A copy that a client keeps by a watch must move on while writes are acknowledged, as silence.ts defines. */
import type { Checker } from "../../core/checker.ts";
import { groupBy } from "../../core/history/group.ts";
import type { History } from "../../core/history/history.ts";
import type { Process } from "../../core/history/op.ts";
import { lowerBound } from "../bisect.ts";
import type { SnapshotSignature } from "../etcd/snapshot.ts";
import { Findings } from "../findings.ts";
import { type Deliveries, isTooFew, withDeliveries } from "./deliveries.ts";
import { LONGEST_SILENCE, type Silence, Silences, type Standing, type Written } from "./silence.ts";

export type MirrorSignature = Pick<SnapshotSignature, "put" | "delete" | "compact"> & {
  /** The copy as it is, and the revision it claims to be of. */
  look: {
    in: null;
    out: {
      readonly revision: number;
      readonly entries: readonly {
        readonly key: string;
        readonly value: number;
        readonly modRevision: number;
      }[];
      /** Present if this `look` has listed the keys, so the cache did not get them from a watch. */
      readonly listed?: true;
    };
  };
};

/** What is checked where the events themselves are not compared with the log of changes. */
export const PROGRESS_OF_WATCHES = "progress of watches";

export const copyChecker: Checker<MirrorSignature> = {
  name: "watch",
  appliesTo: (history) => history.byFunction("look").some(({ type }) => type === "ok"),
  check(history) {
    const findings = new Findings();
    const { excused, count } = silencesOf(history, findings);
    const verdict = findings.verdict("watch", count, "copies", {
      excused: [{ ...excused, isWhole: true }],
    });
    return { ...withDeliveries(verdict, deliveriesIn(history)), guarantee: PROGRESS_OF_WATCHES };
  },
};

/** Whether a key changed after the look that began at the event `index`. */
export function hasChangeAfter({ client }: History<MirrorSignature>, index: number): boolean {
  return client.some(
    (by) =>
      by.completeIndex > index &&
      by.type === "ok" &&
      (by.f === "put" || (by.f === "delete" && by.output.deleted)),
  );
}

/** Whether the copies have too few of the changes from their watches, unless one more write reaches most of them. */
export function lacksDelivery(history: History<MirrorSignature>): boolean {
  const { delivered, due, hasLast } = deliveriesIn(history);
  return !hasLast && isTooFew(delivered, due);
}

/** Of the changes after the first list, those that a copy got from its watch, and not from another list. */
function deliveriesIn(history: History<MirrorSignature>): Deliveries {
  const looks = history.byFunction("look").filter((look) => look.type === "ok");
  const firstList = looks.find(({ output }) => output.listed)?.invokeIndex ?? Infinity;
  const due = changesIn(history)
    .flatMap(({ by, revision }) => (by.completeIndex > firstList ? revision : []))
    .sort((a, b) => a - b);
  const after = (reached: number): number => lowerBound(due, (revision) => revision <= reached);
  const delivered = new Uint8Array(due.length);
  let [hasMoved, lead] = [false, 0];
  for (const own of groupBy(looks, (look) => look.process).values()) {
    let reached = Infinity;
    let gotLast = 0;
    for (const { revision, listed } of own.map(({ output }) => output)) {
      if (revision > reached) {
        hasMoved ||= !listed;
        if (!listed) delivered.fill(1, after(reached), after(revision));
        if (after(reached) < due.length && after(revision) === due.length) gotLast = listed ? -1 : 1;
      }
      reached = revision;
    }
    lead += gotLast;
  }
  // A copy may also have moved on by a write of unknown outcome.
  const count = Math.max(
    Number(hasMoved),
    delivered.reduce((sum, each) => sum + each, 0),
  );
  return { delivered: count, due: due.length, hasLast: lead > 0 };
}

function changesIn({ client }: History<MirrorSignature>): Written[] {
  return client.flatMap((by) =>
    by.type === "ok" && (by.f === "put" || (by.f === "delete" && by.output.deleted))
      ? { revision: by.output.revision, key: by.input.key, type: by.f, by }
      : [],
  );
}

/** By process, the standing of its copy at the end of the history. */
export function openCopies(history: History<MirrorSignature>): ReadonlyMap<Process, Standing> {
  return silencesOf(history, new Findings()).open;
}

function silencesOf(history: History<MirrorSignature>, findings: Findings): Silences {
  const crashed = new Set(history.client.flatMap(({ type, process }) => (type === "info" ? process : [])));
  const all = new Silences(history as unknown as History, changesIn(history), LONGEST_SILENCE, findings);
  const looks = history.byFunction("look").filter((look) => look.type === "ok");
  for (const [process, own] of groupBy(looks, (look) => look.process)) {
    const silences: Silence[] = [];
    let first = own[0] as (typeof own)[number];
    const opening = first;
    for (const [i, by] of own.entries()) {
      const next = own[i + 1];
      if (next?.output.revision === by.output.revision) continue;
      const [from, until] = [first.completeTime, by.completeTime];
      if (next === undefined || until - from >= LONGEST_SILENCE)
        silences.push({ from, until, reached: by.output.revision, since: 0, by });
      first = next ?? first;
    }
    const request = (): string => "all keys, for its cache";
    const isOpen = !crashed.has(process);
    all.check({ opening, request, silences, isOpen, isRenewed: true, wants: () => true });
  }
  return all;
}
