import { expect, it } from "vitest";
import { parsePlan } from "../../../systems/plan.ts";
import { isRandom, makeConcrete } from "./concrete.ts";
import { Shrinking } from "./shrinking.ts";

const failure = { checker: "set", anomaly: "lost element" };
const trace = [
  { time: 1e9, node: "db-1", kind: "process-paused", detail: {} },
  { time: 2e9, node: "api-1", kind: "process-ended", detail: {} },
];
const starting = (fault, value) => ({ faults: [fault], script: [{ at: 0, f: `start-${fault}`, value }] });

it.each([
  ["corrupt", starting("corrupt", { corrupt: 0.01 }), { at: "request", nth: [3] }],
  ["kill", starting("io-hunt", { chance: 0.4, holdMs: 5 }), { target: "api-1" }],
  ["loss", { network: { loss: 0.05 }, script: [] }, { target: "all", at: "reply", nth: [2], delayMs: 1400 }],
])("finds the one %s that a probability stood for", async (fault, random, needed) => {
  const plan = parsePlan({ ...random, services: { api: {}, db: {} } });
  const run = async ({ script }) => {
    const validity = JSON.stringify(script[0].value) === JSON.stringify(needed) ? "invalid" : "valid";
    const verdicts = [
      { checker: "set", validity, anomalies: [{ guarantee: "g", name: failure.anomaly, witness: [] }] },
    ];
    return { trace, result: { validity, nodeEnds: [], verdicts, counts: { events: 1 } } };
  };
  const shrinking = new Shrinking({ run, spent: () => 0 }, [failure], {
    plan,
    failure,
    run: await run({ script: [{}] }),
  });
  await makeConcrete(shrinking);
  expect(shrinking.plan.faults).toEqual([fault]);
  expect(isRandom(shrinking.best)).toBe(false);
});
