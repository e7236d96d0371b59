import { expect, it } from "vitest";
import { builtins } from "../../registry.ts";
import { resolve } from "../../run/resolve.ts";
import { rowsOf } from "./live/rows.ts";
import { PlainProgress } from "./plain-progress.ts";
import { campaignLine, runTime } from "./progress.ts";
import { SuiteLines, suiteLine } from "./suite-progress.ts";
import { painted } from "./terminal.ts";

const plan = resolve({ duration: 60 }, builtins);

it.each([
  ["random load", plan, 15, "15.0 s of 60 s virtual (25 %)"],
  ["the recovery after it", plan, 61, "61.0 s virtual"],
  ["a script", { ...plan, script: [], scriptSteps: [] }, 15, "15.0 s virtual"],
  ["several rounds", { ...plan, roundsPerBoot: 3 }, 15, "15.0 s virtual"],
])("gives the length of a run only if it is known: %s", (_, given, seconds, line) => {
  expect(runTime(given, seconds)).toBe(line);
});

it.each([
  [{ done: 3, planned: 8, secondsLeft: 15 }, "3 of 8 runs  0 invalid  9 s"],
  [{ done: 3, budget: 60 }, "3 runs  0 invalid  9 s (budget: 60 s)"],
  [{ done: 0, planned: 1, cases: 37, budget: 7_200 }, "37 cases  0 invalid  9 s (budget: 7200 s)"],
])("counts either runs or cases, and estimates nothing: %j", (progress, line) => {
  const rest = { planned: undefined, invalid: 0, broken: 0, seconds: 9, secondsLeft: undefined };
  expect(campaignLine({ ...rest, ...progress })).toBe(line);
});

it("shows a real cluster in the row of its cell, and the time that is left", () => {
  const lines = new SuiteLines();
  lines.begin({ ids: ["hunt", "containers", "leaders"] });
  const running = [
    { id: "hunt", isReal: false, trial: 7 },
    { id: "containers", isReal: true, trial: 1, planned: 2 },
  ];
  expect(lines.live({ seconds: 65, secondsLeft: 130 }, { total: 3, done: 1, running }, () => "load")).toEqual(
    [
      "  ...   containers  run 1 of 2, load",
      "  ...   hunt        run 7",
      "  [1/3] 1 min 5 s; about 2 min to the review",
    ],
  );
  const first = [{ id: "leaders", isReal: true, trial: 1, planned: 1 }];
  expect(suiteLine({ seconds: 10 }, { total: 3, done: 0, running: first }, () => "starting 3 nodes")).toBe(
    "[0/3] leaders: starting 3 nodes",
  );
});

it("keeps the text of a cell from controlling the terminal", () => {
  const line = new SuiteLines().finished({ id: "a\u0007", state: "invalid", text: "lost \u001b[2J\nmore" });
  expect(painted(line)).toMatch(/ a\\u0007 {2}lost \\u001b\[2J$/);
});

it.each([1, 5, 30, 80])("fits the live area into %i columns, and keeps its last row", (columns) => {
  const rows = rowsOf([`  ${"n1 leads, ".repeat(30)}`, "x".repeat(100), "e"], columns, 4);
  expect(rows).toHaveLength(4);
  expect(rows.filter(({ length }) => length > Math.max(1, columns - 1))).toEqual([]);
  expect(rows.at(-1)).toBe("e");
});

it.each<[string, (second: number) => string | undefined, number[]]>([
  ["the same work", () => "a", [10, 70, 130, 190]],
  ["work that turns to something else", (at) => (at < 30 ? "a" : "b"), [10, 40, 100, 160]],
  ["many short steps", (at) => `${Math.floor(at / 3)}`, [60, 120, 180]],
  ["short work between pauses", (at) => (at % 10 < 5 ? "a" : undefined), []],
])("gives a log a line for a change, and otherwise one a minute: %s", (_, topicAt, expected) => {
  const plain = new PlainProgress();
  const seconds = Array.from({ length: 200 }, (_, second) => second);
  const lines = seconds.map(
    (at) => plain.untilDue(1_000 * at, topicAt(at)) <= 0 && plain.text(1_000 * at, `${topicAt(at)}`),
  );
  expect(seconds.filter((at) => lines[at])).toEqual(expected);
  expect(new Set(lines.filter(Boolean)).size).toBe(expected.length);
});
