/** Each check on facts that pass, and on the same with one thing wrong. */
import { describe, expect, it } from "vitest";
import { pageAt } from "../../../campaign/output/files.ts";
import { histogramQuantile, numericFlag } from "../cluster/metrics.ts";
import { boundsOfLease } from "../cluster/timeouts.ts";
import { worst } from "../finding.ts";
import { summaryOfPreflight } from "../output.ts";
import { auth } from "./auth.ts";
import { health } from "./health.ts";
import { latency } from "./latency.ts";
import { snapshot } from "./snapshot.ts";
import { timing } from "./timing.ts";
import { tls } from "./tls.ts";
import { topology } from "./topology.ts";
import { workload } from "./workload.ts";

const missing = { missing: "unknown", remedy: "ask" };

/** A case is the findings other than passes that follow from a change of the good facts. */
function cases(check, good, table) {
  describe(check.title, () => {
    it.each([["", {}], ...table])("says %j", (expected, change) => {
      const findings = check.evaluate({ ...good, ...change });
      const objections = findings.filter(({ status }) => status !== "pass");
      expect(objections.map(({ subject, status }) => `${subject} ${status}`).join(", ")).toBe(expected);
      expect(findings.length).toBeGreaterThan(0);
      for (const { remedy } of objections) expect(remedy).toBeTruthy();
      for (const { figure } of findings) expect(figure).not.toMatch(/undefined|NaN|-\d+( B|%)/);
    });
  });
}

const member = (i, changes = {}) => ({
  id: `${i}`,
  name: `n${i}`,
  started: true,
  learner: false,
  peerUrls: [`https://10.0.0.${i}:2380`],
  clientUrls: [`https://10.0.0.${i}:2379`],
  version: "3.5.16",
  leader: "1",
  term: 2,
  ...changes,
});
const cluster = (count, last = {}) => {
  const members = Array.from({ length: count }, (_, i) => member(i + 1, i === count - 1 ? last : {}));
  return { members, nodes: members.filter(({ started }) => started) };
};
const silent = { url: "https://10.0.0.3:2379", problem: "refused", remedy: "start it", certificate: true };

cases(topology, { ...cluster(3), silent: [], strangers: [], peerPorts: [] }, [
  ["", cluster(5)],
  ["quorum fail", cluster(1)],
  ["quorum fail", cluster(2)],
  ["quorum warn", cluster(4)],
  ["quorum warn", cluster(9)],
  ["quorum fail, learner warn", cluster(3, { learner: true })],
  ["unstarted fail", cluster(3, { started: false })],
  ["hosts warn", cluster(3, { peerUrls: ["https://10.0.0.1:2381"] })],
  ["", cluster(5, { peerUrls: ["https://10.0.0.1:2381"] })],
  ["advertised warn", cluster(3, { clientUrls: ["http://localhost:2379"] })],
  ["leader fail", cluster(3, { leader: "0" })],
  ["leader fail", cluster(3, { leader: "3" })],
  ["leader warn", cluster(3, { leader: "3", term: 3 })],
  ["versions warn", cluster(3, { version: "3.4.23" })],
  ["port warn", { peerPorts: ["https://10.0.0.1:2380"] }],
  ["cluster fail", { strangers: ["https://10.0.1.1:2379"] }],
  ["members not-checked", { nodes: cluster(2).nodes }],
  ["reachable fail, members not-checked", { nodes: cluster(2).nodes, silent: [silent] }],
]);

it.each([
  ["aaa", "warn", "3 voters on 1 machine:"],
  ["aab", "warn", "3 voters on 2 machines: losing a "],
  ["abc", "pass", "3 voters on 3 machines"],
  ["aa", "warn", "2 of 3 voters on 1 machine:"],
  ["ab", "not-checked", "2 of 3 voters on 2 machines"],
])("counts the machines of pods: %s", (machines, status, figure) => {
  const nodes = [...machines].map((machine, i) => ({ ...cluster(3).nodes[i], machine }));
  const facts = { ...cluster(3), nodes, hasPods: true, silent: [], strangers: [], peerPorts: [] };
  expect(topology.evaluate(facts).find(({ subject }) => subject === "hosts")).toMatchObject({
    status,
    figure: expect.stringContaining(figure),
  });
});

it("does not take the addresses of voters for machines", () => {
  const findings = topology.evaluate({ ...cluster(3), silent: [], strangers: [], peerPorts: [] });
  const { figure } = findings.find(({ subject }) => subject === "hosts");
  expect(figure).toMatch(/3 addresses/);
  expect(figure).not.toMatch(/3 (hosts|machines)/);
});

