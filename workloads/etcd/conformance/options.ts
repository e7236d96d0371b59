import { z } from "zod";

const feature = z.boolean().default(true);

/** Each feature can be switched off, so that a known bug of a server does not hide others. */
export const Options = z.strictObject({
  /** Malformed requests: empty keys, duplicate keys, too many operations, inverted ranges, negative revisions, … */
  invalid: feature,
  /** With `invalid`: values of enumerations that crash releases of etcd, after which nothing more is checked. */
  fatal: z.boolean().default(false),
  nested: feature,
  /** Ranges at compacted and future revisions, and more of those on forbidden keys, inside transactions that write. */
  txnRevisions: feature,
  compactions: feature,
  leases: feature,
  /** A lease that expires while it is used. */
  expiry: feature,
  watches: feature,
  /** Locks and elections. */
  locks: feature,
  auth: feature,
  /** Permissions of one role that begin at the same key. */
  sameStart: feature,
  alarms: feature,
  /** Status, hashes, snapshots, defragmentation, downgrades that are refused, transfers of leadership, and changes of members that are refused. */
  maintenance: feature,
  /** Calls that the client cancels, and watches that it does not read. */
  stalls: feature,
  /** Size of the occasional large value; 0 for none. */
  largeBytes: z.number().int().min(0).max(1_000_000).default(10_000),
});
export type Options = z.infer<typeof Options>;
