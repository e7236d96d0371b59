import { expect, it } from "vitest";
import { caveatsOf } from "../../../reports/scope/decisive.ts";
import { scopeOfSuite } from "./scope.ts";

it("only counts the slowed and unwritten runs of a hunt, and names those of another test", () => {
  const scope = {
    checked: [],
    notCompared: ["writes", "durability"].map((what) => ({ kind: "checker", what, why: "no verdict" })),
    notTried: [{ what: "full speed between n1 and n2", why: "slowed" }],
  };
  const trials = new Map([["a", [{ cell: "a", status: "unknown", summary: "no write", scope }]]]);
  const named = (hunts) =>
    Object.values(caveatsOf(scopeOfSuite([], trials, false, hunts)).decisive).flatMap((all) =>
      all.map(({ what }) => what),
    );
  expect(named([{ id: "a", plan: {} }])).toEqual(["durability"]);
  expect(named([])).toEqual(["writes", "durability", "full speed between n1 and n2"]);
});
