import { expect, it } from "vitest";
import { electionsAmong, leadersOf } from "./leadership.ts";

const event = (time, kind, detail = {}) => ({ time, node: "n1", kind, detail });
const leads = (time) => event(time, "role", { leads: true, term: 0 });

it("takes a role that is logged again for the same leadership, unless the node was down in between", () => {
  const trace = [leads(0), leads(2), event(4, "kill"), event(5, "start"), leads(6), leads(7)];
  expect(leadersOf({ trace }, 9)).toMatchObject([
    { from: 0, until: 4, end: "taken down" },
    { from: 6, until: 9, end: "end of run" },
  ]);
});

it("takes an inferred leader for elected only if it follows another node", () => {
  const serves = (time, node) => ({
    ...event(time, "role", { leads: true, term: 0, isInferred: true }),
    node,
  });
  const trace = [serves(1, "n1"), event(4, "kill"), event(5, "start"), serves(6, "n1"), serves(8, "n2")];
  expect(electionsAmong(leadersOf({ trace }, 9))).toEqual([8]);
});
