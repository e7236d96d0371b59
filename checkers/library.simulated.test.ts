/** The packed library in a project that has nothing else: no dependencies, and no types of Node's. */
import { execFileSync } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { afterAll, beforeAll, expect, it } from "vitest";
import { tarball } from "../tests/testing/installation.ts";

const root = fileURLToPath(new URL("..", import.meta.url));

const PROGRAM = `
import { asCalled, checkLinearizable, parseHistory, register, type RegisterCall, type Verdict } from "faultline/checkers";
const history = parseHistory("0 invoke write 1\\n0 ok write\\n1 invoke read\\n1 ok read 2");
const verdict: Verdict = checkLinearizable(history, register(), asCalled<RegisterCall>);
// @ts-expect-error: a verdict has no such field
verdict.colour;
console.log(verdict.validity, verdict.anomalies[0]?.name);
`;

let project: string;
beforeAll(() => {
  project = mkdtempSync(join(tmpdir(), "faultline-packed-"));
  const target = join(project, "node_modules/faultline");
  mkdirSync(target, { recursive: true });
  execFileSync("tar", ["-xzf", tarball(project), "-C", target, "--strip-components=1"]);
  writeFileSync(join(project, "package.json"), '{ "type": "module" }');
});
afterAll(() => {
  rmSync(project, { recursive: true });
});

it("is typed, and checks", () => {
  writeFileSync(join(project, "check.ts"), PROGRAM);
  const options = "--strict --target es2023 --lib es2023,dom --module nodenext --types".split(" ");
  execFileSync(join(root, "node_modules/.bin/tsc"), [...options, "", "check.ts"], { cwd: project });
  const told = execFileSync(process.execPath, ["check.js"], { cwd: project, encoding: "utf8" });
  expect(told).toBe("invalid value never written\n");
});
