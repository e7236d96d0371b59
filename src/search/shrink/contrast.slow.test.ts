import { describe, expect, it } from "vitest";
import type { Json } from "../../../core/history/op.ts";
import type { Plan, PlanInput } from "../../../core/plan.ts";
import { run } from "../../../core/runner/run.ts";
import { systemTest } from "../../../core/testing/thorough.ts";
import { parsePlan } from "../../../systems/plan.ts";
import { raftkv } from "../../../systems/raftkv/system.ts";
import { workloadOf } from "../../registry.ts";
import { assemble } from "../../run/assemble.ts";
import { contrasts } from "./contrast.ts";

const play = (plan: Plan) => run(assemble(plan), { record: () => {}, messages: false });
const script = [
  { f: "setup", value: null },
  { f: "enrol", value: { user: "user0" } },
  { f: "act", value: { user: "user0", how: "nested put", access: "write", from: 0, to: 1 } },
].map((call) => ({ ...call, at: 0, thread: 0 }));

async function contrasted(input: PlanInput, played = play) {
  const plan = parsePlan({ workload: "rights", nodes: 3, faults: [], script, seed: 1, ...input });
  return contrasts(plan, await played(plan), { run: played, system: raftkv, workload: workloadOf(plan) });
}

systemTest(
  "finds the detail that a failure depends on, and not a setting that is merely unusual",
  async () => {
    expect(await contrasted({ bug: "nested-txn-unchecked", disk: { syncMs: 50 } })).toEqual({
      seeds: 20,
      failing: 20,
      cures: [{ change: "as a plain put", operation: 4, answer: { allowed: false } }],
    });
  },
);

systemTest("blames a setting only if no seed fails without it", async () => {
  const blamed = async (unlucky: number) => {
    const isBroken = ({ raftkv, seed }: Plan) => !raftkv.preVote || seed === unlucky;
    const found = await contrasted({ raftkv: { preVote: false } }, (plan) =>
      play({ ...plan, bug: isBroken(plan) ? "nested-txn-unchecked" : "" }),
    );
    return found?.cures.filter(({ operation }) => operation === undefined);
  };
  expect(await blamed(21)).toEqual([{ change: "raftkv.preVote at its default, true, instead of false" }]);
  expect(await blamed(20)).toEqual([]);
});

it("says nothing of a failure that takes luck: any change would seem to cure it", async () => {
  const rarely = (plan: Plan) => play({ ...plan, bug: plan.seed < 4 ? "nested-txn-unchecked" : "" });
  expect(await contrasted({}, rarely)).toBeUndefined();
});

systemTest("takes no change for a cure with which the checker could not tell", async () => {
  const blind = (plan: Plan) => play(plan.raftkv.preVote ? { ...plan, script: [] } : plan);
  const found = await contrasted({ bug: "nested-txn-unchecked", raftkv: { preVote: false } }, blind);
  expect(found?.cures.map(({ change }) => change)).toEqual(["as a plain put"]);
});

it("does not repeat a script of few calls that takes long", async () => {
  const late = script.map((call) => ({ ...call, at: 600 }));
  expect(await contrasted({ bug: "nested-txn-unchecked", script: late })).toBeUndefined();
});

it("says nothing of a run that holds", async () => {
  expect(await contrasted({})).toBeUndefined();
});

describe("experiments tell apart", () => {
  const put = (value: string) => ["put", { key: "kv/0", value }] as const;
  const tried = async (workload: string, bug: string, ...calls: (readonly [string, Json])[]) =>
    (await contrasted({ workload, bug, script: calls.map(([f, value]) => ({ at: 0, thread: 0, f, value })) }))
      ?.experiments;

  systemTest("a read that goes one revision too far from one that shows the newest", async () => {
    const shown = (bug: string) =>
      tried("kv", bug, put("1"), ["range", { key: "kv/0", revision: 1, limit: 1 }]);
    const at = (modRevision: number) => [{ answer: { revision: 3, entries: [{ modRevision }] } }];
    expect(await shown("read-at-next-revision")).toMatchObject(at(2));
    expect(await shown("limit-forgets-revision")).toMatchObject(at(3));
  });

  it("which number of a key is compared in the place of another", async () => {
    const compare = [{ key: "kv/0", target: "mod", operator: "=", operand: 3 }];
    const outcomes = await tried("kv", "compare-mixes-revisions", put("1"), put("2"), ["txn", { compare }]);
    expect(outcomes?.map(({ found }) => found)).toEqual([
      undefined,
      expect.stringContaining("comparing the create revision instead"),
    ]);
  });

  systemTest("a wrong check of rights from none", async () => {
    const keys = { user: "user0", from: 0, to: 1 };
    const allowed = async (bug: string) => {
      const outcomes = await tried(
        "rights",
        bug,
        ["setup", null],
        ["enrol", { user: "user0" }],
        ["grant", { ...keys, access: "read" }],
        ["act", { ...keys, how: "nested put", access: "write" }],
      );
      return outcomes?.map(({ answer }) => answer);
    };
    expect(await allowed("any-right-suffices")).toEqual([{ allowed: false }]);
    expect(await allowed("nested-txn-unchecked")).toEqual([{ allowed: true }]);
  });

  it("a range that misses the newest key from one that misses all, or is a revision behind", async () => {
    const range = ["range", ["k0/", "k00"], null];
    const outcomes = await tried(
      "append",
      "txn-range-misses-new",
      ["txn", [["append", "k0/0", 1]]],
      ["txn", [range]],
    );
    expect(outcomes?.map(({ found }) => found)).toEqual([undefined, undefined]);
    expect(JSON.stringify(outcomes?.[1]?.answer)).toContain('"k0/0",[1,0]');
  });
});
