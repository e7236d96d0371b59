/**
 * How long a correct store may take, on the calm clock, by the plan's settings. Each bound adds up the worst case of
 * every step; what is random without limit is allowed until it is less likely than `NEGLIGIBLE`.
 */

import { USUAL_SYNC } from "../../../../cluster/simulator/files/disk.ts";
import type { Nanos } from "../../../../core/history/op.ts";
import { longestRoundTripMs } from "../../../../core/plan/regions.ts";
import type { Plan } from "../../../../core/plan.ts";
import { MILLISECOND } from "../../../../core/runtime/runtime.ts";
import type { Store } from "../../kv/store.ts";
import type { RaftKvOptions } from "../../options.ts";
import { RETRY } from "./subject.ts";

const NEGLIGIBLE = 1e-12;
/** The time until a stream sends a lost segment again. The calm clock stands still for any longer wait. */
const RETRANSMISSION: Nanos = 300 * MILLISECOND;
/** Ticks that a node waits at most before it dials again, and before it gives up a snapshot. */
const REDIAL = 8;
const SNAPSHOT_PATIENCE = 100;

export interface Bounds {
  readonly tick: Nanos;
  readonly election: Nanos;
  /** From the end of a fault until broken connections are noticed and open again. */
  readonly reconnect: Nanos;
  /** For the next step of a member's replication. */
  readonly replication: Nanos;
  /** For a leader to be elected; infinite where messages take too long for the election timeout. */
  readonly leader: Nanos;
  /** For a request that has `backlog` entries before it. */
  request(backlog: number): Nanos;
  /** For a snapshot of this store to be sent or saved, after an attempt that hung. */
  snapshot(store: Store): Nanos;
}

export function boundsOf(plan: Plan, options: RaftKvOptions): Bounds {
  const { network, disk } = plan;
  const tick = options.tickMs * MILLISECOND;
  const election = options.electionTicks * tick;
  // A link's own latency is up to 1.5 means; the rest is for jitter.
  const latencyMs = 3 * network.latencyMs + longestRoundTripMs(plan) / 2;
  const hop = latencyMs * MILLISECOND + (network.loss > 0 ? RETRANSMISSION : 0);
  const sync = USUAL_SYNC * disk.syncMs * MILLISECOND + MILLISECOND;
  const roundTrip = 2 * (hop + sync);
  const attempts = options.peerTransport === "datagram" ? attemptsUnder(network.loss) : 1;
  const heartbeat = (options.heartbeatTicks + 1) * tick;
  return {
    tick,
    election,
    reconnect: (REDIAL + 2) * tick + 2 * heartbeat + 6 * hop + RETRANSMISSION,
    replication: (attempts + 1) * heartbeat + 6 * roundTrip,
    leader: election >= 4 * roundTrip ? 30 * election : Number.POSITIVE_INFINITY,
    request: (backlog) =>
      (attempts * RETRY + 1) * tick + (8 + backlog / options.maxInflightMessages) * roundTrip,
    snapshot(store) {
      const versions = store.revision - store.compactRevision + store.leaseIds().length;
      const frames = (4 * store.approximateBytes() + 200 * versions) / options.snapshotChunkBytes;
      return SNAPSHOT_PATIENCE * tick + (20 + frames) * roundTrip;
    },
  };
}

/** How often an exchange of four datagrams has to be tried. */
function attemptsUnder(loss: number): number {
  const arrives = 1 - loss;
  const fails = 1 - arrives * arrives * arrives * arrives;
  let attempts = 1;
  for (let all = fails; all > NEGLIGIBLE; all *= fails) if (++attempts > 1e6) return Number.POSITIVE_INFINITY;
  return attempts;
}
