import { expect, it } from "vitest";
import { Realm } from "./realm.ts";

it("patches a Temporal of its own, so that the tester's does not keep the realm alive", () => {
  const { instant } = Temporal.Now;
  const { globals } = new Realm(Math.random, false, () => {});
  expect(globals.Temporal).not.toBe(Temporal);
  expect(Temporal.Now.instant).toBe(instant);
});
