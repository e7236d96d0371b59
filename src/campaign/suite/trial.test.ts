import { expect, it } from "vitest";
import type { RunResult } from "../../../core/result.ts";
import { foundIn } from "./trial.ts";

it("finds every kind of anomaly in a result, also of a checker that names none", () => {
  const verdict = (checker: string, ...names: string[]) => ({
    checker,
    validity: "invalid",
    reason: "wrong",
    anomalies: names.map((name, i) => ({ name, guarantee: "", explanation: `${name} ${i}`, witness: [] })),
  });
  const verdicts = [verdict("set", "lost", "lost", "unexpected"), verdict("mine")];
  expect(foundIn({ summary: "all of it", nodeEnds: [], verdicts } as unknown as RunResult)).toEqual([
    { checker: "set", anomaly: "lost", summary: "all of it" },
    { checker: "set", anomaly: "unexpected", summary: "unexpected 2" },
    { checker: "mine", anomaly: "invalid", summary: "wrong" },
  ]);
});
