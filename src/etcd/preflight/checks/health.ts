/** Whether every member serves, has room, and holds the same data. */
import { counted } from "../../../../reports/html/format.ts";
import type { Check } from "../check.ts";
import { gauge } from "../cluster/metrics.ts";
import { QUOTA_WARN } from "../cluster/room.ts";
import { type Cluster, leftOut, type Node, serving, statusOf } from "../cluster/survey.ts";
import { distinct, size } from "../figures.ts";
import {
  type Finding,
  fail,
  isDenied,
  isMissing,
  type Missing,
  notChecked,
  orMissing,
  pass,
  remedyFor,
  warn,
} from "../finding.ts";
import { type Access, longTimeout } from "../options.ts";

export interface HealthFacts {
  readonly nodes: readonly {
    readonly name: string;
    readonly read: Node["read"];
    readonly alarms: readonly string[];
    readonly dbBytes: number;
    readonly usedBytes: number;
    readonly quotaBytes: number | undefined;
  }[];
  readonly replicas: Replicas | Missing;
  readonly absent: Missing | undefined;
}

interface Replicas {
  /** The highest revision that any member had returned before the reads of `states` began. */
  readonly revision: number;
  readonly states: readonly {
    readonly name: string;
    /** Of a linearizable read. */
    readonly revision: number;
    /** Hashes can be compared only if their range of revisions, `covers`, is the same. */
    readonly hash?: { readonly value: number; readonly covers: string };
  }[];
}

const QUOTA_FAIL = 0.95;
const FRAGMENTED_BYTES = 100 << 20;
/** A compaction between two members' hashes makes them incomparable. */
const ATTEMPTS = 3;

const ALARM_REMEDIES: { readonly [alarm: string]: string } = {
  NOSPACE: "compact and defragment, or raise --quota-backend-bytes; then: etcdctl alarm disarm",
  CORRUPT: "replace the member whose hash differs; then: etcdctl alarm disarm",
};
const REPLACE = "remove the member that differs, and add it again with an empty data directory";

export const health: Check<HealthFacts> = {
  title: "Health, alarms and hashes",
  async gather({ cluster, options }) {
    const nodes = cluster.nodes.map(({ name, read, metrics, status }) => {
      const { alarms, dbBytes, usedBytes } = status;
      const shown = status.quotaBytes || gauge(metrics, "etcd_server_quota_backend_bytes");
      return {
        name,
        read,
        alarms,
        dbBytes,
        usedBytes,
        quotaBytes: options.quotaBytes ?? (shown || undefined),
      };
    });
    const replicas = await orMissing("hashes", async () => {
      let found = await compareReplicas(cluster, options.access);
      for (let attempt = 1; attempt < ATTEMPTS && ranges(found).length > 1; attempt++)
        found = await compareReplicas(cluster, options.access);
      return found;
    });
    return { nodes, replicas, absent: leftOut(cluster, nodes, "voters only") };
  },
  evaluate: ({ nodes, replicas, absent }) => [
    ...reads(nodes),
    ...alarms(nodes),
    ...space(nodes),
    isMissing(replicas) ? notChecked("hashes", replicas) : agreement(replicas),
    ...(absent === undefined ? [] : [notChecked("members", absent)]),
  ],
};

async function compareReplicas(cluster: Cluster, access: Access): Promise<Replicas> {
  const nodes = serving(cluster);
  const read = async ({ connection }: Node) =>
    (await connection.request({ kind: "range", key: "\0", countOnly: true })).header.revision;
  const revision = Math.max(...(await Promise.all(nodes.map(read))));
  const states = nodes.map(async (node) => {
    const { name, connection } = node;
    const own = await read(node);
    if (own < revision) return { name, revision: own };
    const hashAt = async (at: number) => {
      const found = await connection.request(
        { kind: "hash-kv", revision: at },
        undefined,
        longTimeout(access),
      );
      return { value: found.hash, covers: `${found.compactRevision} to ${at || found.header.revision}` };
    };
    // etcd hashes its compact revision only under the name "newest".
    const hash = await hashAt(revision).catch((error: Error) =>
      error.message.includes("compacted") ? hashAt(0) : Promise.reject(error),
    );
    return { name, revision: own, hash };
  });
  return { revision, states: await Promise.all(states) };
}

function ranges({ states }: Replicas): string[] {
  return distinct(states.flatMap(({ hash }) => hash?.covers ?? []));
}

