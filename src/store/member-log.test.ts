import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished, vi } from "vitest";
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
