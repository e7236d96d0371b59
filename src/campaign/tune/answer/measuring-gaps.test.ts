import { expect, it } from "vitest";
import { metrics } from "../../../metrics/table.ts";
import { scopeFields } from "../../output/scope.ts";
import { plain } from "../../output/table.ts";
import { measuringGaps } from "./measuring-gaps.ts";

it("says in whole sentences what each metric without data needs", () => {
  const lines = metrics.flatMap(({ name }) => {
    const notCompared = measuringGaps({ metrics: [name] } as never, [{ figures: {} }] as never);
    return scopeFields({ notCompared }, { isVerbose: false }).flatMap(([, text]) => plain(text) || []);
  });
  expect(lines).toHaveLength(metrics.length);
  expect(lines.filter((line) => line.includes("…"))).toEqual([]);
});