function agreement(replicas: Replicas): Finding {
  const { revision, states } = replicas;
  const behind = states.find((state) => state.revision < revision);
  if (behind !== undefined) {
    const figure = `${behind.name} read at revision ${behind.revision} after another member had reached ${revision}`;
    return fail("hashes", `replicas have diverged: ${figure}`, REPLACE);
  }
  const covered = ranges(replicas);
  if (covered.length > 1)
    return notChecked("hashes", {
      missing: `the members hashed different revisions: ${covered.join(", ")}`,
      remedy: "run it again when no compaction is running",
    });
  const hashes = states.map(({ name, hash }) => `${name} ${hash?.value.toString(16)}`);
  if (distinct(states.map(({ hash }) => hash?.value)).length > 1)
    return fail("hashes", `hashes differ at revision ${revision}: ${hashes.join(", ")}`, REPLACE);
  if (states.length === 1) return pass("hashes", `one hash, at revision ${revision}: ${hashes[0]}`);
  return pass("hashes", `${states.length} members have the same hash at revision ${revision}`);
}

function reads(nodes: HealthFacts["nodes"]): Finding[] {
  const errors = nodes.flatMap(({ name, read }) =>
    read && "error" in read ? [{ name, message: read.error }] : [],
  );
  const served = nodes.filter(({ read }) => read && "revision" in read).length;
  const findings = distinct(errors.map(({ message }) => message)).map((message) => {
    const names = errors.filter((error) => error.message === message).map(({ name }) => name);
    const figure = `a linearizable read on ${names.join(", ")}: ${message}`;
    return isDenied({ message })
      ? notChecked("reads", { missing: figure, remedy: remedyFor({ message }) })
      : fail("reads", figure, "check the member's log, and that it reaches the leader");
  });
  return served === 0
    ? findings
    : [pass("reads", `linearizable reads on ${counted(served, "member")}`), ...findings];
}

function alarms(nodes: HealthFacts["nodes"]): Finding[] {
  const active = distinct(nodes.flatMap((node) => node.alarms));
  if (active.length === 0) return [pass("alarms", "no alarm")];
  return active.map((alarm) => alarmFinding(alarm, "is active"));
}

function alarmFinding(alarm: string, what: string): Finding {
  return fail("alarms", `alarm ${alarm} ${what}`, ALARM_REMEDIES[alarm] ?? "etcdctl alarm list");
}

/** The alarms that were raised since the survey. Any member that responds knows those of the whole cluster. */
export async function laterAlarms({ nodes }: Cluster): Promise<Finding[]> {
  const asked = await Promise.allSettled(nodes.map(({ connection }) => statusOf(connection)));
  const statuses = asked.flatMap((each) => (each.status === "fulfilled" ? each.value : []));
  if (statuses.length === 0)
    return [
      notChecked("alarms", {
        missing: "no member reported its alarms at the end",
        remedy: "etcdctl alarm list",
      }),
    ];
  const known = nodes.flatMap(({ status }) => status.alarms);
  return distinct(statuses.flatMap((status) => status.alarms))
    .filter((alarm) => !known.includes(alarm))
    .map((alarm) => alarmFinding(alarm, "was raised while the preflight ran"));
}

function space(nodes: HealthFacts["nodes"]): Finding[] {
  // A negative quota means that there is none.
  const share = ({ dbBytes, quotaBytes = Number.NaN }: HealthFacts["nodes"][number]) =>
    Math.max(0, dbBytes / quotaBytes);
  const [fullest] = nodes.toSorted((a, b) => share(b) - share(a));
  if (fullest?.quotaBytes === undefined || nodes.some(({ quotaBytes }) => quotaBytes === undefined))
    return [
      notChecked("quota", {
        missing: "the members do not show their quota",
        remedy: "give --quota-backend-bytes",
      }),
    ];
  const { name, dbBytes, quotaBytes } = fullest;
  const figure =
    quotaBytes < 0
      ? `no member has a quota; ${name}'s database has ${size(dbBytes)}`
      : `the fullest database, ${name}'s, has ${size(dbBytes)} of ${size(quotaBytes)} (${Math.round(100 * share(fullest))}%)`;
  const remedy = "set --auto-compaction-retention and defragment, or raise --quota-backend-bytes";
  const fragmented = nodes.filter(
    (node) => node.dbBytes > FRAGMENTED_BYTES && node.usedBytes < node.dbBytes / 2,
  );
  return [
    share(fullest) < QUOTA_WARN
      ? pass("quota", figure)
      : (share(fullest) < QUOTA_FAIL ? warn : fail)("quota", figure, remedy),
    ...fragmented.map((node) =>
      warn(
        "fragmentation",
        `${node.name} uses ${size(node.usedBytes)} of its ${size(node.dbBytes)}`,
        "etcdctl defrag, one member at a time",
      ),
    ),
  ];
}
