import { expect, it } from "vitest";
import type { Json } from "../../../core/history/op.ts";
import type { Entry } from "../raft/message.ts";
import { LogChronicle } from "./log-events.ts";

/** The numbers under which entries of term 2 are reported, one after another: each an index and its only byte. */
function numbered(...entries: readonly (readonly [number, number])[]): Json[] {
  const numbers: Json[] = [];
  const chronicle = new LogChronicle({
    report: (_, kind, detail) => kind === "entries-synced" && numbers.push(detail.entries ?? null),
    nameOf: String,
    askerOf: () => ({}),
  });
  for (const [index, byte] of entries)
    chronicle.synced("n1", [{ kind: "normal", index, term: 2, data: Uint8Array.of(byte) } satisfies Entry]);
  return numbers;
}

it("knows a copy of an entry again, and tells it from another of the same index and term", () => {
  expect(numbered([5, 1], [5, 2], [5, 1], [6, 1])).toEqual([[0], [1], [0], [2]]);
});

it("does not follow a long log to its end", () => {
  expect(numbered([20_000, 1], [20_001, 1])).toEqual([[0]]);
});
