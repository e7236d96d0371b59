/** Go programs that several test files share. Go caches their compiled packages, but would link them each time. */
import { execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import { cpSync, existsSync, mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import { buildGo } from "../../../src/project/testing/languages.ts";

/** The path of the program of one source file. It is kept in Go's cache. */
export function goProgram(source: string): string {
  const [cache = "", version] = execFileSync("go", ["env", "GOCACHE", "GOVERSION"], {
    encoding: "utf8",
  }).split("\n");
  const inputs = [version, process.env.GO_LIBRARIES, buildGo, readFileSync(source)].join("\0");
  const folder = join(cache, "faultline-tests");
  const program = join(folder, createHash("sha256").update(inputs).digest("hex"));
  if (existsSync(program)) return program;
  mkdirSync(folder, { recursive: true });
  // Another test file may be building it too.
  const scratch = mkdtempSync(`${program}-`);
  try {
    cpSync(source, join(scratch, "main.go"));
    buildGo(scratch, "program");
    renameSync(join(scratch, "program"), program);
  } finally {
    rmSync(scratch, { recursive: true });
  }
  return program;
}
