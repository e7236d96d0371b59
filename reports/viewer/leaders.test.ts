import { expect, it } from "vitest";
import { parseHistory } from "../../core/history/notation.ts";
import { parsePlan } from "../../systems/plan.ts";
import { replacementsIn, successionsIn } from "./leaders.ts";

const run = { plan: parsePlan({}), history: parseHistory("0s 0 invoke read\n30s 0 ok read 1") };
const led = (node, term, from, until) => ({ node, term, from: from * 1e9, until: until * 1e9 });
const pause = { from: 9e9, until: 20e9 };

it("finds when a paused leader was first replaced", () => {
  const leaderships = [led("n1", 1, 0, 20), led("n2", 2, 10, 14), led("n3", 3, 15, 30)];
  expect([...replacementsIn(successionsIn(run, { leaderships, spans: [pause] }))]).toEqual([
    [leaderships[0], 10e9],
  ]);
});

it.each([
  ["in one term", [led("n1", 1, 0, 30), led("n2", 1, 10, 30)]],
  ["before any fault", [led("n1", 1, 0, 30), led("n2", 2, 1, 30)]],
  ["without terms", [led("n1", 0, 0, 30), led("n2", 0, 0, 30)]],
])("sees no succession among nodes that lead side by side %s", (_, leaderships) => {
  expect(successionsIn(run, { leaderships, spans: [pause] })).toEqual([]);
});
