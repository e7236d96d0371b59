import { expect, it } from "vitest";
import { parseHistory } from "../../../core/history/notation.ts";
import { parsePlan } from "../../../systems/plan.ts";
import { finish, minimize } from "./finish.ts";
import { Shrinking } from "./shrinking.ts";

it("keeps a heal that the next start of its fault would make unseen, and removes the last", async () => {
  const calls = ["start-kill", "heal-kill", "start-kill", "heal-kill"];
  const plan = parsePlan({ script: calls.map((f, at) => ({ at, f, value: null })) });
  const failure = { checker: "set", anomaly: "lost element" };
  const run = async ({ script }) => {
    const validity = script.filter(({ f }) => f === "start-kill").length === 2 ? "invalid" : "valid";
    const anomalies = validity === "valid" ? [] : [{ name: failure.anomaly, guarantee: "g", witness: [] }];
    const verdicts = [{ checker: "set", validity, anomalies }];
    const result = { validity, counts: { events: 1 }, nodeEnds: [], phases: {}, verdicts };
    return { history: parseHistory(""), trace: [], result };
  };
  const first = { plan, failure, run: await run(plan) };
  const shrinking = new Shrinking({ run, spent: () => 0 }, [failure], first);
  await minimize(shrinking, "given");
  await finish(shrinking);
  expect(shrinking.plan.script.map(({ f }) => f)).toEqual(calls.slice(0, 3));
});
