import { z } from "zod";
import { int } from "../../../core/plan/bounds.ts";

const feature = z.boolean().default(true);

/** Each feature can be switched off, so that a known bug of a server does not hide others. */
export const Options = z.strictObject({
  invalid: feature.describe("malformed requests, such as empty keys or inverted ranges"),
  fatal: z.boolean().default(false).describe("with `invalid`: also the enumeration values that crash etcd"),
  limits: feature.describe(
    "with `invalid`: requests at and beyond etcd's default limits on operations and bytes",
  ),
  nested: feature.describe("nested transactions"),
  txnRevisions: feature.describe(
    "reads of compacted or future revisions and of forbidden keys, in transactions that write",
  ),
  compactions: feature.describe("compactions"),
  leases: feature.describe("leases, and keys attached to them"),
  expiry: feature.describe("a lease that expires while it is used"),
  watches: feature.describe("watches"),
  locks: feature.describe("locks and elections; they need `leases`"),
  auth: feature.describe("users, roles and permissions"),
  sameStart: feature.describe("permissions of one role that begin at the same key"),
  alarms: feature.describe("NOSPACE and CORRUPT alarms"),
  maintenance: feature.describe(
    "status, hashes, snapshots, defragmentation, leadership transfers, and impossible downgrades and membership changes",
  ),
  stalls: feature.describe("cancelled calls, abandoned lock waiters, and watches that are not read"),
  largeBytes: int(0, 1_000_000).default(10_000).describe("size of the occasional large value; 0 for none"),
});
export type Options = z.infer<typeof Options>;
