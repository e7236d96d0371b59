/** A plan that a release stored still means the same. */
import { readFileSync } from "node:fs";
import { parsePlan } from "faultline";
import { expect, it } from "vitest";

const json = (path: string) => JSON.parse(readFileSync(new URL(`testdata/${path}`, import.meta.url), "utf8"));

it("a field that a plan leaves out keeps its default", () => {
  expect(parsePlan({})).toMatchObject(json("defaults.json"));
});

it("a plan keeps every field", () => {
  const plan = json("0.1.0/every-field.json");
  expect(parsePlan(plan)).toMatchObject(plan);
});
