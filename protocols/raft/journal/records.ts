/**
 * The records of a node's journal. A node writes each before the effect that it describes leaves the process. The
 * simulated Raft KV hands them over as objects, and a real node appends them to a file as lines of JSON.
 */
import { z } from "zod";

const Count = z.int().nonnegative();
const Id = z.union([z.string(), z.number()]);
const Ids = z.array(Id).readonly();

const Entry = z.object({
  index: Count,
  term: Count,
  /** The entry's content, or a digest of it. */
  data: z.union([Id, z.custom<Uint8Array>((data) => data instanceof Uint8Array)]).optional(),
  /** "config" marks a change of membership. */
  kind: z.string().optional(),
  change: z.unknown().optional(),
});
const Entries = z.array(Entry).readonly();

const Configuration = z.object({
  voters: Ids,
  /** The other half of a joint configuration. */
  votersOutgoing: Ids.default([]),
  learners: Ids.default([]),
  learnersNext: Ids.default([]),
});

const record = <Kind extends string, Fields extends z.ZodRawShape>(kind: Kind, fields: Fields) =>
  z.object({ kind: z.literal(kind), ...fields });

export const JournalRecord = z.discriminatedUnion("kind", [
  /** A process begins with what it has recovered. Its log has `entries` after the position of `baseIndex`. */
  record("start", {
    member: Id,
    term: Count,
    vote: Id.nullish(),
    entries: Entries,
    baseIndex: Count.default(0),
    baseTerm: Count.default(0),
    commit: Count.optional(),
    applied: Count.optional(),
    hash: Id.optional(),
  }),
  /** The term or the vote has changed in memory. */
  record("state", { term: Count, vote: Id.nullish() }),
  /** These entries replace the log from the first of them on, in memory. */
  record("append", { entries: Entries }),
  /** A leader's snapshot replaces the whole log, in memory. */
  record("snapshot", { index: Count, term: Count }),
  /** The changes of the three kinds above are durable: those up to the record number `through`, or all. */
  record("synced", { through: Count.optional() }),
  /** The log up to here was dropped in favour of a snapshot. */
  record("compact", { index: Count }),
  /** A vote leaves, or a request for votes if `to` is the member itself. Its log ended at `lastIndex` when it decided. */
  record("vote", { term: Count, to: Id, lastIndex: Count.optional(), lastTerm: Count.optional() }),
  record("lead", { term: Count }),
  /** The member tells its leader, which may be itself, that it holds the leader's log up to `index`. */
  record("ack", { term: Count, to: Id, index: Count }),
  /** A leader adds its configuration, and the other members whose acknowledgement of `index` has reached it. */
  record("commit", { index: Count, configuration: Configuration.optional(), acks: Ids.optional() }),
  /** `hash` is that of the state machine afterwards. */
  record("apply", { entry: Entry, hash: Id.optional() }),
  /** A leader's snapshot has replaced the state machine. */
  record("restore", { index: Count, hash: Id.optional() }),
  /** A client is told that its write, the entry at this position, has taken effect. */
  record("reply", { index: Count, term: Count }),
  /** A read needs a read index. A leader names the follower that has asked in `from`. */
  record("read", { id: Id, from: Id.optional(), again: z.boolean().optional() }),
  /** That read gets its index. A follower adds the index that its leader has `given`. */
  record("read-index", { id: Id, from: Id.optional(), index: Count, given: Count.optional() }),
  /** The entry at `index` has changed the membership. */
  record("configuration", { index: Count, before: Configuration, after: Configuration }),
  /** What a leader believes of each member, and the highest index that the member has acknowledged to it. */
  record("progress", {
    maxInflight: Count,
    members: z
      .array(z.object({ member: Id, match: Count, next: Count, inflight: Count, acked: Count }))
      .readonly(),
  }),
  /** The node has checked its own progress `count` more times, or has found a stall. */
  record("sampled", { count: Count }),
  record("stall", { name: z.string(), explanation: z.string() }),
]);

export type JournalRecord = Readonly<z.output<typeof JournalRecord>>;
export type RecordOf<Kind extends JournalRecord["kind"]> = Extract<JournalRecord, { kind: Kind }>;
export type Entry = Readonly<z.output<typeof Entry>>;
export type Configuration = Readonly<z.output<typeof Configuration>>;
export type MemberId = z.output<typeof Id>;
export type Index = number;
export type Term = number;
