import { expect, it } from "vitest";
import { filled } from "./values.ts";

it.each([
  [2_500_000_000, "2.5 s, over 2.0 s"],
  [2_003_000_000, "2.003 s, over 2.000 s"],
  [2_000_004_000, "2.000004 s, over 2.000000 s"],
  [2_000_000_000, "2.0 s, over 2.0 s"],
])("rounds %i ns so that it differs from a limit if it does", (elapsedNs, text) => {
  expect(filled("{elapsedNs}[, over {limitNs}]", { elapsedNs, limitNs: 2_000_000_000 })).toBe(text);
});
