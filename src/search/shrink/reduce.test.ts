import { expect, it } from "vitest";
import { parseHistory } from "../../../core/history/notation.ts";
import { parsePlan } from "../../../systems/plan.ts";
import { thin } from "./reduce.ts";
import { Shrinking } from "./shrinking.ts";

it("does not spend a budget of 30 costly runs on seeds for a script without its fault", async () => {
  const adds = Array.from({ length: 5 }, (_, value) => ({ at: value, thread: 0, f: "add", value }));
  const plan = parsePlan({ script: [...adds, { at: 6, f: "start-power", value: { target: "all" } }] });
  const failure = { checker: "set", anomaly: "lost element" };
  let runs = 0;
  const run = async ({ script }) => {
    runs++;
    const validity = new Set(script.map(({ f }) => f)).size === 2 ? "invalid" : "valid";
    const anomalies = validity === "valid" ? [] : [{ name: failure.anomaly, guarantee: "g", witness: [] }];
    return {
      history: parseHistory(""),
      result: {
        validity,
        counts: { events: 1 },
        nodeEnds: [],
        phases: {},
        verdicts: [{ checker: "set", validity, anomalies }],
      },
    };
  };
  const first = { plan, failure, run: await run(plan) };
  const shrinking = new Shrinking({ run, spent: () => runs / 30, costly: true }, [failure], first);
  await thin(shrinking, 0);
  expect(shrinking.plan.script.map(({ f }) => f)).toEqual(["add", "start-power"]);
});
