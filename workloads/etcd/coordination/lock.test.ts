import { expect, it } from "vitest";
import { TAKEN } from "../../../checkers/coordination/lock.ts";
import { UNCONFIRMED } from "../../../checkers/coordination/mutual-exclusion.ts";
import { BEHIND, BEHIND_ANOTHER, GAVE_UP } from "../../../checkers/coordination/overdue-holders.ts";
import { parseHistory } from "../../../core/history/notation.ts";
import { historyOf, steady } from "../../../core/timeline/testing/model-server.ts";
import { trafficOf } from "../../../core/timeline/traffic.ts";
import { builtins } from "../../../src/registry.ts";
import { runInMemory } from "../../../src/run/stored-run.ts";
import { ApiError } from "../client/api.ts";
import { lock } from "./lock.ts";

/** The requests that liveness takes for unserved. */
const missesIn = (history) =>
  trafficOf(history).tracks.flatMap(({ misses }) => misses.filter(({ symptom }) => symptom !== "refused"));

it("does not blame the cluster if clients give up before an answer can come", async () => {
  const plan = { workload: "lock", faults: [], nodes: 3, concurrency: 2, duration: 1, seed: 1 };
  const { result } = await runInMemory(
    { ...plan, network: { latencyMs: 20 }, workloadOptions: { patienceMs: 1 } },
    builtins,
  );
  expect(result.verdicts).toContainEqual(expect.objectContaining({ checker: "liveness", validity: "valid" }));
});

it.each([`${GAVE_UP}${BEHIND}7`, GAVE_UP + BEHIND_ANOTHER, TAKEN])(
  "a client that has seen another holder has seen no outage: %s",
  (error) => {
    const outagesWith = (text: string) =>
      missesIn(historyOf(steady(9, 0.1), ({ at }) => (at > 3 && at < 6 ? { error: text, took: 2 } : {})));
    expect(outagesWith(error)).toEqual([]);
    expect(outagesWith(GAVE_UP)).not.toEqual([]);
  },
);

it.each([
  ["lock", "acquire", "release", { ttl: 5 }],
  ["election", "campaign", "resign", { ttl: 5, value: 1 }],
])("a wait behind a holder is no outage in a script of %s", async (workload, f, release, value) => {
  const waiting = [2, 2.2].map((at, i) => ({ at, thread: 3 * i, f, value }));
  const script = [...waiting, { at: 4.5, thread: 0, f: release, value: null }];
  const plan = { workload, faults: [], nodes: 3, seed: 1, availability: { outage: 1 }, script };
  const { history, result } = await runInMemory(plan, builtins);
  expect(history.client[1]).toMatchObject({ type: "ok", completeTime: expect.closeTo(4.5e9, -9) });
  expect(missesIn(history)).toEqual([]);
  expect(result.verdicts.find(({ checker }) => checker === "availability").validity).toBe("valid");
});

it("a wait for a lock is an outage from the time of the release", () => {
  const misses = missesIn(
    parseHistory(`
      1s     0@n1 invoke acquire {"ttl":9}
      1010ms 0@n1 ok     acquire {"ttl":9}
      2s     1@n1 invoke acquire {"ttl":9}
      4s     0@n1 invoke release
      4010ms 0@n1 ok     release
      7s     1@n1 ok     acquire {"ttl":9}`),
  );
  expect(misses.map(({ sent, ended }) => Math.round((ended - sent) / 1e9))).toEqual([3]);
});

it("a script without faults has no operation that fails", async () => {
  const script = [{ f: "acquire", value: { ttl: 5 } }];
  const { history } = await runInMemory(
    { workload: "lock", faults: [], nodes: 3, seed: 1, script },
    builtins,
  );
  expect(history.client.filter(({ type }) => type !== "ok")).toEqual([]);
  expect(history.byFunction("release")).toHaveLength(2);
});

it.each([
  ["existed at the grant", 7, () => [{ createRevision: 5 }], { type: "ok", value: { fence: 5 } }],
  ["was gone at the grant", 7, () => [], { type: "ok", value: { fence: 0 } }],
  [
    "has no revision to be read at",
    0,
    () => [],
    { type: "info", error: expect.stringContaining(UNCONFIRMED) },
  ],
  [
    "cannot be read at the grant",
    7,
    () => Promise.reject(new ApiError("OUT_OF_RANGE", "compacted", true)),
    { type: "info", error: expect.stringContaining(UNCONFIRMED) },
  ],
])("records the grant of a lock whose key is gone now, and %s", async (_, revision, past, outcome) => {
  const request = async (asked) => {
    if (asked.kind === "range") return { kvs: asked.revision ? await past() : [] };
    return { id: "1", ttl: 2, key: "k", header: { revision } };
  };
  const runtime = { clock: { monotonic: () => 0 }, timer: () => ({ cancel() {} }) };
  const client = await lock
    .create({ options: {}, timeout: 5e9, nodes: [], concurrency: 1 })
    .open({ request }, 0, runtime);
  expect(await client.invoke.acquire({ ttl: 2 })).toMatchObject(outcome);
});
