import { expect, it } from "vitest";
import { parsePlan } from "../../systems/plan.ts";
import { parseHistory } from "../history/notation.ts";
import { CONCLUDE } from "../plan.ts";
import { focus } from "./focus.ts";
import { Shrinking } from "./shrinking.ts";

it("takes out the writes after the one that the final state lacks, in one run", async () => {
  const adds = Array.from({ length: 20 }, (_, value) => ({ at: value, thread: 0, f: "add", value }));
  const plan = parsePlan({ script: [...adds, { at: 20, f: CONCLUDE, value: null }] });
  const failure = { checker: "set", anomaly: "lost element" };
  // The third add is lost if the two before it were made.
  const run = async ({ script }) => {
    const calls = script.filter(({ thread }) => thread === 0);
    const history = parseHistory(calls.map(({ value }) => `0 invoke add ${value}\n0 ok add`).join("\n"));
    const validity = calls[2]?.value === 2 ? "invalid" : "valid";
    const anomalies = validity === "valid" ? [] : [{ name: failure.anomaly, witness: [4, 5] }];
    return {
      history,
      result: { validity, nodeEnds: [], verdicts: [{ checker: "set", validity, anomalies }] },
    };
  };
  const shrinking = new Shrinking({ run, spent: () => 0, costly: true }, [failure], {
    plan,
    failure,
    run: await run(plan),
  });
  await focus(shrinking);
  expect(shrinking.plan.script.map(({ value }) => value)).toEqual([0, 1, 2, null]);
  expect(shrinking.runs).toBe(2);
});
