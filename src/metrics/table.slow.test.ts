import { describe, expect, it } from "vitest";
import type { Verdict } from "../../core/checker.ts";
import type { ClusterEvent } from "../../core/cluster.ts";
import { parseHistory } from "../../core/history/notation.ts";
import { type ProbeRecord, withProbes } from "../../core/history/probe-records.ts";
import { SECOND } from "../../core/runtime/runtime.ts";
import { probesOf } from "../../core/timeline/testing/model-server.ts";
import { real } from "../../systems/raftkv/explain/testdata/stories.ts";
import { MeasuredRun } from "./measured-run.ts";
import { metricOf } from "./table.ts";

interface Told {
  readonly history?: string;
  /** Seconds at which a leader was elected. */
  readonly elected?: readonly number[];
  readonly trace?: readonly ClusterEvent[];
  readonly evidence?: Pick<Verdict, "checker" | "evidence">;
  readonly networkFaults?: readonly string[];
  readonly probes?: readonly ProbeRecord[];
  readonly waits?: readonly string[];
}

/** A metric of a run whose load goes from 0 s to 100 s. */
function measured(name: string, { history = "", elected = [], evidence, networkFaults = [], ...told }: Told) {
  const trace =
    told.trace ??
    elected.map(
      (second): ClusterEvent => ({ time: second * SECOND, node: "n1", kind: "become-leader", detail: {} }),
    );
  const verdicts = evidence === undefined ? [] : [evidence];
  const result = { phases: { load: 0, recovery: 100 * SECOND }, verdicts };
  const plan = { timeout: 5, duration: 100, networkFaults };
  const run = {
    plan,
    history: withProbes(parseHistory(history), told.probes),
    trace,
    result: { ...result, waits: told.waits },
  };
  return new MeasuredRun(run as never).figures([name]).figures[name];
}

const killed = `
  9900ms 0 invoke read
  9900ms 0 ok     read 1
  10s nemesis invoke start-kill {"target":"leaders"}
  10s nemesis ok     start-kill {"nodes":["n1"]}
  10s 0 invoke read
  13s 0 ok     read 1
  20s nemesis invoke heal-kill
  20s nemesis ok     heal-kill {}
  20s 0 invoke read
  25s 0 ok     read 1
`;

/** No node serves from `from` to `until` seconds, and n1 does not from 10 s to 25 s. */
const probesWith = (from: number, until: number): ProbeRecord[] =>
  probesOf(40, ({ at, node }) =>
    (at > from && at < until) || (node === "n1" && at > 10 && at < 25) ? { error: "UNAVAILABLE" } : {},
  );
const about = (value: number) => ({ value: expect.closeTo(value, 0.6) });

it("takes a failover only from a fault that hit the leader", () => {
  const failover = (node: string) => {
    const trace = [{ time: 0, node, kind: "become-leader", detail: { term: 1 } }];
    const history = `1s 1@n2 invoke read\n1s 2@n3 invoke read\n2s 3@n1 invoke read${killed}`;
    return measured("failover", { history, trace, probes: probesWith(10, 13) });
  };
  expect([failover("n1"), failover("n2")]).toEqual([about(3), undefined]);
});

it("a request that was lost or never sent is slower than all others", () => {
  const some = (count: number, outcome: string) => Array(count).fill({ outcome, due: 1, end: 1.01 });
  const requests = [...some(1, "lost"), ...some(2, "served"), ...some(1, "unsent"), ...some(1, "rejected")];
  expect(metricOf("latency").measure({} as never, requests)).toEqual({
    latencies: Float64Array.of(10, 10, Infinity, Infinity),
  });
});

describe("the latency", () => {
  const put = "1s 0 invoke put\n1010ms 0 ok put";
  const beside = (f: string, input: string, ms: number, end: string) => ({
    history: `${put}\n2s 1 invoke ${f} ${input}\n${2_000 + ms}ms 1 ${end}`,
  });

  it("leaves out what the workload declares as waits, and nothing else", () => {
    const told = beside("acquire", '{"ttl":2}', 3_000, "ok acquire {}");
    expect(measured("latency-p99", told)).toEqual({ value: 3_000 });
    expect(measured("latency-p99", { ...told, waits: ["acquire"] })).toEqual({ value: 10 });
    expect(measured("latency.acquire", { ...told, waits: ["acquire"] })).toBeUndefined();
  });
});

describe("false elections", () => {
  it("are those that no fault explains, by the hour of peace", () => {
    // From 10 s to 40 s all is put down to the fault.
    expect(measured("false-elections", { history: killed, elected: [12, 39, 50, 90] })).toEqual({
      value: expect.closeTo(2 / (70 / 3_600)),
      exposure: expect.closeTo(70 / 3_600),
    });
  });

  it("are not excused by the network's own faults", () => {
    const sample = measured("false-elections", { history: killed, elected: [12], networkFaults: ["kill"] });
    expect(sample?.value).toBeCloseTo(36);
  });
});

