/** The options that several workloads on etcd's API have. */
import { between, int, positive } from "../../core/plan/bounds.ts";

/** For those that wait in line for something that hangs on a lease. */
export const waitingOptions = {
  ttl: int(1, 3_600).default(2).describe("seconds that a lease lasts without renewal"),
  patienceMs: positive(3_600_000)
    .default(3_000)
    .describe("a client stops waiting after this time, or after three quarters of `timeout`"),
};

export const maxLifetimeMs = positive(3_600_000)
  .default(900)
  .describe("longest time that one operation watches; keep it below `timeout`");

export const clockSlackMs = between(0, 3_600_000)
  .default(500)
  .describe("greatest clock error of a server over one TTL");

export const expirySlackMs = between(0, 3_600_000)
  .default(10_000)
  .describe("a lease must be gone this long after its TTL, unless a fault or an election hinders the store");
