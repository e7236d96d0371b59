import fs from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { NodeLog } from "./node-log.ts";

it("gives each fatal line without an excuse the time at which it was read", () => {
  const directory = fs.mkdtempSync(join(tmpdir(), "node-log-"));
  onTestFinished(() => fs.rmSync(directory, { recursive: true }));
  const log = new NodeLog(join(directory, "n1.log"), { fatal: /^panic/ });
  const write = (text: string, time: number): void => {
    fs.appendFileSync(log.file, text);
    log.newLines(time);
  };
  log.begin(false);
  write("panic: at boot\n", 99);
  log.resetTimes();
  log.begin(true);
  write("panic: later\n", 1);
  log.begin(false);
  write("größer\n\n", 2);
  write("panic: later\n", 3);
  write("panic: cut o", 4);
  expect(log.check()).toEqual({
    lines: 4,
    excusedFatal: 1,
    fatal: ["panic: at boot", "panic: later", "panic: cut o"],
    times: [0, 3, undefined],
  });
});
