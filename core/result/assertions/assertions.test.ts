import { describe, expect, it } from "vitest";
import { AssertionLog } from "../../runtime/assertions.ts";
import { readAssertions } from "./antithesis.ts";
import { describeUnmet, mergeAssertions, unmetAssertions } from "./summary.ts";
import { assertionPoints, assertionVerdicts } from "./verdict.ts";

const line = (assert_type, message, fields = {}) =>
  JSON.stringify({
    antithesis_assert: {
      id: message,
      message,
      assert_type,
      hit: true,
      must_hit: true,
      condition: true,
      ...fields,
    },
  });
function read(...lines) {
  const log = new AssertionLog();
  readAssertions(log, "n2", undefined, lines.join("\n"));
  return log;
}
const validities = (log) => assertionVerdicts(log).map(({ validity }) => validity);

describe("the lines of an SDK", () => {
  it("make a run invalid by an always that is false, once, with node, location and details", () => {
    const fields = { condition: false, details: { term: 3 }, location: { file: "raft.go", begin_line: 12 } };
    const [verdict] = assertionVerdicts(
      read(line("always", "one leader", fields), line("always", "one leader", fields)),
    );
    expect(verdict.validity).toBe("invalid");
    expect(verdict.anomalies.map(({ name, explanation }) => [name, explanation])).toEqual([
      ["one leader", 'always("one leader") was false on n2 at raft.go:12: {"term":3}'],
    ]);
  });

  it("tell reachable from unreachable, and declarations from evaluations", () => {
    const unreachable = { must_hit: false, condition: false };
    expect(validities(read(line("reachability", "u", unreachable)))).toEqual(["invalid"]);
    expect(validities(read(line("reachability", "u", { ...unreachable, hit: false })))).toEqual([]);
    expect(validities(read(line("always", "a", { condition: false, hit: false })))).toEqual([]);
    expect(validities(read(line("always", "a"), line("sometimes", "s", { condition: false })))).toEqual([
      "valid",
    ]);
    expect(
      assertionPoints(read(line("reachability", "r"), line("sometimes", "s", { condition: false }))),
    ).toEqual({
      "sometimes: r": 1,
    });
  });

  it("are found among other messages, with or without a line feed", () => {
    const setup = '{"antithesis_setup": {"status": "complete"}}';
    const log = read(
      '{"my_event": "antithesis_assert"}',
      `${setup}${line("always", "a", { condition: false })}\r`,
      "",
    );
    expect(validities(log)).toEqual(["invalid"]);
    expect(log.unreadable).toEqual([]);
  });

  it("make a run unknown if they cannot be read, unless a kill cut the last one off", () => {
    const torn = line("always", "a").slice(0, 40);
    expect(validities(read(line("always", "a"), torn))).toEqual(["valid"]);
    expect(validities(read(torn, line("always", "a")))).toEqual(["unknown"]);
    expect(validities(read(line("always", "a", { condition: "no" })))).toEqual(["unknown"]);
  });
});

it("finds what no run has met", () => {
  const declared = { hit: false, condition: false };
  const first = read(
    line("sometimes", "met later", { condition: false }),
    line("sometimes", "false", { condition: false }),
    line("always", "declared", declared),
    line("always", "optional", { ...declared, must_hit: false }),
    line("always", "broken", { condition: false }),
  );
  const merged = mergeAssertions([
    first.summaries,
    undefined,
    read(line("sometimes", "met later")).summaries,
  ]);
  expect(unmetAssertions(merged).map(describeUnmet)).toEqual([
    'always("declared") was never reached',
    'sometimes("false") was never true',
  ]);
});
