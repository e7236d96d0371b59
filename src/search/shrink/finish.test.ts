import { expect, it } from "vitest";
import { z } from "zod";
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

const OPTIONS = z.object({ warm: z.boolean().default(false), signal: z.string().default("USR1") });

it.each([
  [
    "keeps the options whose defaults fail for another cause",
    ({ warm, signal }) => !warm || signal === "TERM",
    { warm: true, signal: "TERM" },
  ],
  [
    "resets the option that the failure does not need",
    ({ signal }) => signal === "TERM",
    { warm: false, signal: "TERM" },
  ],
  ["resets all options if it needs none", () => true, { warm: false, signal: "USR1" }],
])("%s", async (_, fails, left) => {
  const script = [{ at: 0, f: "start-kill", value: null }];
  const plan = { ...parsePlan({ script }), system: "kv", kv: { warm: true, signal: "TERM" } };
  const failure = { checker: "set", anomaly: "lost element" };
  const run = async ({ script, kv }) => {
    const validity = script.length > 0 && fails(kv) ? "invalid" : "valid";
    const anomalies = validity === "valid" ? [] : [{ name: failure.anomaly, guarantee: "g", witness: [] }];
    const verdicts = [{ checker: "set", validity, anomalies }];
    const result = { validity, counts: { events: 1 }, nodeEnds: [], phases: {}, verdicts };
    return { history: parseHistory(""), trace: [], result };
  };
  const options = { run, spent: () => 0, system: { name: "kv", options: OPTIONS } };
  const shrinking = new Shrinking(options, [failure], { plan, failure, run: await run(plan) });
  await finish(shrinking);
  expect(shrinking.plan.kv).toEqual(left);
});

it("does not shrink one wrong response into another that the same run has", async () => {
  const plan = parsePlan({ script: ["put", "watch"].map((f, at) => ({ at, thread: 0, f, value: null })) });
  const failures = ["event behind a bookmark", "bookmark before the start"].map((anomaly) => ({
    checker: "watch",
    anomaly,
  }));
  const run = async ({ script }) => {
    const shown = failures.slice(script.length === 2 ? 0 : 1);
    const anomalies = shown.map(({ anomaly }) => ({ name: anomaly, guarantee: "g", witness: [] }));
    const verdicts = [{ checker: "watch", validity: "invalid", anomalies }];
    const result = { validity: "invalid", counts: { events: 1 }, nodeEnds: [], phases: {}, verdicts };
    return { history: parseHistory(""), trace: [], result };
  };
  const first = { plan, failure: failures[0], run: await run(plan) };
  const shrinking = new Shrinking({ run, spent: () => 0 }, failures, first);
  expect(await shrinking.accept({ ...plan, script: plan.script.slice(1) })).toBe(false);
  expect(await shrinking.accept({ ...plan, seed: plan.seed + 1 })).toBe(true);
});
