import { expect, it } from "vitest";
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

async function contrasted(input: PlanInput, played = play, hints = {}) {
  const plan = parsePlan({ workload: "rights", nodes: 3, faults: [], script, seed: 1, ...input });
  return contrasts(plan, await played(plan), {
    run: played,
    system: raftkv,
    workload: { ...workloadOf(plan), ...hints },
  });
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

systemTest("runs a workload's experiments, which tell a wrong check of rights from none", async () => {
  const grant = { ...script[0], f: "grant", value: { user: "user0", access: "read", from: 0, to: 1 } };
  const experiments = (calls) => [
    { change: "without a permission", calls: calls.filter(({ f }) => f !== "grant") },
  ];
  const allowed = async (bug: string) => {
    const found = await contrasted({ bug, script: script.toSpliced(2, 0, grant) }, play, { experiments });
    return found?.experiments?.map(({ answer }) => answer);
  };
  expect(await allowed("any-right-suffices")).toEqual([{ allowed: false }]);
  expect(await allowed("nested-txn-unchecked")).toEqual([{ allowed: true }]);
});
