import { expect, it } from "vitest";
import { builtins } from "../../registry.ts";
import { renderPage } from "../output/page.ts";
import type { Control, Row } from "./matrix.ts";
import { score } from "./matrix.ts";
import { summaryOfZoo } from "./output.ts";

const bugs = ["found-bug", "missed-bug"].map((name) => ({
  name,
  area: "commit",
  summary: `what ${name} does to <entries>`,
  reference: "paper",
}));
const row = (bug: string, found: number): Row => ({
  bug,
  workload: "register",
  starts: 3,
  found,
  seen: found,
  asked: 3,
  cpuSeconds: { median: 1.25, low: 1, high: 2 },
  seeds: { median: 4, low: 1, high: 9 },
  seed: found > 0 ? 17 : undefined,
  expected: "linearizable",
  checkers: found > 0 ? ["linearizable"] : [],
  shrunk: found > 0 ? { nodes: 3, faults: 2, operations: 5, cpuSeconds: 1 } : undefined,
});
const control = (alarm: Control["alarm"]): Control => ({
  name: "no bug",
  workload: "register",
  seeds: 70,
  valid: 70,
  cpuSeconds: 20,
  alarm,
});

const render = (rows: readonly Row[], controls: readonly Control[]) => {
  const settings = { system: "raftkv", limit: 60, require: 0 };
  const zoo = { ...settings, bugs, rows, controls, falseAlarms: [], score: score(rows) };
  return renderPage(summaryOfZoo(zoo, builtins), String);
};

it("says of each bug what was found, and escapes what it quotes", () => {
  const page = render([row("found-bug", 3), row("missed-bug", 0)], [control(undefined)]);
  expect(page).toContain("1 of 2 bugs found");
  expect(page).toContain("what missed-bug does to &lt;entries&gt;");
  expect(page).toMatch(/toned valid">3\/3</);
  expect(page).toMatch(/toned invalid">0\/3</);
  expect(page).toContain(">3/2/5<");
  expect(page).toContain('<header class="unknown">');
});

it("loads nothing", () => {
  const page = render([row("found-bug", 3)], []);
  expect(page).toContain("default-src 'none'");
  expect(page).not.toMatch(/src=|href="(?!data:)/);
});

it("puts a false alarm above all scores", () => {
  const rows = [row("found-bug", 3)];
  expect(render(rows, [control(undefined)])).toContain('<header class="valid">');
  const alarmed = render(rows, [control({ seed: 12, checkers: ["watch"] })]);
  expect(alarmed).toContain('<header class="invalid">');
  expect(alarmed).toMatch(/>12<.*false alarm by watch/);
});
