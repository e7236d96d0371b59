/**
 * The CPU time of each simulated step of docs/start/own-store.md, with its build, against that of the demo:
 *
 *   npm run bench -- tutorial [CHECKOUT]
 *
 * With a built CHECKOUT, both builds then explore 100 cases of the fixed store at once, so that they meet the same noise.
 * It needs Bash, whose `time` counts child processes too.
 */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { cpSync, readFileSync, symlinkSync } from "node:fs";
import { join, resolve } from "node:path";
import { text } from "node:stream/consumers";
import { plant } from "../../tests/verdicts/testing/styled.ts";
import { scratchFolder } from "../shared/copied-project.ts";

const MOST_DEMOS = 2;
const MAIN = "dist/src/cli/main.js";
const EXPLORE = "explore --trials 100 --budget 1h --seed 1 --jobs 1 --json".split(" ");

async function cpuSecondsOf(words: readonly string[], cwd: string, checkout = "."): Promise<number> {
  const timed = [
    "-c",
    'TIMEFORMAT="%U %S"; time "$@"',
    "bash",
    process.execPath,
    resolve(checkout, MAIN),
    ...words,
  ];
  const child = spawn("bash", timed, { cwd });
  const [[status], stdout, stderr] = await Promise.all([
    once(child, "close"),
    text(child.stdout),
    text(child.stderr),
  ]);
  // An exploration that ends at a finding has not run its cases.
  if (status !== 0 && status !== (words === EXPLORE ? 2 : 1)) throw new Error(stderr);
  if (words === EXPLORE) console.log(`${checkout}: ${JSON.parse(stdout).coverage.cases} checked cases`);
  const [user, system] = stderr.trim().split(/\s/).slice(-2);
  return Number(user) + Number(system);
}

const demo = await cpuSecondsOf(["demo"], scratchFolder());
console.log(`demo: ${demo.toFixed(1)} CPU-seconds`);
const home = scratchFolder();
cpSync("examples/own-store", home, { recursive: true });
symlinkSync(resolve("node_modules"), join(home, "node_modules"));
// The reader has installed Faultline.
plant(home, [["package.json", '"devDependencies": {', '"devDependencies": { "faultline": "*",']]);
const page = readFileSync("docs/start/own-store.md", "utf8");
for (const [, kind, body = ""] of page.matchAll(/^```(sh|diff) store\n(.*?)\n```/gms)) {
  const file = body.includes("quorum") ? "faultline.config.mjs" : "src/server.ts";
  for (const [, from = "", to = ""] of body.matchAll(/^-(.*)\n\+(.*)$/gm)) plant(home, [[file, from, to]]);
  if (kind === "diff") continue;
  const seconds = await cpuSecondsOf(body.split(" ").slice(2), home);
  console.log(`${body}: ${seconds.toFixed(1)} CPU-seconds, ${(seconds / demo).toFixed(2)} demos`);
  if (seconds > MOST_DEMOS * demo) process.exitCode = 1;
}

const [against] = process.argv.slice(2);
if (against !== undefined) {
  const twin = scratchFolder();
  cpSync(home, twin, { recursive: true });
  const [own, other] = await Promise.all([cpuSecondsOf(EXPLORE, home), cpuSecondsOf(EXPLORE, twin, against)]);
  console.log(
    `100 cases: ${own.toFixed(0)} against ${other.toFixed(0)} CPU-seconds, ${(own / other).toFixed(2)}`,
  );
}
