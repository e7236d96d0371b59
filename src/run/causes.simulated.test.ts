import { readFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { expect, it } from "vitest";
import { journal } from "./testing/journal.ts";

it("says which fault a failure needs, when it became inevitable, and which line is suspect", async () => {
  const { home, command } = journal();
  // This mistake needs two elements. The runs with one element pass despite their kill, and that makes a line suspect.
  const mistake = ["--set", "journal.mistake=longer-recovery"];
  const { stdout } = await command("run", ...mistake, "--seed", "1", "--shrink-budget", "60", "--json");
  const { shrunk, directory } = JSON.parse(stdout);
  const { faults, removed, futures, suspects } = shrunk.cause;
  expect(faults).toMatchObject([{ fault: "kill", isNeeded: true, without: { failed: 0 } }]);
  expect(removed).toEqual(["pause"]);
  const { at, value } = shrunk.plan.script.find(({ f }) => f === "start-kill");
  // A kill that waits for a message strikes after `aimMs` if none comes.
  const kill = at + (value.aimMs ?? 0) / 1000;
  for (const moment of futures.moments) expect(moment.failed).toBe(moment.at > kill ? moment.futures : 0);
  expect(suspects.blocks.flatMap(({ source }) => source).join()).toContain("elements.shift()");
  expect(suspects.blocks.length).toBeLessThan(3);

  const page = (run: string): string => readFileSync(join(resolve(home, run), "report.html"), "utf8");
  expect(page(shrunk.directory)).toMatch(/Needs kill.*server\.mjs:8.*percent of futures that fail/s);
  expect(page(directory)).toMatch(/Cause of the shrunk run.*Needs kill.*server\.mjs:8/s);
  expect([shrunk.directory, directory].map((run) => /by experiment/i.test(page(run)))).toEqual([true, false]);
  expect(page(directory)).not.toContain("percent of futures that fail");
  const link = (run: string): string => `data-run="${run.split("/").slice(-2).join("/")}"`;
  expect(page(directory)).toContain(link(shrunk.directory));
  expect(page(shrunk.directory)).toContain(link(directory));
});