describe("a fault", () => {
  const probes = probesWith(10, 13);

  it("costs the longest gap after its start, and a recovery after its heal", () => {
    expect(measured("outage", { history: killed, probes })).toEqual(about(3));
    expect(measured("recovery", { history: killed, probes })).toEqual(about(5));
  });

  it("costs the same behind a link that is always narrow", () => {
    const history = `1s nemesis invoke start-bandwidth {}
      1s nemesis ok start-bandwidth {}${killed}100s nemesis invoke heal-all`;
    const told = { history, probes, networkFaults: ["bandwidth"] };
    expect(["outage", "recovery"].map((name) => measured(name, told))).toEqual([about(3), about(5)]);
  });

  it("costs an outage that begins only later", () => {
    expect(measured("outage", { history: killed, probes: probesWith(15, 19) })).toEqual(about(4));
  });

  it("costs an election timeout if it kills the leader of the store", async () => {
    const faults = { faults: ["kill"], target: "leaders", faultInterval: 5 };
    const plan = { workload: "set", nodes: 3, rate: 5, duration: 10, seed: 0, probeInterval: 0.1, ...faults };
    const run = await real({ ...plan, raftkv: { tickMs: 200, electionTicks: 5 } });
    expect(new MeasuredRun(run).figures(["outage"]).figures.outage?.value).toBeGreaterThan(0.5);
  });

  it("costs nothing where there was none", () => {
    expect(measured("outage", { probes })).toBeUndefined();
  });
});

describe("operations", () => {
  const history = `
    1s 0 invoke add 5
    2s 0 ok     add
    3s 0 invoke add 5
    6s 0 info   add ! timeout
    7s 1 invoke read
    8s 1 ok     read 14
  `;

  it("count as served when they succeed, and as slow when they time out", () => {
    expect(measured("unserved", { history })?.value).toBeCloseTo(100 / 3);
    expect(measured("throughput", { history })?.value).toBeCloseTo(0.02);
    expect(measured("latency-p99", { history })).toEqual({ value: 5_000, isUnfinished: true });
  });

  it.each([
    ["NOT_FOUND: etcdserver: requested lease not found", 0],
    ["OUT_OF_RANGE: etcdserver: mvcc: required revision has been compacted", 0],
    ["ABORTED: conflict", 0],
    ["UNAVAILABLE: etcdserver: no leader", 50],
  ])("with the error %s in one of two are %d%% unserved", (error, value) => {
    const history = `1s 0 invoke revoke\n2s 0 ok revoke\n3s 0 invoke revoke\n4s 0 fail revoke ! ${error}`;
    expect(measured("unserved", { history })).toEqual({ value });
  });

  it("count twice where a counter holds more than was ever added", () => {
    expect(measured("duplicates", { history })).toMatchObject({ value: 40, isUnfinished: true });
    expect(measured("duplicates", { history: history.replace("14", "10") })?.value).toBe(0);
    expect(measured("duplicates", { history: history.replace("14", "5") })).toEqual({ value: 0 });
    expect(measured("duplicates", { history: history.replace("14", "[5, 6]") })).toBeUndefined();
  });

  it("count a lease once, however often its owner asks for it in vain", () => {
    const renewals = [5, 0, 0, 5, 0].map(
      (ttl, i) => `${i + 1}s 0 invoke keepalive\n${i + 1}s 0 ok keepalive {"ttl":${ttl}}`,
    );
    expect(measured("leases-lost", { history: renewals.join("\n") })?.value).toBeCloseTo(72);
  });

  it.each([
    ["asks in time", "4s", 36],
    [
      "asks in time, and is not heard at first",
      "4s 0 invoke keepalive\n5s 0 fail keepalive ! UNAVAILABLE\n8s",
      36,
    ],
    ["waits for a renewal that hangs", "2s 0 invoke keepalive\n8s 0 fail keepalive ! UNAVAILABLE\n8s", 36],
    ["sleeps longer than its lease lives", "7s", 0],
  ])("count a lease as lost if its owner %s", (_, later, lost) => {
    const history = `1s 0 invoke acquire\n1s 0 ok acquire {"ttl":5}
      ${later} 0 invoke keepalive\n9s 0 ok keepalive {"ttl":0}`;
    expect(measured("leases-lost", { history })?.value).toBeCloseTo(lost);
  });

  it.each([
    ["more than a TTL after the previous renewal was sent", "grant", 1_400, "", 6_200, 0],
    ["too late to arrive in time", "grant", 1_400, "", 5_990, 0],
    ["in time", "grant", 1_400, "", 5_400, 36],
    ["late, since the previous response hung", "grant", 7_000, "", 7_100, 36],
    ["more than a TTL after the last renewal in the queue", "acquire", 4_000, ',"renewed":2e9', 8_500, 0],
  ])("count a lease as lost only by the store, if it is renewed %s", (_, f, answered, more, sent, lost) => {
    const history = `1s 0 invoke ${f}\n${answered}ms 0 ok ${f} {"ttl":5${more}}
      ${sent}ms 0 invoke keepalive\n9s 0 ok keepalive {"ttl":0}`;
    expect(measured("leases-lost", { history })?.value).toBeCloseTo(lost);
  });

  const holding = (think: number, ...lines: string[]) => ({
    history: [
      `1s 0 invoke acquire\n1s 0 ok acquire {"ttl":5}\n3s 0 invoke increment {"think":${think * SECOND}}`,
      ...lines,
    ].join("\n"),
  });

  it.each([
    ["hangs", 0, 36],
    ["pauses on purpose", 4, 0],
  ])("count the lease of a holder whose other request %s", (_, think, lost) => {
    const told = holding(think, "7s 0 ok increment", "7s 0 invoke keepalive", '7s 0 ok keepalive {"ttl":0}');
    expect(measured("leases-lost", told)?.value).toBeCloseTo(lost);
  });

  it("give a lower bound of lost leases if a holder hung for longer than the TTL, and never renewed", () => {
    const next =
      '9s 0 invoke acquire\n9s 0 ok acquire {"ttl":5}\n9s 0 invoke keepalive\n9s 0 ok keepalive {"ttl":5}';
    const isBound = (end: string) =>
      measured("leases-lost", holding(0, `${end} 0 ok increment`, next))?.isUnfinished;
    expect([isBound("4s"), isBound("9s")]).toEqual([undefined, true]);
  });

  it("do not count a lease as lost that somebody revoked", () => {
    const history = `1s 0 invoke grant\n1s 0 ok grant {"lease":"7","ttl":5}\n2s 1 invoke revoke {"lease":"7"}
      2s 1 ok revoke\n3s 0 invoke keepalive {"lease":"7"}\n3s 0 ok keepalive {"ttl":0}`;
    expect(measured("leases-lost", { history })?.value).toBe(0);
  });
});

