/** A member's Prometheus metrics, under the names that etcd's alerts and dashboard use. */
import { Counter, exponentialBuckets, Gauge, Histogram, Registry } from "prom-client";
import type { NodeId } from "../../../core/history/op.ts";
import { SECOND } from "../../../core/runtime/runtime.ts";
import type { Node } from "../node/node.ts";
import type { NodeOptions } from "../node/options.ts";
import { WAL_DIRECTORY } from "../node/wal.ts";
import { hexId } from "./identity.ts";
import type { PeerMeter } from "./network.ts";

type Settings = Pick<NodeOptions, "tick" | "heartbeatTicks" | "electionTicks" | "quotaBytes">;
type Reading = readonly [name: string, help: string, read: (node: Node, settings: Settings) => number];

const GAUGES: readonly Reading[] = [
  ["etcd_server_has_leader", "1 if a leader is known.", (node) => Number(node.leader !== 0)],
  ["etcd_server_is_leader", "1 if this member leads.", (node) => Number(node.leader === node.member)],
  ["etcd_server_is_learner", "1 if this member is a learner.", (node) => Number(node.learner)],
  ["etcd_server_proposals_committed_total", "The commit index.", (node) => node.raft.commit],
  ["etcd_server_proposals_applied_total", "The applied index.", (node) => node.applied],
  ["etcd_server_proposals_pending", "Proposals that wait for their entry.", (node) => node.proposals.pending],
  ["etcd_server_quota_backend_bytes", "The store's quota.", (_, { quotaBytes = 0 }) => quotaBytes],
  ["etcd_mvcc_db_total_size_in_bytes", "Size of the store.", (node) => node.store.approximateBytes()],
  [
    "etcd_mvcc_db_total_size_in_use_in_bytes",
    "The same: this store has no free pages.",
    (node) => node.store.approximateBytes(),
  ],
  ["etcd_debugging_mvcc_current_revision", "The store's revision.", (node) => node.store.revision],
  [
    "etcd_debugging_mvcc_compact_revision",
    "The revision of the last compaction.",
    (node) => node.store.compactRevision || -1,
  ],
  ["etcd_debugging_mvcc_keys_total", "Keys in the store.", (node) => node.store.liveKeys],
  ["etcd_debugging_mvcc_watcher_total", "Open watches.", (node) => node.watches],
  [
    "faultline_heartbeat_interval_seconds",
    "The heartbeat interval.",
    (_, { tick, heartbeatTicks }) => (tick * heartbeatTicks) / SECOND,
  ],
  [
    "faultline_election_timeout_seconds",
    "The election timeout.",
    (_, { tick, electionTicks }) => (tick * electionTicks) / SECOND,
  ],
];

const COUNTERS: readonly Reading[] = [
  ["etcd_server_leader_changes_seen_total", "Leaders seen since the start.", (node) => node.leaderChanges],
  ["etcd_server_proposals_failed_total", "Proposals dropped or timed out.", (node) => node.proposals.failed],
  ["etcd_mvcc_range_total", "Ranges read, also for comparisons.", (node) => node.store.counts.ranges],
  ["etcd_mvcc_put_total", "Puts applied.", (node) => node.store.counts.puts],
  ["etcd_mvcc_delete_total", "Deletes applied.", (node) => node.store.counts.deletes],
  ["etcd_mvcc_txn_total", "Requests of more than one operation.", (node) => node.store.counts.txns],
  ["etcd_debugging_lease_granted_total", "Leases granted.", (node) => node.store.counts.grants],
  [
    "etcd_debugging_lease_revoked_total",
    "Leases revoked, also by expiry.",
    (node) => node.store.counts.revocations,
  ],
  [
    "etcd_debugging_lease_renewed_total",
    "Leases renewed by this member as the leader.",
    (node) => node.leases.renewed,
  ],
  [
    "etcd_debugging_server_lease_expired_total",
    "Leases found expired by this member as the leader.",
    (node) => node.leases.expired,
  ],
];

export class MemberMetrics {
  readonly registry = new Registry();
  readonly #node: () => Node | undefined;
  readonly #walSyncs: Histogram;
  readonly #snapshotSyncs: Histogram;
  readonly #roundTrips: Histogram;
  readonly #sent: Counter;
  readonly #received: Counter;
  readonly #failures: Counter;

  /** `node` is undefined until it has recovered. */
  constructor(node: () => Node | undefined, settings: Settings) {
    this.#node = node;
    const registers = [this.registry];
    const value = (read: Reading[2]): number => {
      const now = node();
      return now === undefined ? 0 : read(now, settings);
    };
    for (const [name, help, read] of GAUGES)
      new Gauge({
        name,
        help,
        registers,
        collect() {
          this.set(value(read));
        },
      });
    for (const [name, help, read] of COUNTERS)
      new Counter({
        name,
        help,
        registers,
        collect() {
          this.reset();
          this.inc(value(read));
        },
      });
    new Gauge({
      name: "etcd_server_id",
      help: "1 for the 'server_id' label with this member's id.",
      labelNames: ["server_id"],
      registers,
      collect() {
        const member = node()?.member;
        if (member !== undefined) this.set({ server_id: hexId(member) }, 1);
      },
    });
    const syncs = (name: string, help: string) =>
      new Histogram({ name, help, buckets: exponentialBuckets(0.001, 2, 14), registers });
    this.#walSyncs = syncs("etcd_disk_wal_fsync_duration_seconds", "Time to sync the write-ahead log.");
    this.#snapshotSyncs = syncs("etcd_disk_backend_commit_duration_seconds", "Time to sync a snapshot.");
    this.#roundTrips = new Histogram({
      name: "etcd_network_peer_round_trip_time_seconds",
      help: "Round-trip time to a peer.",
      labelNames: ["To"],
      buckets: exponentialBuckets(0.0001, 2, 16),
      registers,
    });
    const perPeer = (name: string, help: string, label: string) =>
      new Counter({ name: `etcd_network_peer_${name}_total`, help, labelNames: [label], registers });
    this.#sent = perPeer("sent_bytes", "Bytes sent to a peer.", "To");
    this.#received = perPeer("received_bytes", "Bytes received from a peer.", "From");
    this.#failures = perPeer("sent_failures", "Connections to a peer that failed or broke.", "To");
  }

  /** A file of the data directory was synced. */
  readonly synced = (path: string, seconds: number): void => {
    (path.startsWith(WAL_DIRECTORY) ? this.#walSyncs : this.#snapshotSyncs).observe(seconds);
  };

  roundTrip(member: number, seconds: number): void {
    this.#roundTrips.observe({ To: hexId(member) }, seconds);
  }

  /** Counts a connection's traffic. As in etcd, a peer that is no known member counts as "0". */
  readonly peer = (address: NodeId): PeerMeter => {
    let known: string | undefined;
    const id = (): string => {
      if (known !== undefined) return known;
      const members = this.#node()?.members() ?? [];
      const member = members.find(({ node }) => node === address);
      known = member && hexId(member.id);
      return known ?? "0";
    };
    return {
      sent: (bytes) => this.#sent.inc({ To: id() }, bytes),
      received: (bytes) => this.#received.inc({ From: id() }, bytes),
      failed: () => this.#failures.inc({ To: id() }),
    };
  };
}
