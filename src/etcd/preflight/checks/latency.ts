/** Whether the application's timeouts and retries suit the cluster's latency, and outlast a failover. Milliseconds. */
import { MILLISECOND } from "../../../../core/runtime/runtime.ts";
import { quantile } from "../../../../core/statistics.ts";
import { counted } from "../../../../reports/html/format.ts";
import { ApiError } from "../../../../workloads/etcd/client/api.ts";
import type { PutRequest, RangeRequest } from "../../../../workloads/etcd/client/request.ts";
import type { Check } from "../check.ts";
import { leftOut, type Node, serving } from "../cluster/survey.ts";
import { type Bounds, describeBounds } from "../cluster/timeouts.ts";
import { duration } from "../figures.ts";
import {
  type Finding,
  fail,
  isMissing,
  type Missing,
  notChecked,
  orMissing,
  pass,
  warn,
} from "../finding.ts";
import type { ClientPolicy } from "../options.ts";

interface Latency {
  readonly name: string;
  readonly count: number;
  readonly p50: number;
  readonly p99: number;
  readonly max: number;
}

export interface LatencyFacts {
  readonly clients: ClientPolicy;
  readonly reads: readonly Latency[];
  readonly writes: readonly Latency[] | Missing;
  readonly election: Bounds | Missing;
  readonly absent: Missing | undefined;
  /** Whether the times include a port-forward, so that they are only upper bounds for clients in the cluster. */
  readonly isForwarded?: boolean | undefined;
}

/** For each member and kind of request: so many, one after the other, or as many as fit into the time. */
const SAMPLES = 100;
const BUDGET_MS = 3_000;
const VALUE = "v".repeat(256);
const INSIDE = "run preflight with --endpoints where your clients run, such as in a pod";

export const latency: Check<LatencyFacts> = {
  title: "Latency against the clients' timeouts and retries",
  async gather({ cluster, scratch, timeouts, options: { clients, access } }) {
    const nodes = serving(cluster);
    const key = scratch.key("latency");
    const timeout = Math.max(clients.timeout, access.commandTimeout);
    const onAll = (request: PutRequest | RangeRequest) =>
      Promise.all(nodes.map((node) => measure(node, request, timeout)));
    const writes = await orMissing("puts", async () =>
      onAll({ kind: "put", key, value: VALUE, lease: await scratch.session(nodes[0].connection) }),
    );
    const reads = await onAll({ kind: "range", key });
    const { election } = await timeouts();
    const absent = leftOut(cluster, nodes, "voters only");
    return { clients, reads, writes, election, absent, isForwarded: cluster.hasPods };
  },
  evaluate: (facts) => [
    against("reads", facts.reads, facts),
    isMissing(facts.writes) ? notChecked("puts", facts.writes) : against("puts", facts.writes, facts),
    failover(facts),
    ...(facts.absent === undefined ? [] : [notChecked("members", facts.absent)]),
  ],
};

/** A request that times out counts with the time that it was given. */
async function measure(
  { name, connection }: Node,
  request: PutRequest | RangeRequest,
  timeout: number,
): Promise<Latency> {
  const samples: number[] = [];
  const end = performance.now() + BUDGET_MS;
  do {
    const began = performance.now();
    try {
      await connection.request(request, undefined, timeout * MILLISECOND);
      samples.push(performance.now() - began);
    } catch (error) {
      if (!(error instanceof ApiError && error.code === "DEADLINE_EXCEEDED")) throw error;
      samples.push(timeout);
    }
  } while (samples.length < SAMPLES && performance.now() < end);
  const at = (share: number) => quantile(samples, share);
  return { name, count: samples.length, p50: at(0.5), p99: at(0.99), max: at(1) };
}

function against(subject: string, members: readonly Latency[], facts: LatencyFacts): Finding {
  const { timeout } = facts.clients;
  const { name, count, p50, p99 } = members.reduce((a, b) => (b.p99 > a.p99 ? b : a));
  const max = Math.max(...members.map((member) => member.max));
  const way = facts.isForwarded ? ", including the time of kubectl port-forward" : "";
  const figure = `${subject}${way}: p50 ${duration(p50)}, p99 ${duration(p99)} of ${count} on the slowest member, ${name}; client timeout ${duration(timeout)}`;
  const remedy = `raise the clients' timeout above ${duration(Math.max(2 * p99, max))}, or speed up disks and network`;
  if (facts.isForwarded && Math.max(2 * p99, max) >= timeout)
    return notChecked(subject, { missing: figure, remedy: INSIDE });
  if (p99 >= timeout) return fail(subject, figure, remedy);
  if (p99 >= timeout / 2) return warn(subject, figure, remedy);
  return max >= timeout
    ? warn(subject, `${figure}; one took ${duration(max)}`, remedy)
    : pass(subject, figure);
}

/** A follower campaigns one to two election timeouts after the last heartbeat. */
function failover({ clients, election, writes, isForwarded }: LatencyFacts): Finding {
  const { timeout, retries, backoff } = clients;
  if (isMissing(election)) return notChecked("failover", election);
  const patience = (retries + 1) * timeout + retries * backoff;
  const write = isMissing(writes) ? 0 : Math.max(...writes.map(({ p50 }) => p50));
  const outage = { least: election.least, most: 2 * election.most + (isForwarded ? 0 : write) };
  const figure = `clients give up after ${duration(patience)} (${counted(retries + 1, "attempt")}); replacing a leader takes ${describeBounds(outage)}`;
  if (patience >= 2 * election.most + write) return pass("failover", figure);
  if (patience >= outage.most)
    return notChecked("failover", {
      missing: `${figure}, and then a write, whose time the port-forward hides`,
      remedy: INSIDE,
    });
  const remedy = `let timeout, retries and backoff add up to ${duration(outage.most)}, or lower --election-timeout`;
  return (patience < outage.least ? fail : warn)("failover", figure, remedy);
}
