import { describe, expect, it } from "vitest";
import { Budget, type Checker } from "../../core/checker.ts";
import { History } from "../../core/history/history.ts";
import { parseHistory } from "../../core/history/notation.ts";
import { type Json, NEMESIS, type Op } from "../../core/history/op.ts";
import { scopeOfVerdicts } from "../../core/runner/run-scope.ts";
import { deliveryChecker, type Guarantee } from "./delivery.ts";
import { oneLeader, oneLeaderWith } from "./one-leader.ts";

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
  type Event = [second: number, process: number, f: string, result: Json];
  const read = (second: number, last: number): Event => [
    second,
    0,
    "observe",
    [{ term: 1, first: 1, after: last - 1, last }],
  ];
  const fault = (name: string, from: number, until: number, evidence: Json): Event[] => [
    [from, NEMESIS, `start-${name}`, evidence],
    [until, NEMESIS, `heal-${name}`, {}],
  ];
  const kill = (from: number, until: number, node = "app-1") => fault("kill", from, until, { nodes: [node] });
  const cut = (from: number, pair: string) => fault("partition", from, from + 5, { cut: [pair] });
  const healed: Event = [20, NEMESIS, "heal-all", {}];
  const services = ["app", "db", "mail"].map((name) => ({
    name,
    nodes: [`${name}-1`],
    dependsOn: name === "app" ? ["db", "mail"] : [],
  }));

  it.each<[string, Event[], RegExp]>([
    ["nobody leads after a kill", [...kill(3, 4), read(5, 9), read(70, 9)], /^invalid.*leaderless/],
    ["a fault explains the vacancy", [read(5, 9), ...kill(30, 31), read(70, 9)], /^valid/],
    ["callers may be backing off", [read(5, 9), ...kill(6, 56), read(150, 9)], /^valid/],
    ["a leader follows the heal", [healed, read(21, 9), read(22, 11)], /^valid[^|]*\|$/],
    ["only a held call follows the heal", [healed, read(21, 9), read(22, 10)], /^valid.*\|liveness$/],
    [
      "every cut hides a leader",
      [...kill(1, 2), ...cut(3, "app-1>mail-1"), read(9, 9)],
      /^unknown.*app-1 off from mail-1/,
    ],
    [
      "one cut hides a leader",
      [...cut(1, "mail-1>app-1"), ...cut(7, "app-1>db-1"), read(15, 9)],
      /^valid.*could not reach/,
    ],
    ["a cut hides only the store", [...cut(1, "db-1>mail-1"), read(9, 9)], /^valid[^|]*\|$/],
    ["only the record is down", [...kill(1, 5, "mail-1"), read(9, 9)], /^unknown.*took out mail-1/],
  ])("if %s", (_, operations, expected) => {
    const events = operations.flatMap(([second, process, f, value]) => {
      const common = { time: second * 1e9, process, f, ...(process === 0 && { node: "mail-1" }) };
      return [
        { ...common, type: "invoke", value: null },
        { ...common, type: "ok", value },
      ];
    });
    const history = new History(events.map((event, index) => ({ ...event, index }) as Op));
    const verdict = oneLeaderWith(60e9, services).check(history, new Budget(1));
    const omitted = scopeOfVerdicts([verdict]).notCompared.map(({ what }) => what);
    expect(`${verdict.validity} ${verdict.reason} |${omitted}`).toMatch(expected);
  });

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