describe("a watch that a compaction ends", () => {
  const [created, events] = ["created", "events"].map((kind) => ({ kind, at: 0, compactRevision: 0 }));
  const canceled = { kind: "canceled", at: 0, compactRevision: 9 };
  const watch = (input: object, ended: string, ...responses: object[]) => [
    `invoke watch ${JSON.stringify({ watches: [{ key: "a", start: 3 }], ...input })}`,
    `ok watch ${JSON.stringify({ watches: [{ responses, ended }] })}`,
  ];
  const refused = (input = {}) => watch(input, "compacted", created, canceled);

  it.each([
    ["it is new, and asks for a compacted revision", 0, refused()],
    ["its refusal comes in the next operation", 0, watch({}, "", created), refused({ continues: true })],
    ["its client had closed it", 0, watch({}, "stopped", created, events), refused()],
    ["it has delivered events", 1, watch({}, "compacted", created, events, canceled)],
    ["it was kept open", 1, watch({}, "", created, events), refused({ continues: true })],
    ["it began at the present", 1, refused({ watches: [{ key: "a", start: 0 }] })],
    ["its client has moved", 1, watch({}, "lost", created), refused({ resumes: 0 })],
    ["it is opened again after a break", 1, watch({}, "lost", created, events), refused()],
  ])("if %s, counts %d times", (_, count, ...operations) => {
    const history = operations.flat().map((line, i) => `${i + 1}s 0 ${line}`);
    expect(measured("watches-compacted", { history: history.join("\n") })?.value).toBeCloseTo(36 * count);
  });

  it("is not broken if the other watches of its stream go on", () => {
    const lines = [...refused(), ...watch({ continues: true }, "compacted")];
    const history = lines.map((line, i) => `${i + 1}s 0 ${line}`).join("\n");
    expect(measured("watches-compacted", { history })).toEqual({ value: 0, exposure: expect.any(Number) });
  });
});

it("takes the longest overstay of a lease from whichever checker has measured it", () => {
  const evidence = {
    checker: "registry",
    evidence: { overstay: { longestNs: 21 * SECOND, isLowerBound: true } },
  };
  expect(measured("lease-overstay", { evidence })).toEqual({
    value: 21,
    isUnfinished: true,
  });
  expect(measured("lease-overstay", {})).toBeUndefined();
});

it("takes from the checker of watches how late and how wrong they were", () => {
  const evidence = {
    checker: "watch",
    evidence: { events: 2_000, delay: { p50: 5, p99: 80 }, anomalies: { "missed event": 3 } },
  };
  expect(measured("watch-lag", { evidence })).toEqual({ value: 5 });
  expect(measured("watch-lag-p99", { evidence })).toEqual({ value: 80 });
  expect(measured("watch-errors", { evidence })).toEqual({ value: 1_500, exposure: 0.002 });
});
