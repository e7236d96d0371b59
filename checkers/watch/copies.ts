/** A copy that a client keeps by a watch must move on while writes are acknowledged, as silence.ts defines. */
import type { Checker } from "../../core/checker.ts";
import { groupBy } from "../../core/history/group.ts";
import type { History } from "../../core/history/history.ts";
import type { Process } from "../../core/history/op.ts";
import type { SnapshotSignature } from "../etcd/snapshot.ts";
import { Findings } from "../findings.ts";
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

/** Why a run in which an event was due is unknown, if its watches have all ended or stayed empty. */
export const NO_EVENT = "no watch delivered an event";

export const copyChecker: Checker<MirrorSignature> = {
  name: "watch",
  appliesTo: (history) => history.byFunction("look").some(({ type }) => type === "ok"),
  check(history) {
    const findings = new Findings();
    const { excused, count } = silencesOf(history, findings);
    const verdict = findings.verdict("watch", count, "copies", {
      doubt: lacksDelivery(history) ? NO_EVENT : undefined,
      excused: [{ ...excused, isWhole: true }],
    });
    return { ...verdict, guarantee: PROGRESS_OF_WATCHES };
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

/** Whether a key changed after a client had listed the keys, and yet no copy has moved on except by another list. */
export function lacksDelivery(history: History<MirrorSignature>): boolean {
  const reached = new Map<Process, number>();
  let firstList = Infinity;
  for (const look of history.byFunction("look")) {
    if (look.type !== "ok") continue;
    const { revision, listed } = look.output;
    if (listed) firstList = Math.min(firstList, look.invokeIndex);
    else if (revision > (reached.get(look.process) ?? Infinity)) return false;
    reached.set(look.process, revision);
  }
  return hasChangeAfter(history, firstList);
}

/** By process, the standing of its copy at the end of the history. */
export function openCopies(history: History<MirrorSignature>): ReadonlyMap<Process, Standing> {
  return silencesOf(history, new Findings()).open;
}

function silencesOf(history: History<MirrorSignature>, findings: Findings): Silences {
  const changes: Written[] = [];
  const crashed = new Set<Process>();
  for (const by of history.client)
    if (by.type === "info") crashed.add(by.process);
    else if (by.type === "ok" && (by.f === "put" || (by.f === "delete" && by.output.deleted)))
      changes.push({ revision: by.output.revision, key: by.input.key, type: by.f, by });
  const all = new Silences(history as unknown as History, changes, LONGEST_SILENCE, findings);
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
    all.check({ opening, request, silences, isOpen: !crashed.has(process), wants: () => true });
  }
  return all;
}
