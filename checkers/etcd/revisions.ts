/**
 * Checks the revisions in the replies of a store with etcd's semantics.
 *
 * Every change of the store has a revision of its own, every reply names the revision it was made at, and every key
 * the revision of its last change. So an acknowledged write *claims its place* in the one order of all changes, and
 * a read claims to show the state right after one of them. These claims are verified against each other and against
 * real time, in O(n log n). Last, unowned.ts looks for the writes of unknown outcome that made the other revisions.
 */

import type { Checker, Verdict } from "../../core/checker.ts";
import { listIn } from "../../core/history/group.ts";
import type { History, Operation } from "../../core/history/history.ts";
import type { Json, NodeId, Process, Signature } from "../../core/history/op.ts";
import { lowerBound } from "../bisect.ts";
import { ByValue } from "../by-value.ts";
import { Findings } from "../findings.ts";
import { visitPrecedents } from "../precedence.ts";
import { excusingOnlyIfNeeded } from "../shared-store.ts";
import { described, ORDER, STATE, same, show, VERSIONS } from "./mismatch.ts";
import { eventsOf } from "./order.ts";
import { type DeadEnd, explainUnowned } from "./unowned.ts";

/** A key's new value; null for a deletion. */
interface Change {
  readonly key: string;
  readonly value: Json;
}

/** What a reply shows of one key in the state right after revision `at`. */
export interface Sight {
  readonly key: string;
  readonly at: number;
  /** Null if the key did not exist; missing if the response does not say. */
  readonly value?: Json;
  /** 0 if the key did not exist; missing if the response does not say. */
  readonly modRevision?: number;
  readonly createRevision?: number | undefined;
  readonly version?: number | undefined;
}

/** What one operation has to say. */
export interface Evidence {
  /** False for a serializable read, which may be served from the past. */
  readonly linearizable: boolean;
  /** Revision in the header of the reply; undefined if there was none. */
  readonly revision: number | undefined;
  /** If ok: what it changed, at `revision`. Else: what it would have changed. */
  readonly changes: readonly Change[];
  readonly sees: readonly Sight[];
  /** The value that a key must have for the write to take effect. If the operation is ok without changes, it had another. */
  readonly guard?: Change | undefined;
}

export interface Reply extends Evidence {
  readonly type: "ok" | "fail" | "info";
  readonly f: string;
  readonly process: Process;
  readonly node: NodeId | undefined;
  readonly invokeIndex: number;
  readonly completeIndex: number;
}

export interface Answered extends Reply {
  readonly revision: number;
}

/** One known change of one key. */
interface Version {
  readonly revision: number;
  /** Undefined if only the revision is known. */
  readonly value: Json | undefined;
  readonly by: Reply;
}

/** What is known of one value of one key. */
interface Origin {
  /** The operation that wrote, or tried to write, the value. */
  writer: Reply | undefined;
  /** Whether a script has written the value more than once, so that it names no revision. */
  isRepeated: boolean;
  /** The revision of the change, where it is known. */
  revision: number | undefined;
}

/** A key as some reply shows it. */
interface Shown {
  readonly key: string;
  readonly modRevision: number;
  readonly createRevision: number;
  readonly version: number;
  readonly by: Reply;
}

const UNDECIDED = {
  what: "which writes of unknown outcome made the revisions that no response names",
  why: "there were too many possibilities",
  remedy: "Make shorter runs.",
};

const GAPS = "gaps among revisions";

/** In a store that `isShared`, the writes of others leave gaps among the revisions. */
export function revisions<S extends Signature>(
  translate: (operation: Operation<S>) => Evidence,
  isShared = false,
): Checker<S> {
  return {
    name: "revisions",
    check: (history) => new RevisionCheck(repliesOf(history, translate)).verdict(isShared),
  };
}

/** For a store that Faultline has started, but that may skip revisions or have other users. */
export function revisionsWithGaps<S extends Signature>(
  translate: (operation: Operation<S>) => Evidence,
): Checker<S> {
  return excusingOnlyIfNeeded(revisions(translate), revisions(translate, true), {
    what: GAPS,
    why: "the store made revisions that no write of the run explains, which the option shared allows",
  });
}

