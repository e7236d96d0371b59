import { expect, it } from "vitest";
import { countedFaults } from "../runner/faults/counted.ts";
import { historyOf, steady } from "./testing/model-server.ts";

/** The node stalls during a partition from 10 s to 12 s, and once more from `from` until `until`. */
function countedWith(from: number, until: number, evidence: object) {
  const stalls = [
    [10, 12],
    [from, until],
  ];
  const history = historyOf(
    steady(30, 0.1),
    ({ at }) => ({ took: stalls.flatMap(([start, end]) => (start < at && at < end ? end - at : []))[0] }),
    [
      [10, "start-partition", { nodes: ["n1"] }],
      [12, "heal-partition", { hits: 1, sign: "a sign", ...evidence }],
    ],
  );
  const summary = { fault: "partition", colour: "red", starts: 1, hits: 1 };
  const [{ hits, effective, unconfirmed = 0 }] = countedFaults([summary], history, new Set());
  return { hits, effective, unconfirmed };
}

it.each([
  ["before", 3, 5],
  ["after", 22, 24],
])("does not count a fault by a stall, if the node also stalls %s that fault", (_, from, until) => {
  expect(countedWith(from, until, { stalledMs: 2_000 })).toEqual({ hits: 0, effective: 0, unconfirmed: 1 });
});

it.each([
  ["the other stall is much shorter", 22, 22.5, { stalledMs: 2_000 }],
  ["the other stall follows the heal", 13, 15, { stalledMs: 2_000 }],
  ["the evidence is no stall", 22, 24, {}],
])("counts a fault if %s", (_, from, until, evidence) => {
  expect(countedWith(from, until, evidence)).toEqual({ hits: 1, effective: 1, unconfirmed: 0 });
});
