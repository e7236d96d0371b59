import { expect, it } from "vitest";
import { event } from "../../../reports/testdata/trace.ts";
import { tellLastHeard, tellUpheavals } from "./circumstances.ts";

it("tells of restarts, elections and compactions of one node, within the time that matters", () => {
  const trace = [
    event(1, "n1", "become-leader", { term: 2 }),
    event(2, "n1", "recovered", { snapshot: 11, revision: 4 }),
    event(3, "n2", "become-leader", { term: 3 }),
    event(4, "n1", "become-leader", { term: 4 }),
    event(5, "n1", "carried-out", { index: 14, did: "compact", refused: "a future revision" }),
    event(5, "n1", "carried-out", { index: 15, did: "compact" }),
    event(7, "n1", "recovered", { snapshot: 1 }),
  ];
  expect(tellUpheavals({ trace }, "n1", 2e9, 6e9).map(({ sentence }) => sentence)).toEqual([
    expect.stringContaining("its snapshot up to entry 11 (revision 4)"),
    expect.stringContaining("term 4; it had led before, in term 2"),
    expect.stringContaining("compacted its history, by entry 15"),
  ]);
});

it("tells what had reached a node last: of the same word the last only, and nothing lost or later", () => {
  const word = (what: string, arrived: number | null) => ({ from: "n2", to: "n1", what, sent: 0, arrived });
  const messages = [word("a", 1e9), word("b", 2e9), word("a", 3e9), word("c", null), word("d", 5e9)];
  expect(tellLastHeard({ messages }, "n1", 4e9)).toEqual([
    'The last that had reached n1: "b" from n2 at 2.000 s and "a" from n2 at 3.000 s.',
  ]);
  expect(tellLastHeard({ messages }, "n2", 4e9)).toEqual([]);
});
