/** Whether the heartbeat interval and the election timeout suit the network and the disks. Milliseconds. */
import { quantile } from "../../../../core/statistics.ts";
import type { Check } from "../check.ts";
import { histogramQuantile } from "../cluster/metrics.ts";
import { leftOut, type Node, serving, statusOf } from "../cluster/survey.ts";
import { describeBounds, type Timeouts } from "../cluster/timeouts.ts";
import { distinct, duration } from "../figures.ts";
import { type Finding, fail, isMissing, type Missing, notChecked, pass, warn } from "../finding.ts";

export interface TimingFacts {
  readonly timeouts: Timeouts;
  readonly nodes: readonly {
    readonly name: string;
    readonly leads: boolean;
    /** Median of what a linearizable read takes more than a serializable one. */
    readonly readIndex: number;
    /** p99 since the member started, rounded up to a bucket of its histogram. */
    readonly fsync: number | undefined;
    /** Terms that have begun since the preflight did. */
    readonly elections: number;
  }[];
  readonly absent: Missing | undefined;
}

/** For each member: the most, and the fewest once the time is up. */
const SAMPLES = { most: 15, fewest: 3 };
const BUDGET_MS = 1_500;
/** etcd's tuning guide: an election timeout of at least ten round trips, a heartbeat of at least half of one. */
const ROUND_TRIPS_PER_ELECTION = 10;
const ROUND_TRIPS_PER_HEARTBEAT = 0.5;

export const timing: Check<TimingFacts> = {
  title: "Round trips against heartbeat and election timeout",
  async gather({ cluster, scratch, timeouts }) {
    const nodes: TimingFacts["nodes"][number][] = [];
    // One at a time: concurrent reads would wait for each other's round.
    for (const node of serving(cluster)) {
      const readIndex = await measureReadIndex(node, scratch.key("timing"));
      const { id, leader, term } = await statusOf(node.connection);
      const fsync = histogramQuantile(node.metrics, "etcd_disk_wal_fsync_duration_seconds", 0.99);
      const elections = term - node.status.term;
      nodes.push({
        name: node.name,
        leads: id === leader,
        readIndex,
        fsync: fsync && fsync * 1000,
        elections,
      });
    }
    return { timeouts: await timeouts(), nodes, absent: leftOut(cluster, nodes, "voters only") };
  },
  evaluate(facts) {
    const { timeouts, nodes, absent } = facts;
    const slowest = roundTrip(facts);
    const elections = Math.max(...nodes.map((node) => node.elections));
    return [
      election(slowest, timeouts),
      ...heartbeat(slowest, facts),
      ...differences(timeouts),
      ...(elections > 0
        ? [
            warn(
              "stability",
              `the term rose by ${elections} during this preflight`,
              "look for a slow disk, CPU or link",
            ),
          ]
        : []),
      ...(absent === undefined ? [] : [notChecked("members", absent)]),
    ];
  },
};

/** The way between this client and the member cancels out. */
async function measureReadIndex({ connection }: Node, key: string): Promise<number> {
  const time = async (serializable: boolean): Promise<number> => {
    const began = performance.now();
    await connection.request({ kind: "range", key, serializable });
    return performance.now() - began;
  };
  const differences: number[] = [];
  const end = performance.now() + BUDGET_MS;
  while (differences.length < (performance.now() < end ? SAMPLES.most : SAMPLES.fewest))
    differences.push((await time(false)) - (await time(true)));
  return Math.max(0, quantile(differences, 0.5));
}

/** The leader needs one round trip to a quorum; a follower needs that, and its own to the leader. */
function roundTrip({ nodes }: TimingFacts): number {
  const toQuorum = nodes.find(({ leads }) => leads)?.readIndex ?? 0;
  return Math.max(toQuorum, ...nodes.map(({ readIndex }) => readIndex - toQuorum));
}

function election(roundTrip: number, { election }: Timeouts): Finding {
  if (isMissing(election)) return notChecked("election", election);
  const needed = ROUND_TRIPS_PER_ELECTION * roundTrip;
  const figure = `slowest round trip to the leader ${duration(roundTrip)}, election timeout ${describeBounds(election)}`;
  if (election.least >= needed) return pass("election", figure);
  if (election.most >= needed)
    return notChecked("election", { missing: figure, remedy: "give --election-timeout" });
  const remedy = `set --election-timeout to at least ${Math.ceil(needed)}, ten round trips, on every member`;
  return fail("election", figure, remedy);
}

function heartbeat(roundTrip: number, { timeouts: { heartbeat }, nodes }: TimingFacts): Finding[] {
  if (isMissing(heartbeat)) return [notChecked("heartbeat", heartbeat)];
  const { value, assumed, isFlag } = heartbeat;
  const source = isFlag ? "etcd's flag, unless a configuration file overrides it" : "etcd's default";
  const figure = `heartbeat interval ${duration(value)}${assumed ? ` (assumed: ${source})` : ""}`;
  const findings = [
    value >= ROUND_TRIPS_PER_HEARTBEAT * roundTrip
      ? pass("heartbeat", figure)
      : warn(
          "heartbeat",
          `${figure}, less than half a round trip`,
          `set --heartbeat-interval to about ${Math.ceil(roundTrip)} on every member`,
        ),
  ];
  const [slowest] = nodes.toSorted((a, b) => (b.fsync ?? 0) - (a.fsync ?? 0));
  if (slowest?.fsync === undefined) return findings;
  const disk = `slowest WAL fsync: p99 up to ${duration(slowest.fsync)} on ${slowest.name}`;
  // The bucket holds values from half of its bound on.
  if (slowest.fsync / 2 < value) return [...findings, pass("fsync", disk)];
  return [
    ...findings,
    warn("fsync", `${disk}, longer than a heartbeat`, "give the member an SSD of its own"),
  ];
}

function differences({ settings }: Timeouts): Finding[] {
  return (["heartbeat", "election"] as const).flatMap((name) => {
    const known = settings.filter((setting) => setting[name] !== undefined);
    if (distinct(known.map((setting) => setting[name])).length <= 1) return [];
    const values = known.map((setting) => `${setting.of} ${setting[name]} ms`).join(", ");
    return warn("settings", `${name} settings differ: ${values}`, "use the same value on every member");
  });
}
