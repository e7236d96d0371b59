/**
 * Measures the figures of the manual, and writes them to docs/evidence/figures.json:
 *
 *   npm run bench -- figures [NAME...]
 *
 * The names are those of figure-list.ts. Measure speeds while nothing else runs. `npm run docs` then copies the figures
 * into the README and docs/evidence/performance.md.
 */
import { execFileSync, spawn } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { availableParallelism, cpus } from "node:os";
import { version } from "../../core/version.ts";
import { FIGURES } from "../shared/figure-list.ts";

const FILE = "docs/evidence/figures.json";

/** The exit code is ignored, since a bench that misses a bug fails, and that is a figure too. */
async function outputOf(command: string): Promise<string> {
  const words = command
    .replace("npm run bench --", "dist/bench/main.js")
    .replace("npx faultline", "dist/src/cli/main.js")
    .split(" ");
  const env = { ...process.env, NO_COLOR: "1" };
  const child = spawn(process.execPath, words, { env, stdio: ["ignore", "pipe", "inherit"] });
  let output = "";
  for await (const text of child.stdout.setEncoding("utf8")) {
    process.stdout.write(text);
    output += text;
  }
  return output;
}

const names = process.argv.slice(2);
if (names.some((name) => !Object.hasOwn(FIGURES, name))) {
  console.error(`NAME is one of ${Object.keys(FIGURES).join(", ")}`);
  process.exit(254);
}
const commit = execFileSync("git", ["rev-parse", "--short", "HEAD"], { encoding: "utf8" }).trim();
const machine = `${availableParallelism()} cores of ${cpus()[0]?.model}, with Node ${process.versions.node}`;
for (const [name, { command, answer }] of Object.entries(FIGURES)) {
  if (names.length > 0 && !names.includes(name)) continue;
  const figure = { answer: answer(await outputOf(command)), command, version, commit, machine };
  const stored = { ...JSON.parse(readFileSync(FILE, "utf8")), [name]: figure };
  const ordered = Object.fromEntries(Object.keys(FIGURES).map((each) => [each, stored[each]]));
  writeFileSync(FILE, `${JSON.stringify(ordered, undefined, 2)}\n`);
  console.log(`${name}: ${figure.answer}`);
}
