/**
 * Writes down the way of every entry through the members' logs: who made it, who had it when, and who committed it on whose
 * word. For reports; nothing is checked here.
 *
 * Entries are numbered as they are first seen. Index and term would not tell them apart where it matters most: with two
 * leaders in one term, or when a disk gives back something else.
 */
import type { ClusterEvent } from "../../../core/cluster.ts";
import type { NodeId } from "../../../core/history/op.ts";
import { sameEntry } from "../../../protocols/raft/journal/log-tree.ts";
import { PROPOSAL_HEADER_BYTES, proposerOf } from "../node/proposal.ts";
import type { Entry, Index, LogStorage, MemberId, RaftCore, Ready } from "../raft/message.ts";
import { describeEntry } from "./describe.ts";

type Detail = ClusterEvent["detail"];

/** Later entries are not followed: that makes a trace two thirds longer, and a run so long is read once it is shrunk. */
export const LAST_FOLLOWED: Index = 20_000;

const followed = (entries: readonly Entry[]) => entries.filter(({ index }) => index <= LAST_FOLLOWED);

export interface Surroundings {
  readonly report: (node: NodeId, kind: string, detail: Detail) => void;
  readonly nameOf: (member: MemberId) => string;
  /** Which client had asked for an entry, and when; empty if that is not known. */
  readonly askerOf: (entry: Entry) => Detail;
}

export class LogChronicle {
  readonly #around: Surroundings;
  readonly #known = new Map<Index, { readonly entry: Entry; readonly number: number }[]>();
  readonly #commits = new Map<NodeId, Index>();
  #count = 0;

  constructor(around: Surroundings) {
    this.#around = around;
  }

  /** A member has read its log from its disk. */
  recovered(node: NodeId, core: RaftCore, storage: LogStorage): void {
    const { firstIndex: first, lastIndex: last } = storage;
    const read = last < first ? [] : storage.entries(first, last + 1, Number.POSITIVE_INFINITY);
    this.#commits.set(node, core.commit);
    this.#around.report(node, "entries-read", {
      member: core.status().id,
      first,
      entries: this.#numbers(node, followed(read)),
    });
  }

  /** A member's core has handed out a batch. */
  ready(node: NodeId, core: RaftCore, { append }: Ready): void {
    const { report, nameOf } = this.#around;
    this.#reportEntries(node, "entries-appended", append?.entries ?? []);
    const { role, term } = core;
    const index = Math.min(core.commit, LAST_FOLLOWED);
    if (role === "leader" && index > (this.#commits.get(node) ?? 0)) {
      const holders = core.status().progress.filter(({ match }) => match >= index);
      report(node, "entries-committed", {
        index,
        term,
        holders: holders.map(({ member }) => nameOf(member)),
      });
    }
    this.#commits.set(node, index);
  }

  /** Entries have become durable. */
  synced(node: NodeId, entries: readonly Entry[]): void {
    this.#reportEntries(node, "entries-synced", entries);
  }

  #reportEntries(node: NodeId, kind: string, all: readonly Entry[]): void {
    const entries = this.#numbers(node, followed(all));
    if (entries.length > 0) this.#around.report(node, kind, { entries });
  }

  #numbers(node: NodeId, entries: readonly Entry[]): number[] {
    const { report, nameOf, askerOf } = this.#around;
    return entries.map((entry) => {
      const { index, term } = entry;
      const rivals = this.#known.get(index) ?? [];
      const known = rivals.find((rival) => sameEntry(rival.entry, entry));
      if (known !== undefined) return known.number;
      const number = this.#count++;
      this.#known.set(index, [...rivals, { entry, number }]);
      report(node, "entry-made", {
        number,
        index,
        term,
        what: describeEntry(entry, nameOf),
        ...(entry.data.length >= PROPOSAL_HEADER_BYTES && { proposer: nameOf(proposerOf(entry.data)) }),
        ...askerOf(entry),
      });
      return number;
    });
  }
}
