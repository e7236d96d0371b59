/**
 * What exploring costs, with servers, serial runs and the replays of findings:
 *
 *   npm run bench -- explore [FOLDER[:SYSTEM]...] [--minutes N] [--against CHECKOUT [--cases N]]
 *
 * It explores each project to the end, or for N CPU-minutes, and gives the memory of all processes on the way. The built
 * CHECKOUT explores at the same time, and both are compared after N cases. Without a folder, it takes the starter service
 * and a service in Django. `applications --directory` installs others.
 */
import { spawn } from "node:child_process";
import { once } from "node:events";
import fs from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { text } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { parseArgs } from "node:util";
import { SERIAL } from "../checkers/serial/serial-runs.ts";
import { readProc, treeOf } from "../cluster/proc.ts";
import type { ExploreOutcome } from "../src/campaign/explore/campaign.ts";
import type { CaseEntry } from "../src/campaign/explore/explorer.ts";
import { journalIn } from "./journal.ts";

const PROJECTS = ["examples/starter-service:./system.ts", "src/verdicts/testdata/explore:./blog.mjs"];
const EXPLORE = "explore --jobs 1 --budget 10h --keep-going --json";
/** The numbers of cases after which the memory is shown: the highest of the last `WINDOW`. */
const [MARKS, WINDOW] = [[50, 500], 25];

const own = fileURLToPath(new URL("../..", import.meta.url));
const { values, positionals } = parseArgs({
  options: {
    minutes: { type: "string", default: "15" },
    cases: { type: "string", default: "Infinity" },
    against: { type: "string" },
  },
  allowPositionals: true,
});

/** The CPU-seconds at the end of each case so far. A run that only learns is not compared with serial runs. */
function casesIn(store: string): number[] {
  return journalIn<CaseEntry>(store).flatMap((entry) => {
    if (!("outcome" in entry) || entry.outcome.validity === "broken") return [];
    const { validity, verdicts = [] } = entry.outcome;
    return validity === "invalid" || verdicts.some(({ checker }) => checker === SERIAL)
      ? entry.cpuSeconds
      : [];
  });
}

/** Shared pages count once. */
function megabytesOf(pid: number): number {
  const sizes = treeOf(pid).map((each) => /^Pss: +(\d+)/m.exec(readProc(each, "smaps_rollup"))?.[1]);
  return Math.round(sizes.reduce((sum, size = "0") => sum + Number(size), 0) / 1_024);
}

/** Resolves to the result of `casesIn`. */
async function explore(
  project: string,
  checkout: string,
  isEnough: (cases: number[]) => boolean,
): Promise<number[]> {
  const [cwd = "", system] = project.split(":");
  const label = `${project.split("/").at(-1)}, ${checkout === own ? "this build" : checkout}`;
  const store = fs.mkdtempSync(join(tmpdir(), "faultline-bench-"));
  const words = [...EXPLORE.split(" "), "--store", store, ...(system ? ["--system", system] : [])];
  const main = join(checkout, "dist/src/cli/main.js");
  const child = spawn(process.execPath, [main, ...words], { cwd, stdio: ["ignore", "pipe", "pipe"] });
  const [output, errors, ended] = [text(child.stdout), text(child.stderr), once(child, "exit")];
  const peaks = new Map<number, number>();
  let cases: number[] = [];
  while (!isEnough(cases) && !(await Promise.race([ended, sleep(500)]))) {
    // The journal is removed at the end.
    const seen = casesIn(store);
    if (seen.length > cases.length) cases = seen;
    const mark = MARKS.find((each) => cases.length <= each && cases.length > each - WINDOW);
    if (mark) peaks.set(mark, Math.max(peaks.get(mark) ?? 0, megabytesOf(child.pid as number)));
  }
  child.kill("SIGINT");
  if ((await output) === "") throw new Error(await errors);
  const { coverage, cpuSeconds, validity, reason, findings, scope }: ExploreOutcome = JSON.parse(
    await output,
  );
  const left = scope.notTried.find(({ what }) => what.startsWith("at least"))?.what ?? "none";
  const memory = [...peaks].map(([mark, megabytes]) => `; ${megabytes} MB up to case ${mark}`).join("");
  console.log(
    `${label}: ${coverage.cases} cases in ${cpuSeconds.toFixed(0)} CPU-seconds, ${left} left${memory}`,
  );
  console.log(`  ${validity}${reason ? `: ${reason}` : ""}`);
  for (const { summary } of findings) console.log(`  ${summary}`);
  if (findings.length > 0) console.log(`  their runs are in ${store}`);
  else fs.rmSync(store, { recursive: true });
  return cases;
}

const against = values.against && resolve(values.against);
for (const project of positionals.length > 0 ? positionals : PROJECTS.map((each) => join(own, each))) {
  const [cases, others] = await Promise.all([
    explore(project, own, (done) => (done.at(-1) ?? 0) >= 60 * Number(values.minutes)),
    against && explore(project, against, ({ length }) => length >= Number(values.cases)),
  ]);
  if (!others) continue;
  const count = Math.min(cases.length, others.length);
  const [spent = 0, other = 0] = [cases[count - 1], others[count - 1]];
  console.log(
    `the first ${count} cases take ${spent.toFixed(0)} CPU-seconds against ${other.toFixed(0)}: ${(other / spent).toFixed(2)} times as many per CPU-second`,
  );
}
