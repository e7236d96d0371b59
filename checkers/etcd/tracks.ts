/** What is known to have happened to each key, whoever made the revisions without a known write. */
import type { Json } from "../../core/history/op.ts";
import type { Gaps } from "./gaps.ts";
import { between } from "./key-histories.ts";
import { same } from "./mismatch.ts";
import { type EtcdEntry, type EtcdRecord, stepsOf } from "./signature.ts";
import type { Version } from "./store.ts";
import type { Timeline } from "./timeline.ts";

/** Moments of one revision: its change, what is seen of it, and what reads it after that. */
export const MOMENTS = 3;

export interface Landmark {
  /**
   * put, delete: acknowledged. seen: as the fields say that are not undefined. missing, exists: seen so.
   * revoked: `lease` has ended, so that the key is not attached to it.
   */
  readonly kind: "put" | "delete" | "seen" | "missing" | "exists" | "revoked";
  readonly moment: number;
  readonly modified: number;
  readonly created: number | undefined;
  readonly version: number | undefined;
  readonly value: Json | undefined;
  readonly lease: string | undefined;
}

type Fields = { readonly [Field in Exclude<keyof EtcdEntry, "key">]?: EtcdEntry[Field] | undefined };

/** By rank, in order. */
export function landmarksOf(timeline: Timeline, gaps: Gaps): readonly (readonly Landmark[])[] {
  const { keyspace, replies, leases } = timeline;
  const tracks = keyspace.keys.map((): Landmark[] => []);
  const add = (rank: number, kind: Landmark["kind"], moment: number, fields: Fields = {}): void => {
    const { modRevision: modified = 0, createRevision: created, version, value, lease } = fields;
    tracks[rank]?.push({ kind, moment, modified, created, version, value, lease });
  };
  for (const reply of replies) {
    if (reply.role !== "writes") continue;
    const { revision } = reply;
    for (const [part, result] of stepsOf(reply.record)) {
      const { low, high } = keyspace.ranks(part);
      if (part.kind === "put")
        add(low, "put", revision * MOMENTS, {
          modRevision: revision,
          value: part.value,
          lease: part.lease ?? "",
        });
      else if (result.kind === "delete" && result.deleted > 0)
        for (let rank = low; rank < high; rank++) add(rank, "delete", revision * MOMENTS);
    }
  }
  const after = (revision: number): number => revision * MOMENTS + 1;
  for (const revision of gaps.revisions)
    for (const { rank, deleted, entry } of gaps.factsOf(revision)) {
      if (deleted) add(rank, "exists", after(revision - 1) + 1);
      add(rank, deleted ? "missing" : "seen", after(revision), entry ?? { modRevision: revision });
    }
  for (const rank of tracks.keys()) {
    const { sights, puts } = gaps.courses.of(rank);
    let born = 0;
    for (const { at, modified: modRevision, created: createRevision, version } of sights) {
      if (createRevision !== undefined && createRevision !== born && createRevision < modRevision) {
        const times = Math.max(1, between(puts, createRevision - 1, createRevision));
        add(rank, "seen", after(createRevision), {
          modRevision: createRevision,
          createRevision,
          version: times,
        });
      }
      born = createRevision ?? 0;
      const fields = { modRevision, createRevision, version };
      if (modRevision > 0 && modRevision < at) add(rank, "seen", after(modRevision), fields);
      add(rank, modRevision > 0 ? "seen" : "missing", after(at), fields);
    }
  }
  for (const [revision, records] of leases)
    for (const record of records)
      if (record.f === "revoke")
        for (const { low } of gaps.reachOf(record).deletes)
          add(low, "revoked", after(revision), { lease: record.input });
  return tracks.map((track) => track.sort((a, b) => a.moment - b.moment));
}

/** The state of a key after a landmark, and how far the state before it is from fitting. */
export function pass(
  landmark: Landmark,
  before: Version | undefined,
): { readonly state: Version | undefined; readonly cost: number } {
  const { modified, value = before?.value ?? null, lease = before?.lease ?? "" } = landmark;
  const { created = before?.created ?? modified } = landmark;
  switch (landmark.kind) {
    case "put":
      return { state: versionOf(value, created, modified, (before?.version ?? 0) + 1, lease), cost: 0 };
    case "delete":
      return { state: undefined, cost: 0 };
    case "missing":
      return { state: undefined, cost: Number(before !== undefined) };
    case "exists":
      return { state: before, cost: Number(before === undefined) };
    case "revoked":
      return before?.lease === lease ? { state: undefined, cost: 1 } : { state: before, cost: 0 };
    case "seen": {
      const { version = before?.version ?? 1 } = landmark;
      const cost =
        before === undefined
          ? 1
          : Number(before.modified !== modified || !same(before.value, value) || before.lease !== lease) +
            (before.created === created ? Math.abs(before.version - version) : 1);
      return { state: cost === 0 ? before : versionOf(value, created, modified, version, lease), cost };
    }
  }
}

/** Whether the state after a landmark is the same whatever came before it. */
export function isAnchor({ kind, created, version }: Landmark): boolean {
  return kind === "seen"
    ? created !== undefined && version !== undefined
    : kind === "delete" || kind === "missing";
}

/** Who made a version matters to explanations only, and those of guesses are never read. */
const NOBODY = {} as EtcdRecord;

function versionOf(value: Json, created: number, modified: number, version: number, lease: string): Version {
  return { alive: true, value, created, modified, version, vanished: 0, lease, by: NOBODY };
}
