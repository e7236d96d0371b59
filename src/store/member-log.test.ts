import { appendFileSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished, vi } from "vitest";
import { NodeLog } from "../../cluster/real/nodes/node-log.ts";
import { readMemberLog } from "./member-log.ts";

it("reads the time of a line however it is written, and gives lines without any that of the one before", () => {
  vi.stubEnv("TZ", "UTC");
  onTestFinished(() => void vi.unstubAllEnvs());
  const directory = mkdtempSync(join(tmpdir(), "faultline-log-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const path = join(directory, "n1.log");
  const lines = [
    '{"level":30,"time":1767323045000,"msg":"from pino"}',
    '{"level":"warn","ts":"2026-01-02T03:04:05.000Z","msg":"from etcd 3.5"}',
    '{"level":"info","ts":1767323045.000001,"msg":"from zap as it comes"}',
    "2026-01-02 05:04:05+02:00 plain text",
    "7:M 02 Jan 2026 03:04:05.000 * from Redis",
    "panic: somewhere",
    "\tat line 7",
  ];
  writeFileSync(path, `${lines.join("\n")}\n`);
  expect([...readMemberLog(path)].map(({ wall, text }) => [Math.round(wall), text])).toEqual(
    lines.map((line) => [1767323045000, line]),
  );
});

it("dates a line by when it was read, if it has no time or that of a skewed clock", () => {
  const directory = mkdtempSync(join(tmpdir(), "faultline-log-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  vi.useFakeTimers({ toFake: ["Date"], now: 1767323045000 });
  onTestFinished(() => void vi.useRealTimers());
  const log = new NodeLog(join(directory, "n1.log"));
  for (const text of [
    "plain\n\nha",
    "lf\n2026-01-02T03:04:05.950Z exact\n",
    "2026-01-02T09:00:00Z skewed\n",
  ]) {
    appendFileSync(log.file, text);
    log.newLines();
    vi.advanceTimersByTime(1_000);
  }
  expect([...readMemberLog(log.file)].map(({ wall }) => wall - 1767323045000)).toEqual([
    0, 1_000, 950, 2_000,
  ]);
});
