import assert from "node:assert";
import { expect, it } from "vitest";
import { detailOf } from "../../../checkers/details.ts";
import { assertionMessage } from "../../../core/result/assertions/thrown.ts";
import { Sightings } from "../sightings.ts";
import { violationsOf } from "../violation.ts";
import { acceptanceGaps } from "./acceptance-gaps.ts";

const invalid = (checker: string, name: string, time = 5) => ({
  checker,
  validity: "invalid",
  anomalies: [{ name, explanation: "", guarantee: "", witness: [], time }],
});
const CRASHED = [{ kind: "crash", node: "n1", reason: "E", time: 1 }];

/** The gaps of an acceptance that covers all of these runs. */
function gapsOf(runs: readonly object[], canShrink = true): string[] {
  const sightings = new Sightings();
  for (const [i, run] of runs.entries()) {
    const result = { validity: "invalid", summary: "", nodeEnds: [], verdicts: [], ...run };
    const violations = violationsOf({ result, history: { events: [], nemesis: [], client: [] } } as never);
    sightings.add(i, "set", {}, { violations });
  }
  return acceptanceGaps({ patterns: [], cases: [...sightings.all] }, canShrink);
}

it("names what followed an accepted crash in any of its runs", () => {
  const verdicts = [invalid("liveness", "no recovery")];
  expect(gapsOf([{ nodeEnds: CRASHED }])).toEqual([]);
  expect(gapsOf([{ nodeEnds: CRASHED }, { nodeEnds: CRASHED, verdicts }])).toEqual([
    expect.stringMatching(/followed this bug: Liveness/),
    expect.stringContaining("final reads"),
  ]);
});

it("names what clients saw after an accepted violation of Raft", () => {
  const verdicts = [invalid("raft-invariants", "two leaders", 1), invalid("revisions", "lost write")];
  expect(gapsOf([{ verdicts }])).toEqual([expect.stringMatching(/followed this bug: lost write/i)]);
});

it("says that runs were not shrunk, unless a crash identifies the bug", () => {
  const lost = { verdicts: [invalid("revisions", "lost write")] };
  expect(gapsOf([lost])).toEqual([]);
  expect(gapsOf([lost], false)).toEqual([expect.stringContaining("not shrunk")]);
  expect(gapsOf([{ nodeEnds: CRASHED }], false)).toEqual([]);
});

it.each([
  [1, () => assert.equal(1, 2)],
  [1, () => assert.equal("red", "blue")],
  [1, () => assert.strictEqual(1, 2)],
  [1, () => assert.notStrictEqual(1, 1)],
  [1, () => assert.deepStrictEqual([1], [2])],
  [1, () => assert.fail()],
  [1, () => expect(1).toBe(2)],
  [1, () => expect("red").toBe("blue")],
  [1, () => expect([1]).toEqual([2])],
  [0, () => assert.equal(1, 2, "the stock is wrong")],
  [0, () => expect(1, "the stock").toBe(2)],
])("has %i remarks on the message of %s", (remarks, check) => {
  let error: string | undefined;
  try {
    check();
  } catch (thrown) {
    error = assertionMessage(thrown);
  }
  const patterns = [{ detail: detailOf({ property: "p", f: "get", error }) }];
  expect(acceptanceGaps({ patterns, cases: [], failing: { violation: {} } } as never, true)).toHaveLength(
    remarks,
  );
});
