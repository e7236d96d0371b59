/**
 * Runs before each file of tests. Whatever the tests store, also in threads and in the commands that they start, goes
 * through its reader. The file fails if a schema refuses a value, or does not know one of its fields.
 */
import { existsSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { threadId } from "node:worker_threads";
import { afterAll, expect } from "vitest";

// Test files may share a process and its modules, which read the variable only once.
const log = join(tmpdir(), `schema-mismatches-${process.pid}-${threadId}.log`);
process.env.FAULTLINE_SCHEMA_LOG = log;
rmSync(log, { force: true });

afterAll(() => {
  if (!existsSync(log)) return;
  const mismatches = readFileSync(log, "utf8").trim().split("\n");
  rmSync(log);
  expect.fail(`stored data does not match its schema:\n${[...new Set(mismatches)].slice(0, 20).join("\n")}`);
});
