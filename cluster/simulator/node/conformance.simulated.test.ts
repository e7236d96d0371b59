/** Small programs for each patched module print the same as guests and under plain Node. */
import fs from "node:fs";
import { expect, it } from "vitest";
import { asGuest, plain, testdata } from "./testing/conformance.ts";

const programs = fs.readdirSync(testdata("conformance")).filter((name) => /\.[cm]js$/.test(name));

it("guests print what plain Node prints", async () => {
  const commands = programs.map((name) => [testdata(`conformance/${name}`), "a"]);
  // Loading the simulator costs more than most programs, so they share a process.
  const outputs = (await asGuest(commands.flatMap((words) => [";", ...words]).slice(1))).split("\0");
  for (const [index, command] of commands.entries()) {
    const expected = await plain(command);
    expect(expected.split("\n").length).toBeGreaterThan(5);
    expect.soft(outputs[index], programs[index]).toBe(expected);
  }
});