function repliesOf<S extends Signature>(
  history: History<S>,
  translate: (operation: Operation<S>) => Evidence,
): Reply[] {
  const replies: Reply[] = [];
  for (const operation of history.client) {
    const { f, type, process, node, invokeIndex, completeIndex } = operation;
    const { linearizable, revision, changes, sees, guard } = translate(operation);
    replies.push({
      f,
      type,
      process,
      node,
      invokeIndex,
      completeIndex,
      linearizable,
      revision,
      changes,
      sees,
      guard,
    });
  }
  return replies;
}

class RevisionCheck {
  readonly #findings = new Findings();
  readonly #replies: readonly Reply[];
  readonly #answered: readonly Answered[];
  /** Acknowledged writes by revision. */
  readonly #writes = new Map<number, Answered>();
  readonly #origins = new ByValue<Origin>();
  /** By key: changes known from acknowledgements and from reads, by revision. */
  readonly #versions = new Map<string, Version[]>();
  /** Keys that an operation of unknown outcome may have deleted. */
  readonly #maybeDeleted = new Set<string>();

  constructor(replies: readonly Reply[]) {
    this.#replies = replies;
    this.#answered = replies.filter(
      (reply) => reply.type === "ok" && reply.revision !== undefined,
    ) as Answered[];
  }

  verdict(isShared: boolean): Verdict {
    this.#checkDistinct();
    if (!isShared) this.#checkGaps(new Map());
    this.#checkRealTime();
    this.#collectVersions();
    this.#checkLineages();
    for (const reply of this.#answered) for (const sight of reply.sees) this.#checkSight(reply, sight);
    if (this.#findings.none && !isShared) this.#checkGaps(this.#outermostReads());
    const replay = this.#findings.none && !isShared ? explainUnowned(this.#replies) : undefined;
    // A replay that succeeds implies these rules, whose explanations are more precise than those of a dead end.
    if (replay !== "explained") {
      if (this.#findings.none) this.#checkUnanswered();
      if (this.#findings.none) this.#checkDeletions();
      if (this.#findings.none) this.#checkAbsences();
      if (this.#findings.none) this.#checkCounts();
      if (this.#findings.none && typeof replay === "object") this.#reportDeadEnd(replay);
    }
    const verdict = this.#findings.verdict("revisions", this.#answered.length, "replies with a revision");
    if (replay === "undecided") return { ...verdict, notCompared: [UNDECIDED] };
    const notCompared = [{ what: GAPS, why: "others may write to the store", isRoutine: true }];
    return isShared ? { ...verdict, guarantee: "growth of revisions", notCompared } : verdict;
  }

  #reportDeadEnd({ revision, isUnowned, by }: DeadEnd): void {
    this.#findings.add(
      isUnowned ? "revision without a write" : "wrong answer",
      isUnowned ? ORDER : STATE,
      eventsOf(by),
      () =>
        isUnowned
          ? `${described(by)} returned revision ${by.revision}, but no write was acknowledged with revision ${revision}. No write of unknown outcome can have made that revision without contradicting a response.`
          : `The response to ${described(by)} does not fit the state at revision ${revision}, whichever writes of unknown outcome have taken effect.`,
      { revision, ...(isUnowned && { upTo: by.revision }) },
    );
  }

  /** Two acknowledged changes never share a revision. */
  #checkDistinct(): void {
    for (const reply of this.#answered) {
      if (reply.changes.length === 0) continue;
      const other = this.#writes.get(reply.revision);
      if (other === undefined) {
        this.#writes.set(reply.revision, reply);
        continue;
      }
      this.#findings.add(
        "two writes share a revision",
        ORDER,
        eventsOf(other, reply),
        () => {
          return `${described(other)} and ${described(reply)} were both acknowledged with revision ${reply.revision}.`;
        },
        { revision: reply.revision },
      );
    }
  }

  /** Every revision belongs to a change: to an acknowledged one, or to one of unknown outcome. */
  #checkGaps(reads: ReadonlyMap<number, Answered>): void {
    const shown = new Map(reads);
    for (const [revision, write] of this.#writes) shown.set(revision, write);
    const known = [...shown.keys()].sort((a, b) => a - b);
    const unanswered = this.#replies.filter(({ type, changes }) => type === "info" && changes.length > 0);
    let missing = 0;
    for (let i = 1; i < known.length; i++) {
      const [before, after] = [known[i - 1] as number, known[i] as number];
      const [earlier, later] = [shown.get(before), shown.get(after)] as [Answered, Answered];
      missing += after - before - Number(this.#writes.has(after));
      const unknown = lowerBound(unanswered, ({ invokeIndex }) => invokeIndex < later.completeIndex);
      if (missing <= unknown) continue;
      const verb = ({ changes }: Answered): string => (changes.length > 0 ? "made" : "returned");
      this.#findings.add(
        "revision without a write",
        ORDER,
        eventsOf(earlier, later),
        () => {
          if (unknown === 0)
            return `${described(earlier)} ${verb(earlier)} revision ${before}, and ${described(later)} revision ${after}, but no response accounts for revision ${before + 1}: no write was acknowledged with it, and none ${unanswered.length > 0 ? "that had begun by then " : ""}was reported to have an unknown outcome.`;
          return `Up to ${described(later)}, at revision ${after}, ${missing} revisions belong to no acknowledged write, but only ${unknown} of unknown outcome could have made them; the last gap begins after revision ${before}.`;
        },
        { ...(unknown === 0 && { revision: before + 1 }), upTo: after },
      );
      return;
    }
  }

  /** By revision, the oldest and the newest reply. A serializable read may be older than the history, so it is not the oldest. */
  #outermostReads(): Map<number, Answered> {
    let [oldest, newest]: (Answered | undefined)[] = [];
    for (const reply of this.#answered) {
      if (reply.linearizable && reply.revision < (oldest?.revision ?? Infinity)) oldest = reply;
      if (reply.revision > (newest?.revision ?? -1)) newest = reply;
    }
    return new Map(oldest && newest && [oldest, newest].map((reply) => [reply.revision, reply]));
  }

  /** A linearizable request is answered at a revision no smaller than any known when it was made; a write, at a larger one. */
  #checkRealTime(): void {
    visitPrecedents(
      this.#answered,
      (reply) => reply.revision,
      (reply, earlier) => {
        if (!reply.linearizable) return;
        const writes = reply.changes.length > 0;
        if (writes ? reply.revision > earlier.revision : reply.revision >= earlier.revision) return;
        const name = writes ? "revision did not grow" : "stale read";
        this.#findings.add(
          name,
          ORDER,
          eventsOf(earlier, reply),
          () => {
            const due = writes
              ? "; a write has to get a revision of its own, greater than any before it"
              : "";
            return `${described(reply)} returned revision ${reply.revision}, although ${described(earlier)} had returned revision ${earlier.revision} before the ${reply.f} was invoked${due}.`;
          },
          { revision: reply.revision, earlierRevision: earlier.revision },
        );
      },
    );
  }

  #collectVersions(): void {
    for (const reply of this.#replies) {
      for (const { key, value } of reply.changes) {
        if (reply.type === "ok" && reply.revision !== undefined)
          listIn(this.#versions, key).push({ revision: reply.revision, value, by: reply });
        if (value !== null) this.#noteWriter(this.#originOf(key, value), reply);
        else if (reply.type === "info") this.#maybeDeleted.add(key);
      }
    }
    for (const reply of this.#answered)
      for (const { key, at, modRevision, value } of reply.sees) {
        if (modRevision === undefined || modRevision <= 0 || modRevision > at) continue;
        const versions = listIn(this.#versions, key);
        const last = versions.at(-1);
        // Most reads only repeat what the previous read has shown.
        if (last?.revision === modRevision && last.value === value && reply.changes.length === 0) continue;
        versions.push({ revision: modRevision, value, by: reply });
      }
    for (const [key, versions] of this.#versions) {
      versions.sort((a, b) => a.revision - b.revision || eventOrder(a.by, b.by));
      const merged = this.#merged(key, versions);
      this.#versions.set(key, merged);
      for (const { value, revision } of merged)
        if (value !== undefined && value !== null) this.#originOf(key, value).revision = revision;
    }
  }

  #originOf(key: string, value: Json): Origin {
    return this.#origins.getOrInsert(key, value, () => ({
      writer: undefined,
      isRepeated: false,
      revision: undefined,
    }));
  }

  #noteWriter(origin: Origin, reply: Reply): void {
    if (origin.writer === undefined || origin.writer.type === "fail") origin.writer = reply;
    else if (reply.type !== "fail") origin.isRepeated = true;
  }

  /** One version per revision, the acknowledged ones before those that were only seen. */
  #merged(key: string, versions: readonly Version[]): Version[] {
    const merged: Version[] = [];
    for (const version of versions) {
      const last = merged.at(-1);
      if (last === undefined || last.revision !== version.revision) {
        merged.push(version);
        continue;
      }
      if (last.value === undefined) merged[merged.length - 1] = version;
      else if (version.value !== undefined && !same(last.value, version.value)) {
        this.#findings.add(
          "one revision, two values",
          STATE,
          eventsOf(last.by, version.by),
          () => {
            const [a, b] = [last, version].map(({ value }) =>
              value === null ? "no value" : show(value ?? null),
            );
            return `${key} has ${a} at revision ${version.revision} by ${described(last.by)}, but ${b} by ${described(version.by)}.`;
          },
          { key, revision: version.revision, value: version.value, otherValue: last.value },
        );
      }
    }
    return merged;
  }

  /** A key's version is 1 where it was created and grows with each change, until it is created again. */
  #checkLineages(): void {
    const shown = new Map<string, Shown[]>();
    for (const reply of this.#answered)
      for (const { key, modRevision = 0, createRevision, version } of reply.sees) {
        if (modRevision === 0 || createRevision === undefined || version === undefined) continue;
        listIn(shown, key).push({ key, modRevision, createRevision, version, by: reply });
      }
    for (const list of shown.values()) {
      list.sort((a, b) => a.modRevision - b.modRevision || a.by.invokeIndex - b.by.invokeIndex);
      for (let i = 0; i < list.length; i++) {
        const later = list[i] as Shown;
        const earlier = list[i - 1];
        if (isPossible(later) && (earlier === undefined || mayFollow(earlier, later))) continue;
        this.#findings.add(
          "impossible version",
          VERSIONS,
          eventsOf(...(earlier ? [earlier.by] : []), later.by),
          () => {
            const before =
              earlier === undefined ? "" : `, after ${lineage(earlier)} by ${described(earlier.by)}`;
            return `${described(later.by)} shows ${later.key} with ${lineage(later)}${before}.`;
          },
          { key: later.key, revision: later.modRevision, version: later.version },
        );
      }
    }
  }

  /** A write of unknown outcome that a read shows has one revision of its own, which is newer than any known when it began. */
  #checkUnanswered(): void {
    const owners = new Map<number, Reply>();
    const revisionsOf = new Map<Reply, number>();
    const known = new Map<Reply, number>();
    const unanswered = this.#replies.filter(({ type }) => type === "info");
    if (unanswered.length === 0) return;
    visitPrecedents(
      [...this.#answered, ...unanswered],
      ({ revision = 0 }) => revision,
      (reply, { revision = 0 }) => void (reply.type === "info" && known.set(reply, revision)),
    );
    for (const [key, versions] of this.#versions)
      for (const { revision, value = null, by } of versions) {
        const { writer, isRepeated } = this.#origins.get(key, value) ?? {};
        if (writer?.type !== "info" || isRepeated) continue;
        const owner = this.#writes.get(revision) ?? owners.get(revision) ?? writer;
        const own = revisionsOf.get(writer) ?? revision;
        owners.set(revision, writer);
        revisionsOf.set(writer, revision);
        if (owner === writer && own === revision && revision > (known.get(writer) ?? 0)) continue;
        const why =
          owner !== writer
            ? `${described(owner)} made that revision`
            : own !== revision
              ? `it was also shown with revision ${own}`
              : "the store had reached that revision before the write began";
        this.#findings.add(
          "wrong revision",
          STATE,
          eventsOf(writer, by),
          () =>
            `${described(by)} shows ${show(value)} in ${key} as written at revision ${revision}, but ${why}.`,
          { key, value, seenRevision: revision },
        );
      }
  }

  /** A key that an acknowledged write has deleted existed, as far as no write of unknown outcome may have put it. */
  #checkDeletions(): void {
    const firstAttempts = new Map<string, number>();
    for (const { type, changes, invokeIndex } of this.#replies.toReversed())
      for (const { key, value } of type === "info" ? changes : [])
        if (value !== null) firstAttempts.set(key, invokeIndex);
    for (const [key, versions] of this.#versions)
      for (const [i, { revision, value, by }] of versions.entries()) {
        if (value !== null || (i > 0 && versions[i - 1]?.value !== null)) continue;
        if (by.changes.length === 0 || by.completeIndex > (firstAttempts.get(key) ?? Infinity)) continue;
        this.#findings.add(
          "revision without a write",
          ORDER,
          eventsOf(by),
          () => `${described(by)} deleted ${key} at revision ${revision}, but that key did not exist.`,
          { revision, upTo: revision },
        );
      }
  }

  /** A delete of unknown outcome explains a missing key only if a revision is left that no known change has made. */
  #checkAbsences(): void {
    if (this.#maybeDeleted.size === 0) return;
    const all = [...this.#versions.values()].flatMap((versions) => versions.map(({ revision }) => revision));
    const taken = [...new Set(all)].sort((a, b) => a - b);
    const takenUpTo = (revision: number): number => lowerBound(taken, (each) => each <= revision);
    for (const reply of this.#answered)
      for (const { key, at, modRevision } of reply.sees) {
        const known = (modRevision === 0 && this.#versions.get(key)) || [];
        const latest = known[lowerBound(known, ({ revision }) => revision <= at) - 1];
        if (latest === undefined || latest.value === null) continue;
        if (takenUpTo(at) - takenUpTo(latest.revision) < at - latest.revision) continue;
        this.#findings.add(
          "lost write",
          STATE,
          eventsOf(latest.by, reply),
          () =>
            `${described(reply)} shows ${key} as not existing at revision ${at}, but ${describeChange(latest)}, and other changes made every revision since.`,
          { key, revision: at, seenRevision: 0, missedRevision: latest.revision },
        );
      }
  }

  /** A key's create revision and version fit its known changes, and the revisions that no acknowledged write has made. */
  #checkCounts(): void {
    const owned = [...this.#writes.keys()].sort((a, b) => a - b);
    const unowned = (after: number, upTo: number): number =>
      upTo - after - lowerBound(owned, (each) => each <= upTo) + lowerBound(owned, (each) => each <= after);
    const deletions = new Map(
      [...this.#versions].map(([key, all]) => [key, all.filter(({ value }) => value === null)]),
    );
    for (const reply of this.#answered)
      for (const { key, modRevision = 0, createRevision, version } of reply.sees) {
        if (modRevision === 0 || createRevision === undefined || version === undefined) continue;
        const [known = [], deleted = []] = [this.#versions.get(key), deletions.get(key)];
        const first = lowerBound(known, ({ revision }) => revision < createRevision);
        const count = lowerBound(known, ({ revision }) => revision <= modRevision) - first;
        const before = known[first - 1];
        const deletion = deleted[lowerBound(deleted, ({ revision }) => revision < createRevision)];
        const fits =
          count <= version &&
          version <= count + unowned(createRevision - 1, modRevision) &&
          (known[first]?.revision === createRevision || !this.#writes.has(createRevision)) &&
          (deletion?.revision ?? Infinity) > modRevision &&
          (before === undefined || before.value === null || unowned(before.revision, createRevision - 1) > 0);
        if (fits) continue;
        const shown = lineage({ key, modRevision, createRevision, version, by: reply });
        this.#findings.add(
          "impossible version",
          VERSIONS,
          eventsOf(reply),
          () =>
            `${described(reply)} shows ${key} with ${shown}, which does not fit the puts and deletes of that key.`,
          { key, revision: modRevision, version },
        );
      }
  }

  #checkSight(reply: Answered, sight: Sight): void {
    const { key, at, value } = sight;
    const origin = value === undefined || value === null ? undefined : this.#origins.get(key, value);
    this.#checkOrigin(reply, sight, origin);
    const implied = value === null ? 0 : origin?.isRepeated ? undefined : origin?.revision;
    const modRevision = sight.modRevision ?? implied;
    if (modRevision === undefined) return;
    if (modRevision > at) {
      const writer = this.#writes.get(modRevision);
      const later = writer === undefined ? [] : [writer];
      this.#findings.add(
        "read from the future",
        STATE,
        eventsOf(...later, reply),
        () => {
          const by = later.map((write) => `, by ${described(write)}`).join("");
          if (sight.modRevision === undefined)
            return `${described(reply)} found ${JSON.stringify(value)} in ${key} when the store was at revision ${at}, but according to the history that was written only at revision ${modRevision}${by}.`;
          return `${described(reply)} shows ${key} as changed at revision ${modRevision}${by}, in what is to be the state of revision ${at}.`;
        },
        { key, revision: at, seenRevision: modRevision },
      );
      return;
    }
    const known = this.#versions.get(key) ?? [];
    const latest = known[lowerBound(known, ({ revision }) => revision <= at) - 1];
    if (latest === undefined || latest.revision <= modRevision) return;
    // The key did not exist: somebody may have deleted it whom we never heard of again.
    if (modRevision === 0 && (latest.value === null || this.#maybeDeleted.has(key))) return;
    // A write that began after this response has a revision that did not grow, and this response is not to blame.
    if (
      latest.by.invokeIndex > reply.completeIndex &&
      latest.by.revision === latest.revision &&
      latest.by.changes.length > 0
    )
      return;
    const guarded = reply.changes.length > 0;
    const name = guarded ? "lost update" : modRevision === 0 ? "lost write" : "stale value";
    this.#findings.add(
      name,
      guarded ? "transaction guards" : STATE,
      eventsOf(latest.by, reply),
      () => {
        if (guarded) {
          const still = value === undefined ? "" : `still ${JSON.stringify(value)}, as `;
          const taken = modRevision === 0 ? "missing" : `${still}last changed at revision ${modRevision}`;
          return `${described(reply)} made revision ${reply.revision}, and took ${key} for ${taken}, though ${describeChange(latest)}.`;
        }
        const shown = modRevision === 0 ? "as not existing" : `as last changed at revision ${modRevision}`;
        return `${described(reply)} shows ${key} ${shown} when the store was at revision ${at}, but ${describeChange(latest, "had changed it")}.`;
      },
      { key, revision: at, seenRevision: modRevision, missedRevision: latest.revision },
    );
  }

  /** The value was written by somebody, who did not fail, at the revision it is shown with. */
  #checkOrigin(reply: Answered, sight: Sight, origin: Origin | undefined): void {
    const { key, value, modRevision } = sight;
    if (value === undefined || value === null) return;
    const writer = origin?.writer;
    if (writer === undefined) {
      this.#findings.add(
        "value never written",
        STATE,
        eventsOf(reply),
        () => {
          return `${described(reply)} shows ${show(value)} in ${key}, which, according to the history, no operation can have written there.`;
        },
        { key, value },
      );
      return;
    }
    if (writer.type === "fail") {
      this.#findings.add(
        "aborted read",
        STATE,
        eventsOf(writer, reply),
        () => {
          return `${described(reply)} shows ${show(value)} in ${key}, which ${described(writer)} was to write, and that had been reported as failed (G1a).`;
        },
        { key, value },
      );
      return;
    }
    if (modRevision === undefined || writer.revision === undefined || writer.revision === modRevision) return;
    if (origin?.isRepeated) return;
    this.#findings.add(
      "wrong revision",
      STATE,
      eventsOf(writer, reply),
      () => {
        return `${described(reply)} shows ${show(value)} in ${key} as written at revision ${modRevision}, but ${described(writer)} was acknowledged with revision ${writer.revision}.`;
      },
      { key, value, seenRevision: modRevision, writtenRevision: writer.revision },
    );
  }
}

