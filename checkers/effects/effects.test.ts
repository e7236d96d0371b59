import { describe, expect, it } from "vitest";
import { Budget, type Checker } from "../../core/checker.ts";
import { parseHistory } from "../../core/history/notation.ts";
import { deliveryChecker, type Guarantee } from "./delivery.ts";
import { oneLeader } from "./one-leader.ts";

function outcome(checker: Checker, history: string): string {
  const { validity, anomalies } = checker.check(parseHistory(history), new Budget(1));
  return anomalies.map(({ name }) => name).join() || validity;
}

describe("delivery", () => {
  const writes = `0 invoke submit "ok"\n0 ok submit\n0 invoke submit "failed"\n0 fail submit "failed" ! refused
    0 invoke submit "unknown"\n0 info submit "unknown" ! reset\n1 invoke submit "unknown"\n1 fail submit "unknown" ! refused\n`;
  const check = (guarantee: Guarantee, state: object, time = "2s") =>
    outcome(
      deliveryChecker("jobs", guarantee, 1e9),
      writes +
        ["1s", time]
          .map((at) => `${at} 2 invoke final\n${at} 2 ok final ${JSON.stringify(state)}\n`)
          .join(""),
    );

  it.each([
    ["exactly-once", ["ok"], "valid"],
    ["exactly-once", ["ok", "unknown"], "valid"],
    ["exactly-once", ["ok", "unknown", "unknown"], "duplicate effect"],
    ["exactly-once", ["unknown"], "lost effect"],
    ["at-least-once", ["ok", "ok"], "valid"],
    ["at-least-once", [], "lost effect"],
    ["at-least-once", ["ok", "failed"], "effect of a failed write"],
    ["at-least-once", ["ok", "other"], "unexpected effect"],
    ["at-most-once", ["unknown"], "valid"],
    ["at-most-once", ["ok", "ok"], "duplicate effect"],
    ["at-most-once", [], "unknown"],
  ] as const)("%s with the effects %j is %s", (guarantee, effects, expected) => {
    expect(check(guarantee, { effects })).toBe(expected);
  });

  it.each([
    [["ok"], ["ok"], "valid"],
    [["ok"], ["ok", "unknown"], "lost effect"],
    [["ok", "unknown"], ["ok"], "effect without commit"],
    [["unknown"], ["unknown"], "lost row"],
  ])("of an outbox with the effects %j and the rows %j is %s", (effects, rows, expected) => {
    expect(check("at-least-once", { effects, rows })).toBe(expected);
  });

  it("waits for a missing effect, but not for a duplicate", () => {
    expect(check("exactly-once", { effects: ["unknown"] }, "1500ms")).toBe("unknown");
    expect(check("exactly-once", { effects: ["ok", "ok"] }, "1500ms")).toBe("duplicate effect");
  });
});

describe("one leader", () => {
  it.each([
    ["follow each other", [1, 2], [4, 5], "valid"],
    ["interleave by a delayed call", [1, 2], [3, 5], "valid"],
    ["interleave by a delayed first call", [1, 5], [3, 0], "valid"],
    ["overlap", [1, 3], [3, 3], "overlapping terms"],
    ["name no effect", [1, 0], [2, 0], "unknown"],
  ])("with terms that %s", (_, a, b, expected) => {
    const terms = [a, b].map(([first, after], term) => ({ term, first, after }));
    expect(outcome(oneLeader, `0 invoke observe\n0 ok observe ${JSON.stringify(terms)}`)).toBe(expected);
  });
});
