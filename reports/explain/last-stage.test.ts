import { expect, it } from "vitest";
import { parseHistory } from "../../core/history/notation.ts";
import { storyOf } from "./story.ts";

function told(checker: string, name: string, isOwn = true) {
  const stage = { service: "kv", away: ["n1"], entry: ["n2", "n3"], fault: "partition", bound: 8e9, isOwn };
  const history = parseHistory(`1s nemesis invoke await-majority
    1s nemesis ok await-majority ${JSON.stringify(stage)}
    8s 0@n2 invoke write 1
    9s 0@n2 ok write 1
    9s nemesis invoke end-minority
    9s nemesis ok end-minority {}`);
  const anomalies = [
    { name, guarantee: "g", explanation: "it broke", witness: [1, 2, 3], facts: { culprit: 3 } },
  ];
  const result = { verdicts: [{ checker, validity: "invalid", anomalies }], nodeEnds: [] };
  return storyOf({ history, trace: [], messages: [], result } as never);
}

it("does not call it a failover if a store fails without one of its own nodes", () => {
  expect(told("minority", "no failover")?.headline).toMatch(/^Majority unavailable: n2 and n3 .* n1 cut off/);
  expect(told("minority", "no failover", false)?.title).toBe("No failover");
});

it("names the node that was away during any other violation", () => {
  const steps = told("linearizable", "stale read")?.steps.map(({ text }) => text);
  expect(steps).toContainEqual(expect.stringMatching(/all faults healed, n1 is cut off/));
});