function isPossible({ modRevision, createRevision, version }: Shown): boolean {
  const changes = modRevision - createRevision;
  return version >= 1 && version <= changes + 1 && (version === 1) === (changes === 0);
}

/** True if two sights of a key, in the order of their changes, fit together. */
function mayFollow(earlier: Shown, later: Shown): boolean {
  const changes = later.modRevision - earlier.modRevision;
  if (earlier.createRevision !== later.createRevision)
    return changes > 0 && later.createRevision > earlier.modRevision;
  const growth = later.version - earlier.version;
  return changes === 0 ? growth === 0 : growth >= 1 && growth <= changes;
}

function lineage({ modRevision, createRevision, version }: Shown): string {
  return `version ${version}, created at revision ${createRevision}, changed at ${modRevision}`;
}

/** By who made the change, or by who showed that there had been one. */
function describeChange({ by, revision }: Version, own = "had changed it"): string {
  const isOwn = by.revision === revision && by.changes.length > 0;
  return `${described(by)} ${isOwn ? own : "shows that it had changed"} at revision ${revision}`;
}

/** Acknowledged writers first. */
function eventOrder(a: Reply, b: Reply): number {
  return Number(b.changes.length > 0) - Number(a.changes.length > 0) || a.invokeIndex - b.invokeIndex;
}
