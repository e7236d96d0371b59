/** The style of a store must not change a verdict, and a mistake must change it in every style. */
import { cpSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, describe, expect, it } from "vitest";
import { parse } from "yaml";
import { failuresOf } from "../../core/result/failure.ts";
import { exitCode } from "../../core/result.ts";
import { loadProject } from "../../src/project/load.ts";
import { runInMemory } from "../../src/run/stored-run.ts";
import { testdata } from "./testing/cases.ts";
import { MISTAKES, plant, STYLES } from "./testing/styled.ts";

const home = mkdtempSync(join(tmpdir(), "faultline-styles-"));
afterAll(() => rmSync(home, { recursive: true }));

const projects = new Map();
async function play(mistake, script, { system, ...options }, seed = 1) {
  const folder = join(home, mistake);
  if (!projects.has(mistake)) {
    cpSync(testdata("styled"), folder, { recursive: true });
    plant(folder, MISTAKES[mistake]);
    projects.set(mistake, await loadProject({ configFile: join(folder, "faultline.config.mjs") }));
  }
  const plan = Array.isArray(script)
    ? { script }
    : parse(readFileSync(join(folder, `${script}.yaml`), "utf8"));
  return runInMemory({ ...plan, system, [system]: options, seed }, projects.get(mistake));
}

const failures = (result) =>
  failuresOf(result)
    .map(({ checker, anomaly }) => `${checker}: ${anomaly}`)
    .join();
const STALE = "linearizable: stale read";
const VERDICTS = [
  ["none", "failover", /^$/],
  ["none", "restart", /^$/],
  ["no-failover", "failover", "conditions: no failover"],
  ["no-failover", "rejoin", /no (failover|recovery)/],
  ["acks-replaced", "failover", STALE],
  ["leader-reads", "failover", STALE],
  ["early-reads", "failover", STALE],
  ["forgets-log", "restart", STALE],
  // The majority that the recovery draws may show it before the last stage does.
  ["never-rejoins", "rejoin", /no (failover|recovery)/],
];

it("the styles have every pair of choices", () => {
  const countOf = (...names) => new Set(STYLES.map((style) => names.map((name) => style[name]).join())).size;
  const names = Object.keys(STYLES[0]);
  for (const [i, a] of names.entries())
    for (const b of names.slice(0, i)) expect(countOf(a, b), `${a} and ${b}`).toBe(countOf(a) * countOf(b));
});

describe.each(STYLES.map((style, i) => [Object.values(style).join(" "), style, i + 1]))(
  "%s",
  (_, style, seed) => {
    it.each(VERDICTS)("%s in the script %s", async (mistake, script, anomaly) => {
      let { result, history } = await play(mistake, script, style, seed);
      // With one-way messages, a read beats the new leader's first commit in about half of the runs. So this race gets
      // the ten seeds that `repro` would give it.
      for (let more = 1; mistake === "early-reads" && exitCode(result) === 0 && more < 10; more++)
        ({ result, history } = await play(mistake, script, style, seed + more));
      expect(exitCode(result), result.summary).toBe(mistake === "none" ? 0 : 1);
      expect(failures(result)).toMatch(anomaly);
      if (mistake !== "none") return;
      const healed = history.nemesis.find(({ f }) => f === "heal-all").index;
      const finals = history.forKey("x").client.filter(({ invokeIndex }) => invokeIndex > healed);
      expect(finals.map(({ type }) => type)).toContain("ok");
      expect(result.verdicts.find(({ checker }) => checker === "minority").checked).toBeGreaterThan(0);
    });
  },
);

it.each([
  ["votes-late", 1, 1, /n\d had only just returned.* add a wait/],
  ["votes-late", 60, 0, /./],
  ["never-rejoins", 0, 1, /no node served/],
])("a store that %s, with a fault %i s after a return, exits with %i", async (mistake, wait, code, words) => {
  const script = [
    { f: "write" },
    { fault: "kill", target: "follower" },
    { heal: "kill" },
    { wait },
    { fault: "partition", target: "leader" },
    { until: "writable" },
  ];
  const { result } = await play(mistake, script, STYLES[0]);
  const verdict = JSON.stringify(result.verdicts.filter(({ checker }) => checker === "conditions"));
  expect([exitCode(result), verdict]).toEqual([code, expect.stringMatching(words)]);
  expect(failures(result).includes("conditions: no failover")).toBe(code === 1);
});

it("dead connections hide no lost write from the final reads", async () => {
  const { result, history } = await play("forgets-log-and-resets", "restart", STYLES[0]);
  expect(failures(result)).toMatch(STALE);
  expect(
    history.forKey("x").client.filter(({ error }) => /ECONNRESET|hang up/.test(error)).length,
  ).toBeGreaterThan(6);
});

it("a client that follows redirects without a word hides no failure to fail over", async () => {
  const style = { system: "fetching", followers: "redirect", electionMs: 3000 };
  expect(failures((await play("fixed-leader", "rejoin", style)).result)).toMatch("minority: no failover");
  expect(exitCode((await play("none", "rejoin", style)).result)).toBe(0);
});
