import { expect, it } from "vitest";
import { beginningOf, widthOf } from "./width.ts";

it("counts two columns for a Chinese letter, and none for a combining accent", () => {
  expect(["abc", "夜间 a", "e\u0301"].map(widthOf)).toEqual([3, 6, 1]);
  expect([1, 3, 5].map((columns) => beginningOf("夜间 a", columns))).toEqual(["夜", "夜", "夜间 "]);
});