const node = { name: "n1", read: { revision: 9 }, alarms: [], dbBytes: 1e6, usedBytes: 1e6, quotaBytes: 1e9 };
const state = { name: "n1", revision: 9, hash: { value: 7, covers: "0 to 9" } };
const second = (changes) => ({ nodes: [node, { ...node, name: "n2", ...changes }] });
const replicas = (changes) => ({
  replicas: { revision: 9, states: [state, { ...state, name: "n2", ...changes }] },
});

cases(health, { ...second({}), ...replicas({}) }, [
  ["reads fail", second({ read: { error: "context deadline exceeded" } })],
  ["reads not-checked", second({ read: { error: "etcdserver: user name is empty" } })],
  ["alarms fail", second({ alarms: ["CORRUPT"] })],
  ["quota warn", second({ dbBytes: 8e8, usedBytes: 8e8 })],
  ["quota fail", second({ dbBytes: 9.5e8, usedBytes: 9.5e8 })],
  ["", { nodes: [{ ...node, quotaBytes: -1 }] }],
  ["quota not-checked", second({ quotaBytes: undefined })],
  ["fragmentation warn", second({ dbBytes: 5e8 })],
  ["hashes fail", replicas({ hash: { value: 8, covers: "0 to 9" } })],
  ["hashes fail", replicas({ revision: 8, hash: undefined })],
  ["hashes not-checked", replicas({ hash: { value: 8, covers: "5 to 9" } })],
  ["hashes not-checked", { replicas: missing }],
  ["members not-checked", { absent: missing }],
]);

const lasting = (days, rsaBits?) => ({ subject: "x", expires: days * 86_400_000, rsaBits });
const served = (changes) => ({
  endpoints: [
    { url: "https://a:1", tls: { protocol: "TLSv1.3", chain: [lasting(30), lasting(900)], ...changes } },
  ],
});

cases(tls, { now: 0, ...served({}), refused: [], clientUrls: ["https://a:1"], peerUrls: ["https://a:2"] }, [
  ["clients fail", { endpoints: [{ url: "http://a:1" }] }],
  ["clients fail", { clientUrls: ["http://b:1"] }],
  ["peers fail", { peerUrls: ["http://a:2"] }],
  ["peers warn", { peerUrls: ["http://127.0.0.1:2"] }],
  ["expiry warn", served({ chain: [lasting(29.9)] })],
  ["expiry fail, expiry warn", served({ chain: [lasting(20), lasting(6)] })],
  ["expiry fail", { own: lasting(-1) }],
  ["key fail", served({ chain: [lasting(90, 1024)] })],
  ["trust fail", served({ unverified: "CERT_HAS_EXPIRED" })],
  ["trust fail", { refused: [silent] }],
]);

const root = { name: "root", roles: ["root"] };
const users = [root, { name: "app", roles: ["app"] }];
const anonymous = (outcome) => [{ name: "n1", outcome }];

cases(auth, { enabled: true, anonymous: anonymous("denied"), accounts: { users, roles: [] } }, [
  ["anonymous fail", { enabled: false, anonymous: anonymous("served"), accounts: undefined }],
  ["anonymous warn", { enabled: false, anonymous: anonymous("no-connection"), accounts: undefined }],
  ["anonymous fail", { anonymous: anonymous("served") }],
  ["roles warn", { accounts: { users: [root, { name: "app", roles: ["app", "root"] }], roles: [] } }],
  ["permissions warn", { accounts: { users, roles: [{ name: "app", writesAllKeys: true }] } }],
  ["", { accounts: { users, roles: [{ name: "unused", writesAllKeys: true }] } }],
  ["roles not-checked", { accounts: missing }],
]);

const restored = { equal: 5, alarms: [] };

cases(snapshot, { name: "n1", bytes: 2e4, revision: 9, server: "etcd", took: 900, restored }, [
  ["restore fail", { restored: { error: "bad checksum" } }],
  ["contents fail", { restored: { ...restored, difference: "a key is missing" } }],
  ["writes fail", { restored: { ...restored, alarms: ["NOSPACE"] } }],
]);

const exactly = (value) => ({ least: value, most: value });
const timeouts = (changes) => ({
  timeouts: { heartbeat: { value: 100, assumed: false }, election: exactly(1000), settings: [], ...changes },
});
const measured = (leader, follower, changes = {}) => ({
  nodes: [
    { name: "n1", leads: true, readIndex: leader, fsync: 4, elections: 0 },
    { name: "n2", leads: false, readIndex: follower, fsync: 4, elections: 0, ...changes },
  ],
});

