/** The first screens of the starters' planted bugs name the fault that matters, and no other. */
import { readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { expect, it } from "vitest";
import { background } from "../../testing/background-command.ts";
import { folderWith } from "../../testing/history-commands.ts";

async function stepsOf(starter: string, ...more: string[]): Promise<string> {
  const system = fileURLToPath(new URL(`../../../../examples/${starter}/system.ts`, import.meta.url));
  const flags = [..."--set bug=true --seed 1 --shrink-budget 0 --json".split(" "), ...more];
  const folder = folderWith();
  const { status, stdout, output } = await background(["run", "--system", system, ...flags], folder).ended;
  expect(status, output).toBe(1);
  const page = readFileSync(new URL(JSON.parse(stdout).report, `file://${folder}/`), "utf8");
  return /<ol class="steps">.*?<\/ol>/s.exec(page)?.[0].replace(/<[^>]*>/g, " ") ?? "";
}

it("blames a kill and no pause for a write that was acknowledged before it was stored", async () => {
  const steps = await stepsOf("starter-process");
  expect(steps).toMatch(/add \d+ .*kill.* read /);
  expect(steps).not.toContain("pause");
});

it("says what a power loss took from a file that was not synced", async () => {
  // In this run, a single fault lies between the write and the read.
  const steps = await stepsOf("starter-guest", "--duration", "5s");
  expect(steps).toMatch(
    /write r0=\d+ .*Fault at [\d.]+ s: power loss on all nodes; copy.* lost .*page.* read r0 /,
  );
});
