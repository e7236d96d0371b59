/**
 * What exploring costs, with servers, serial runs and the replays of findings:
 *
 *   npm run bench -- explore [FOLDER[:SYSTEM]...] [--minutes 15] [--against CHECKOUT]
 *
 * It explores each project to the end or for so many CPU-minutes, and gives the memory of all processes on the way. The
 * built CHECKOUT does the same at the same time. A first run also fills caches, such as that of a migrated database.
 * Without a folder, it takes the starter service and a service in Django. `applications --directory` installs others.
 */
import { spawn } from "node:child_process";
import fs from "node:fs";
import { tmpdir } from "node:os";
import { basename, join, resolve } from "node:path";
import { createInterface } from "node:readline";
import { text } from "node:stream/consumers";
import { fileURLToPath } from "node:url";
import { parseArgs } from "node:util";
import { cpuSeconds, readProc, treeOf } from "../../cluster/proc.ts";
import type { ExploreOutcome } from "../../src/campaign/explore/campaign.ts";

const PROJECTS = ["examples/starter-service:./system.ts", "tests/verdicts/testdata/explore:./blog.mjs"];
/** The memory is given at the first line of progress with so many trials. */
const MARKS = [50, 500];

const own = fileURLToPath(new URL("../../..", import.meta.url));
const { values, positionals } = parseArgs({
  options: {
    minutes: { type: "string", default: "15" },
    against: { type: "string" },
  },
  allowPositionals: true,
});

/** Shared pages count once. */
function megabytesOf(pid: number): number {
  const sizes = treeOf(pid).map((each) => /^Pss: +(\d+)/m.exec(readProc(each, "smaps_rollup"))?.[1]);
  return Math.round(sizes.reduce((sum, size = "0") => sum + Number(size), 0) / 1_024);
}

/** A copy of the folder that imports the checkout's build, and finds its libraries. */
function copyInto(checkout: string, folder: string): string {
  const copy = join(checkout, "dist/projects", basename(folder));
  const link = join(copy, "node_modules/faultline");
  fs.rmSync(copy, { recursive: true, force: true });
  fs.cpSync(folder, copy, { recursive: true, verbatimSymlinks: true });
  if (fs.existsSync(link)) {
    fs.unlinkSync(link);
    fs.symlinkSync(checkout, link);
  }
  return copy;
}

async function explore(
  cwd: string,
  checkout: string,
  flags: readonly string[],
): Promise<[ExploreOutcome, string[]]> {
  const words = [
    join(checkout, "dist/src/cli/main.js"),
    "explore",
    "--jobs=1",
    "--keep-going",
    "--json",
    "--budget=1000m",
    ...flags,
  ];
  const child = spawn(process.execPath, words, { cwd, stdio: ["ignore", "pipe", "pipe"] });
  const [output, memory, errors] = [text(child.stdout), [] as string[], [] as string[]];
  const limit = setInterval(() => {
    if (cpuSeconds(treeOf(child.pid as number)) < 60 * Number(values.minutes)) return;
    clearInterval(limit);
    child.kill("SIGINT");
  }, 2_000).unref();
  for await (const line of createInterface(child.stderr)) {
    const [, trials] = /^progress: (\d+) (?:cases?|of \d+ runs)/.exec(line) ?? [];
    if (trials === undefined) errors.push(line);
    else if (Number(trials) >= (MARKS[memory.length] ?? Infinity))
      memory.push(`${megabytesOf(child.pid as number)} MB after ${trials}`);
  }
  clearInterval(limit);
  if ((await output) === "") throw new Error(errors.join("\n"));
  return [JSON.parse(await output), memory];
}

/** Resolves to the cases per CPU-second. */
async function measure(project: string, checkout: string): Promise<number> {
  const [folder = "", system] = project.split(":");
  const cwd = checkout === own ? folder : copyInto(checkout, resolve(folder));
  const store = fs.mkdtempSync(join(tmpdir(), "faultline-bench-"));
  const flags = [`--store=${store}`, ...(system ? [`--system=${system}`] : [])];
  const [outcome, memory] = await explore(cwd, checkout, flags);
  const { coverage, cpuSeconds: used, validity, reason, findings } = outcome;
  const label = `${basename(resolve(folder))}, ${checkout === own ? "this build" : checkout}`;
  const lines = [
    `${label}: ${coverage.cases} cases in ${used.toFixed(0)} CPU-seconds, ${coverage.remaining} left`,
    ...memory,
    `${validity}${reason ? `: ${reason}` : ""}`,
    ...findings.map(({ summary, stored }) => `${summary} (${stored?.directory})`),
  ];
  console.log(lines.join("\n  "));
  if (findings.length === 0) fs.rmSync(store, { recursive: true });
  return coverage.cases / used;
}

const checkouts = [own, ...(values.against ? [resolve(values.against)] : [])];
for (const project of positionals.length > 0 ? positionals : PROJECTS.map((each) => join(own, each))) {
  const [rate = 0, other] = await Promise.all(checkouts.map((checkout) => measure(project, checkout)));
  if (other) console.log(`${(rate / other).toFixed(2)} times as many cases per CPU-second`);
}