cases(timing, { ...timeouts({}), ...measured(100, 200) }, [
  ["election fail", measured(101, 202)],
  // A distant follower, which the leader does not wait for.
  ["election fail", measured(1, 150)],
  ["election not-checked", timeouts({ election: { least: 667, most: 1333 } })],
  ["election fail", timeouts({ election: { least: 0, most: 667 } })],
  ["election not-checked, heartbeat not-checked", timeouts({ election: missing, heartbeat: missing })],
  ["heartbeat warn", timeouts({ heartbeat: { value: 49, assumed: false } })],
  ["fsync warn", measured(1, 2, { fsync: 256 })],
  ["stability warn", measured(1, 2, { elections: 1 })],
  ["settings warn", timeouts({ settings: [1000, 2000].map((election) => ({ of: "n", election })) })],
]);

const part = (changes) => ({
  parts: { locks: { validity: "valid", summary: "fine", errors: [], ...changes } },
});

cases(workload, part({}), [
  ["locks fail", part({ validity: "invalid" })],
  ["locks fail", part({ errors: ["context deadline exceeded"] })],
  ["locks not-checked", part({ errors: ["acquire on n1: etcdserver: permission denied"] })],
  ["locks not-checked", part({ validity: "unknown" })],
  ["locks not-checked", { parts: { locks: missing } }],
]);

const took = (p99, max = p99) => [{ name: "n1", count: 100, p50: 5, p99, max }];
const clients = (timeout, retries, backoff = 0) => ({ clients: { timeout, retries, backoff } });

cases(latency, { ...clients(1000, 2), reads: took(9), writes: took(499), election: exactly(1000) }, [
  ["puts warn", { writes: took(500) }],
  ["puts warn", { writes: took(9, 1000) }],
  ["reads fail", { reads: [...took(9), ...took(1000)] }],
  ["puts not-checked", { writes: missing }],
  ["failover fail", clients(999, 0)],
  ["failover warn", clients(1000, 1)],
  ["", clients(1000, 1, 100)],
  ["failover not-checked", { election: missing }],
  ["", { isForwarded: true }],
  ["reads not-checked", { isForwarded: true, reads: took(1000) }],
  ["failover not-checked", { isForwarded: true, ...clients(1000, 1) }],
  ["failover fail", { isForwarded: true, ...clients(999, 0) }],
]);

it.each([
  ["not-checked", []],
  ["warn", ["pass", "warn"]],
  ["not-checked", ["pass", "not-checked", "warn"]],
  ["fail", ["fail", "not-checked"]],
])("the worst is %s of %j", (expected, statuses) => {
  expect(worst(statuses.map((status) => ({ status })))).toBe(expected);
});

it("reads histograms and command lines as etcd shows them", () => {
  const metrics =
    'd_bucket{le="0.001"} 9.8e+06\nd_bucket{le="0.002"} 9.9e+06\nd_bucket{le="+Inf"} 1e+07\nd_count 1e+07\n';
  expect([0.5, 0.99, 1].map((share) => histogramQuantile(metrics, "d", share))).toEqual([
    0.001, 0.002, 0.002,
  ]);
  expect(histogramQuantile(metrics, "other", 0.5)).toBeUndefined();
  const variables =
    '{\n"cmdline": ["etcd","-heartbeat-interval","50","--election-timeout=700"],\n"other": 1\n}';
  const flags = ["heartbeat-interval", "election-timeout", "timeout"];
  expect(flags.map((flag) => numericFlag(variables, flag))).toEqual([50, 700, undefined]);
  for (const file of ['"--config-file","c.yml"', '"-config-file=c.yml"'])
    expect(numericFlag(variables.replace('"etcd"', `"etcd",${file}`), "election-timeout")).toBeUndefined();
});

it("bounds every election timeout by the shortest lease that etcd grants with it", () => {
  for (const heartbeat of [10, 100, 333, 500, 1000, 2000])
    for (let ticks = 5; ticks <= 25; ticks++) {
      const { least, most } = boundsOfLease(Math.ceil((Math.floor((3 * ticks) / 2) * heartbeat) / 1000));
      expect(least).toBeLessThan(ticks * heartbeat);
      expect(most).toBeGreaterThanOrEqual(ticks * heartbeat);
    }
});

it("keeps what a cluster says as text in the page", () => {
  const name = "<script>alert(1)</script>";
  const findings = [{ status: "fail", subject: "s", figure: name, remedy: name }];
  const summary = summaryOfPreflight({
    status: "fail",
    summary: "1 failed",
    cluster: { id: "1", members: [{ id: "1", name, role: "voter", version: name }] },
    checks: [{ name: "tls", title: "TLS", status: "fail", findings }],
    prefix: name,
    began: "2030-01-31T02:00:00.000Z",
    seconds: 1,
  });
  const page = pageAt("page.html", summary);
  expect(page).not.toContain("<script>");
  expect(page.split("&lt;script&gt;")).toHaveLength(6);
});
