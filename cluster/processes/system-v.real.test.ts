import { execFileSync } from "node:child_process";
import { expect, it, onTestFinished } from "vitest";
import { watchSystemV } from "./system-v.ts";

/** Creates an object, and returns the arguments of `ipcrm` for it. */
function create(option: string, ...words: string[]): string {
  const id = /\d+/.exec(execFileSync("ipcmk", words, { encoding: "utf8" }))?.[0] ?? "";
  onTestFinished(() => void execFileSync("ipcrm", [option, id]));
  return `${option} ${id}`;
}

it("names the semaphores and message queues that are new, and no others", () => {
  create("-q", "-Q");
  const left = watchSystemV();
  expect(left()).toEqual([]);
  const made = [create("-s", "-S", "1"), create("-q", "-Q")];
  expect(left()[0]?.remark).toContain(`\`ipcrm ${made.join(" ")}\``);
});
