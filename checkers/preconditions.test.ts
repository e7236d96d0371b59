import { describe, expect, it } from "vitest";
import { Budget, type Checker, type Verdict } from "../core/checker.ts";
import { parseHistory } from "../core/history/notation.ts";
import { scopeOfVerdicts } from "../core/runner/run-scope.ts";
import { mergeScopes } from "../core/scope.ts";
import { overlap, type Precondition, requiring, rival } from "./preconditions.ts";

const call = (process: number, f: string, end = "ok"): string =>
  `${process} invoke ${f}\n${process} ${end} ${f}${end === "ok" ? "" : " ! refused"}\n`;
const END_OF_SCRIPT = "nemesis invoke idle\nnemesis ok idle\n";
const hold = (process: number): string => call(process, "acquire") + call(process, "release");
const tried = (acquired: boolean): string => `1 invoke try\n1 ok try {"acquired":${acquired}}\n`;
const RIVAL = rival("mutual exclusion", "acquire", "release", "try");
const CONTESTED = call(0, "acquire") + call(1, "acquire", "fail");

it.each([
  ["one after the other", false, call(0, "read") + call(1, "write")],
  ["a read within a write", true, `0 invoke write\n${call(1, "read")}0 ok write`],
  ["a write within a read", true, `0 invoke read\n${call(1, "write")}0 ok read`],
  ["two reads", false, `0 invoke read\n${call(1, "read")}0 ok read\n${call(1, "write")}`],
  [
    "a long write around a short one",
    true,
    `0 invoke write\n${call(1, "write")}${call(1, "read")}0 ok write`,
  ],
])("with %s, that a read overlaps a write is %s", (_, isMet, text) => {
  const precondition = overlap(
    "",
    "",
    ({ f }) => f === "read",
    ({ f }) => f === "write",
  );
  expect(precondition.isMet(parseHistory(text))).toBe(isMet);
});

it.each([
  ["one client", false, hold(0) + hold(0)],
  ["one hold after the other", false, hold(0) + hold(1)],
  ["a refusal while nobody holds the lock", false, hold(0) + call(1, "acquire", "fail") + hold(0)],
  ["a refusal during a hold", true, CONTESTED + call(0, "release")],
  ["a hold that is never released", true, call(0, "acquire") + hold(1)],
  ["a race whose loser hears first", true, `0 invoke acquire\n${call(1, "acquire", "fail")}0 ok acquire`],
  ["a last try that succeeds", false, call(0, "acquire") + tried(true)],
  ["a last try that is refused", true, call(0, "acquire") + tried(false)],
  ["a script's try", true, call(0, "acquire") + tried(true) + END_OF_SCRIPT],
])("with %s, that a holder had a rival is %s", (_, isMet, text) => {
  expect(RIVAL.isMet(parseHistory(text))).toBe(isMet);
});

describe("a checker with a precondition", () => {
  const check = (precondition: Precondition, text: string, validity: Verdict["validity"] = "valid") => {
    const excused = [{ guarantee: "mutual exclusion", unit: "holds", checked: 2, causes: {} }];
    const checker: Checker = {
      name: "lock",
      check: () => ({ checker: "lock", validity, reason: "", checked: 2, anomalies: [], excused }),
    };
    return requiring(checker, precondition).check(parseHistory(text), new Budget(0));
  };

  it("is unknown after a load without an essential one, and keeps a violation", () => {
    expect(check(RIVAL, hold(0)).validity).toBe("unknown");
    expect(check(RIVAL, hold(0), "invalid").validity).toBe("invalid");
  });

  it.each([
    ["queue order", { what: "queue order", isListed: true }],
    ["mutual exclusion", {}],
    ["races", { what: "races", isListed: false }],
  ])("omits %s after a script without it, until another run has met it", (what, fields) => {
    const [unmet, met] = [hold(0) + END_OF_SCRIPT, CONTESTED].map((text) =>
      scopeOfVerdicts([check({ ...RIVAL, ...fields }, text)]),
    );
    expect(unmet?.notCompared).toMatchObject([{ what }]);
    expect(mergeScopes([unmet, met]).notCompared).toEqual([]);
  });
});
