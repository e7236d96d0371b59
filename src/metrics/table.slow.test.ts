import { describe, expect, it } from "vitest";
import type { Verdict } from "../../core/checker.ts";
import type { ClusterEvent } from "../../core/cluster.ts";
import { parseHistory } from "../../core/history/notation.ts";
import { SECOND } from "../../core/runtime/runtime.ts";
import { real } from "../../systems/raftkv/explain/testdata/stories.ts";
import { latenciesByKind, PooledLatencies } from "../campaign/tune/load/latencies.ts";
import { Measured } from "./measured.ts";
import { isComparable } from "./methods.ts";
import { metricOf } from "./table.ts";

interface Told {
  readonly history?: string;
  /** Seconds at which a leader was elected. */
  readonly elected?: readonly number[];
  readonly trace?: readonly ClusterEvent[];
  readonly evidence?: Pick<Verdict, "checker" | "evidence">;
  readonly networkFaults?: readonly string[];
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
  const run = { history: parseHistory(history), trace, result } as unknown as ConstructorParameters<
    typeof Measured
  >[0];
  return new Measured(run, { networkFaults }).samples([name])[name];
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

it("takes no failover from the time at which a probe has found the next leader", () => {
  const failover = (kind: string, detail: object) => {
    const first = { time: 0, node: "n1", kind: "seen-leading", detail: { term: 1 } };
    const later = { time: 30 * SECOND, node: "n2", kind: "seen-leading", detail: { term: 2 } };
    const trace = [first, { time: 12 * SECOND, node: "n2", kind, detail }, later] as ClusterEvent[];
    return measured("failover", { history: killed, trace });
  };
  expect(failover("logged", { event: "become-leader", term: 2 })).toBeDefined();
  expect(failover("seen-leading", { term: 2 })).toBeUndefined();
});

it("requests that were never sent count like the slowest, and give only a lower bound", () => {
  const some = (count: number, outcome: string, ms: number) =>
    Array(count).fill({ outcome, latency: ms * 1e6 });
  const requests = [...some(10, "served", 10), ...some(1, "lost", 5_000), ...some(20, "unsent", 0)];
  expect(metricOf("latency").measure({ options: {} }, requests)).toEqual({
    value: 5_000,
    isLowerBound: true,
  });
});

it("the p99 of a load that did not connect ahead leaves out the first request of each client", () => {
  const read = (process: number, second: number, ms: number) =>
    `${second}s ${process} invoke read\n${1_000 * second + ms}ms ${process} ok read 1`;
  const history = Array.from({ length: 40 }, (_, i) => read(i % 2, i + 1, i < 2 ? 90 : 30)).join("\n");
  expect(measured("latency-p99", { history })).toEqual({ value: 30 });
});

describe("the latency", () => {
  const put = "1s 0 invoke put\n1010ms 0 ok put";
  const beside = (f: string, input: string, ms: number, end: string) => ({
    history: `${put}\n2s 1 invoke ${f} ${input}\n${2_000 + ms}ms 1 ${end}`,
  });
  const held = '{"ttl":2,"renewed":0}';

  it.each([
    ["the lifetime of a watch", "watch", '{"lifetime":3e9}', 3_000, "ok watch {}", undefined],
    ["the time for which a client follows", "follow", '{"lifetime":3e9}', 3_000, "ok follow []", undefined],
    ["a read of a cache", "look", "null", 0, 'ok look {"revision":1,"entries":[]}', undefined],
    ["the wait for a lock", "acquire", '{"ttl":2}', 3_000, `ok acquire ${held}`, undefined],
    ["a wait in vain", "campaign", '{"ttl":2}', 3_000, "fail campaign ! gave up waiting", undefined],
    ["a holder's pause", "increment", '{"think":2e9}', 2_010, 'ok increment {"written":true}', 10],
  ])("leaves out %s", (_, f, input, ms, end, ofKind) => {
    const told = beside(f, input, ms, end);
    expect(["latency", "latency-p99"].map((name) => measured(name, told)?.value)).toEqual([10, 10]);
    expect(measured(`latency.${f}`, told)?.value).toBe(ofKind);
    const run = { history: parseHistory(told.history), trace: [], result: { phases: { end: 9e9 } } };
    const runs = [latenciesByKind(new Measured(run, { failuresAsTimeout: 5 * SECOND }).requests)];
    const pooled = [undefined, f].map((kind) => new PooledLatencies(runs, kind).percentile(0.99));
    expect(pooled).toEqual([10, ofKind ?? Number.NaN]);
  });

  it.each([
    ["a user's own request of the same name", "look", '"a"', "ok look 1"],
    ["a request for a lock that timed out", "acquire", '{"ttl":2}', "info acquire ! timeout"],
  ])("includes %s", (_, f, input, end) => {
    expect(measured("latency-p99", beside(f, input, 3_000, end))?.value).toBe(3_000);
  });

  it("of an earlier release is comparable only for a workload without such operations", () => {
    const workloads = [
      { workload: "register" },
      { workload: "lock", client: "lock" },
      { workload: "watch", client: "zookeeper" },
      { workload: "lock", client: "etcd" },
      { workload: "watch", client: "watch" },
      { workload: "mirror" },
    ];
    const are = workloads.map((workload) => isComparable({ methods: { latency: 1 } }, "latency", workload));
    expect(are).toEqual([true, true, true, false, false, false]);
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
  it("costs the time until somebody was served who asked after it", () => {
    expect(measured("outage", { history: killed })).toEqual({ value: 3 });
    expect(measured("recovery", { history: killed })).toEqual({ value: 5 });
  });

  it("costs the same behind a link that is always narrow", () => {
    const history = `1s nemesis invoke start-bandwidth {}
      1s nemesis ok start-bandwidth {}${killed}100s nemesis invoke heal-all`;
    expect(["outage", "recovery"].map((name) => measured(name, { history })?.value)).toEqual([3, 5]);
  });

  it("costs the long outage that it causes together with a second fault", () => {
    const history = `${killed.slice(0, killed.indexOf("20s"))}
      14s 0 invoke read
      14s 0 ok     read 1
      14900ms 0 invoke read
      14900ms 0 ok     read 1
      15s nemesis invoke start-pause {}
      15s nemesis ok     start-pause {"nodes":["n2"]}
      15s 0 invoke read
      30s nemesis invoke heal-all
      30s nemesis ok     heal-all {}
      30s 0 ok     read 1`;
    expect(measured("outage", { history })?.value).toBe(15);
  });

  const slowKill = (nodes: readonly string[]): string => `
    10s nemesis invoke start-kill {}
    11s 0 invoke read
    11s 0 ok     read 1
    12s 0 invoke read
    13s nemesis ok     start-kill ${JSON.stringify({ nodes, effects: {} })}
    16s 0 ok     read 1`;
  const death = (second: number, node: string): ClusterEvent => ({
    time: second * SECOND,
    node,
    kind: "kill",
    detail: {},
  });

  it("counts from the death of its victim, not from the request to kill it", () => {
    expect(measured("outage", { history: slowKill(["n1"]), trace: [death(12, "n1")] })).toEqual({ value: 4 });
  });

  it("is not over because the cluster served between the deaths of its victims", () => {
    const trace = [death(10.5, "n1"), death(11, "n2")];
    expect(measured("outage", { history: slowKill(["n1", "n2"]), trace })?.value).toBeCloseTo(4);
  });

  it("costs an election timeout if it kills the leader of the store", async () => {
    const faults = { faults: ["kill"], target: "leaders", faultInterval: 5 };
    const plan = { workload: "set", nodes: 3, rate: 5, duration: 10, seed: 0, ...faults };
    const run = await real({ ...plan, raftkv: { tickMs: 200, electionTicks: 5 } });
    expect(new Measured(run).samples(["outage"]).outage?.value).toBeGreaterThan(0.5);
  });

  it("costs nothing where there was none", () => {
    expect(measured("outage", {})).toBeUndefined();
  });
});

describe("a fault under several kinds of operation", () => {
  /** The outcome of a request, and its latency in seconds. */
  type Outcome = readonly [ending: string, latency?: number];
  type Kind = readonly [f: string, period: number, outcome: (second: number, node: string) => Outcome];

  /** n1 is dead from 10 s to 30 s. Each kind goes to the three nodes in turn. */
  function sampleOf(metric: string, ...kinds: readonly Kind[]) {
    const events: (readonly [number, string])[] = [
      [10, "nemesis invoke start-kill {}"],
      [10, 'nemesis ok start-kill {"nodes":["n1"]}'],
      [30, "nemesis invoke heal-kill"],
      [30, "nemesis ok heal-kill {}"],
    ];
    for (const [f, period, outcome] of kinds)
      for (let i = 0, at = 0.05; at < 45; i++, at += period) {
        const node = `n${1 + (i % 3)}`;
        const [ending, latency = 0.01] =
          node === "n1" && at > 10 && at < 30 ? ["refused"] : outcome(at, node);
        const who = `${events.length}@${node}`;
        events.push([at, `${who} invoke ${f}`]);
        events.push([at + latency, ending === "ok" ? `${who} ok ${f}` : `${who} fail ${f} ! ${ending}`]);
      }
    const lines = events.sort(([a], [b]) => a - b).map(([at, rest]) => `${Math.round(1_000 * at)}ms ${rest}`);
    return measured(metric, { history: lines.join("\n") });
  }
  const costOf = (metric: string, ...kinds: readonly Kind[]) => sampleOf(metric, ...kinds)?.value;
  const isDown = (second: number): boolean => second > 10 && second < 15;
  const local: Kind = ["a", 0.1, () => ["ok"]];
  const led: Kind = ["b", 0.1, (at) => [isDown(at) ? "no leader" : "ok"]];

  it.each<[string, number, ...Kind[]]>([
    ["one kind needs no leader", 5, local, led],
    ["it begins only later", 5, local, ["b", 0.1, (at) => [isDown(at - 2) ? "UNAVAILABLE" : "ok"]]],
    ["no kind needs a leader", 0, local, ["b", 0.1, () => ["ok"]]],
    ["requests wait for the leader", 5, local, ["b", 0.1, (at) => ["ok", isDown(at) ? 15 - at : 0.01]]],
    ["a rare kind is not tried", 5, local, led, ["c", 25, () => ["ok"]]],
    [
      "a rare kind fails with the others",
      5,
      local,
      led,
      ["c", 11, (at) => [isDown(at) ? "no leader" : "ok"]],
    ],
    ["a rare kind goes to the dead node", 5, local, led, ["c", 7, (at) => [isDown(at) ? "no leader" : "ok"]]],
    ["a rare kind times out", 5, local, led, ["c", 11, (at) => (isDown(at) ? ["timeout", 9] : ["ok"])]],
    ["a kind never succeeds", 5, local, led, ["c", 0.1, () => ["unsupported"]]],
    ["a kind is always slow", 5, local, led, ["c", 1, () => ["ok", 8]]],
    [
      "a comparison mostly fails",
      5,
      local,
      led,
      [
        "c",
        0.1,
        (at) => [isDown(at) ? "no leader" : at < 1 || at > 25 ? "ok" : `it is ${Math.floor(at) % 5}`],
      ],
    ],
    [
      "only the leader serves a kind",
      5,
      local,
      ["b", 0.1, (at, node) => [!isDown(at) && node === (at < 10 ? "n1" : "n2") ? "ok" : "not leader"]],
    ],
  ])("lasts until all are served, if %s", (_, seconds, ...kinds) => {
    expect(costOf("outage", ...kinds)).toBeCloseTo(seconds, 0);
  });

  it("has only bounds if requests time out, since each may have been lost by itself", () => {
    const timingOut: Kind = ["b", 0.1, (at) => (isDown(at) ? ["timeout", 9] : ["ok"])];
    expect(sampleOf("outage", local, timingOut)).toMatchObject({ value: 0, most: expect.closeTo(5, 0) });
  });

  it("is not recovered from while a node serves only one of them", () => {
    const lagging: Kind = ["b", 0.1, (at, node) => [node === "n1" && at > 10 && at < 34 ? "behind" : "ok"]];
    expect(costOf("recovery", local, lagging)).toBeCloseTo(4, 0);
  });

  it("is not ended by the stale reads of the store", async () => {
    const load = { workload: "register", nodes: 3, rate: 20, concurrency: 30, timeout: 0.5, duration: 25 };
    const faults = { faults: ["kill"], target: "leaders", faultInterval: 8, seed: 1 };
    const run = await real({ ...load, ...faults, raftkv: { electionTicks: 50 } });
    const { timeline, faults: all } = new Measured(run);
    expect(all.length).toBeGreaterThan(0);
    const led = run.history.client.filter(({ f, type }) => f !== "stale-read" && type === "ok");
    for (const fault of all) {
      const back = Math.min(
        ...led.flatMap((each) => (each.invokeTime < fault.from ? [] : each.completeTime)),
      );
      expect(timeline.outageOf(fault).most / SECOND).toBeCloseTo((back - fault.from) / SECOND, 0);
    }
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
    expect(measured("latency-p99", { history })).toEqual({ value: 3_000, isLowerBound: true });
  });

  it.each([
    ["NOT_FOUND: etcdserver: requested lease not found", 0],
    ["OUT_OF_RANGE: etcdserver: mvcc: required revision has been compacted", 0],
    ["ABORTED: conflict", 50],
    ["UNAVAILABLE: etcdserver: no leader", 50],
  ])("with the error %s in one of two are %d%% unserved", (error, value) => {
    const history = `1s 0 invoke revoke\n2s 0 ok revoke\n3s 0 invoke revoke\n4s 0 fail revoke ! ${error}`;
    expect(measured("unserved", { history })).toEqual({ value });
  });

  it("count twice where a counter holds more than was ever added", () => {
    expect(measured("duplicates", { history })).toMatchObject({ value: 40, isLowerBound: true });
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
      measured("leases-lost", holding(0, `${end} 0 ok increment`, next))?.isLowerBound;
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
    isLowerBound: true,
    blindSpot: expect.stringContaining("raise the duration"),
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
