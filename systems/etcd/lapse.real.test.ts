/** The workload `lapse` on real nodes: it finds each bug of the server, and passes on the store and on etcd. */
import { describe, expect, it } from "vitest";
import type { PlanInput, ScriptedCall } from "../../core/plan.ts";
import { builtins } from "../../src/registry.ts";
import { runInMemory } from "../../src/run/stored-run.ts";
import { serverBugs } from "../raftkv/bugs/server.ts";
import { newestEtcd } from "./testing/newest-version.ts";

const polls = (f: string, from: number, until: number, thread = 2): ScriptedCall[] =>
  Array.from({ length: 5 * (until - from) }, (_, i) => ({ at: from + i / 5, thread, f, value: null }));
/** Of two nodes, the one that is left has no leader. */
const leaderless = (at: number): ScriptedCall[] => [
  ...[0, 1].flatMap((thread) => polls("streams", at, at + 11, thread)),
  { at: at + 2, f: "start-kill", value: { target: "one" } },
];

async function check(plan: PlanInput, script: ScriptedCall[], options = {}) {
  const { result } = await runInMemory(
    {
      place: "processes",
      workload: "lapse",
      faults: ["kill"],
      nodes: 2,
      concurrency: 4,
      seed: 1,
      workloadOptions: { tokenTtlSeconds: 2, electionMs: plan.system === "etcd" ? 1_000 : 500, ...options },
      ...plan,
      script: script.toSorted((a, b) => a.at - b.at),
    },
    builtins,
  );
  return result.verdicts.find(({ checker }) => checker === "lapse");
}

const SIMPLE = { tokens: "simple" };
const BY_REVISION = { compaction: "revision", retentionRevisions: 2 };

type Case = readonly [anomaly: string, nodes: number, script: ScriptedCall[], options?: object];
const cases: { readonly [bug: string]: Case } = {
  "stream-ignores-leader": ["stream outlives leader", 2, leaderless(0)],
  "token-never-expires": ["token not expired", 1, polls("token", 0, 7)],
  "compaction-once": ["missing compaction", 1, polls("history", 0, 11)],
  "idle-token-stays": ["token not expired", 1, polls("token", 0, 8), SIMPLE],
  "compaction-never-due": ["missing compaction", 1, polls("history", 0, 9), BY_REVISION],
  "retention-too-short": ["premature compaction", 1, polls("history", 0, 6), BY_REVISION],
};

describe.concurrent("lapse", () => {
  // On a starved machine the verdict is unknown, and names the anomaly too.
  it.each(serverBugs)("finds $name", async ({ name }) => {
    const [anomaly = name, nodes, script = [], options] = cases[name] ?? [];
    expect((await check({ bug: name, nodes }, script, options))?.reason).toContain(anomaly);
  });

  it.each(["raftkv", "etcd"])("sees everything lapse on %s", async (system) => {
    const script = [...polls("token", 0, 6), ...polls("history", 0, 6)];
    const verdict = await check({ system }, [...script, ...leaderless(5)]);
    expect(verdict?.reason).toMatch(/^nothing wrong|short of CPU/);
  });

  it.skipIf(newestEtcd === undefined)("sees streams end on an etcd whose status needs a login", async () => {
    const plan = { system: "etcd", etcd: { binary: newestEtcd } };
    const verdict = await check(plan, [...polls("token", 0, 6), ...leaderless(5)], {
      checks: ["streams", "token"],
    });
    expect(verdict?.reason).toMatch(/^nothing wrong|short of CPU/);
  });

  it.each([
    ["raftkv", { ...SIMPLE, ...BY_REVISION, checks: ["token", "history"] }],
    ["etcd", { ...SIMPLE, checks: ["token"] }],
  ])("sees an unused simple token expire on %s, with %j", async (system, options) => {
    const script = [...polls("token", 0, 8), ...polls("history", 0, 6, 3)];
    const verdict = await check({ system, nodes: 1 }, script, options);
    expect(verdict?.reason).toMatch(/^nothing wrong|short of CPU/);
  });
});
