/**
 * Measures blind hunts of the Raft KV in containers:
 *
 *   npm run bench -- real-hunts bugs [BUG...]   which bugs they find, and which findings of the simulator `repro` confirms
 *   npm run bench -- real-hunts failovers       how many leaders are elected in a minute, besides each cluster's first leader
 *   npm run bench -- real-hunts clean           `--trials 40` without a bug, half of them beside four busy processes
 *
 * `--against CHECKOUT` measures that built checkout too. Each hunt gets `--budget 150` (in seconds), `--place docker`,
 * `--seed 1`, and any `--faults` and `--jobs`. By default, the seed draws fifteen bugs of the server that a simulated hunt
 * finds in 20 CPU-seconds, and that need no fault of a disk. Run it without root, so that no hunt has such faults.
 */
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import fs from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { parseArgs } from "node:util";
import { seededRandom } from "../../core/runtime/random.ts";
import type { HuntResult } from "../../src/campaign/hunt/trial.ts";
import { plantedBugs } from "../../systems/raftkv/bugs/catalogue.ts";

const text = { type: "string" } as const;
const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { against: text, budget: text, place: text, seed: text, faults: text, jobs: text, trials: text },
});
const { against, budget = "150", place = "docker", seed = "1", trials = "40", ...passed } = values;
const [mode = "", ...named] = positionals;

/** A hunt deletes the runs that pass, so the nodes' logs are opened while they exist. */
function openLogs(store: string, logs: Map<number, { run: string; descriptor: number }>): void {
  try {
    for (const file of fs.readdirSync(store, { recursive: true, encoding: "utf8" })) {
      const run = /^(.*)\/members\/[^/]+\.log$/.exec(file)?.[1];
      if (run === undefined || run.includes("latest")) continue;
      const { ino } = fs.statSync(join(store, file));
      if (!logs.has(ino)) logs.set(ino, { run, descriptor: fs.openSync(join(store, file), "r") });
    }
  } catch (error) {
    if (Object(error).code !== "ENOENT") throw error;
  }
}

function programOf(checkout: string): string {
  return resolve(checkout, JSON.parse(fs.readFileSync(join(checkout, "package.json"), "utf8")).bin.faultline);
}

function journalIn(store: string) {
  const [journal] = fs.globSync("**/trials.jsonl", { cwd: store });
  if (journal === undefined) throw new Error(`the hunt in ${store} has left no journal`);
  const lines = fs.readFileSync(join(store, journal), "utf8").trim().split("\n");
  return lines.map((line) => JSON.parse(line));
}

/** Whether real nodes confirm the simulator's finding of a bug. Undefined if the bug is none for the sample. */
function isConfirmed(checkout: string, bug: string): boolean | undefined {
  using folder = fs.mkdtempDisposableSync(join(tmpdir(), "faultline-bench-"));
  const faultline = (words: string): string =>
    spawnSync(process.execPath, [programOf(checkout), ...words.split(" ")], {
      cwd: folder.path,
      encoding: "utf8",
    }).stdout;
  faultline(`hunt ${bug} --blind --budget 30s --jobs 1 --shard 1/1 --seed ${seed}`);
  const [file] = fs.globSync(join(folder.path, "store/findings/F-*.json"));
  if (file === undefined || journalIn(folder.path).some(({ cpuSeconds }) => cpuSeconds > 20))
    return undefined;
  const { id, patterns } = JSON.parse(fs.readFileSync(file, "utf8"));
  if (/power|disk|sync/.test(patterns[0].faults.join())) return undefined;
  return JSON.parse(faultline(`repro ${id} --place ${place} --json`)).presence === "there";
}

async function hunt(checkout: string, words: readonly string[], ownSeed = seed) {
  const store = fs.mkdtempSync(join(tmpdir(), "faultline-bench-"));
  // Only a hunt with shards keeps a journal.
  const flags = Object.entries({ ...passed, place, seed: ownSeed, store, shard: "1/1", "shrink-budget": 0 });
  const command = [
    programOf(checkout),
    "hunt",
    ...words,
    ...flags.map(([name, value]) => `--${name}=${value}`),
  ];
  const logs: Parameters<typeof openLogs>[1] = new Map();
  const timer = setInterval(() => openLogs(store, logs), 500);
  await once(
    spawn(process.execPath, command, { cwd: store, stdio: ["ignore", "ignore", "inherit"] }),
    "exit",
  );
  clearInterval(timer);
  const results: (HuntResult & { seconds: number })[] = journalIn(store).flatMap(({ result, seconds }) =>
    result ? { ...result, seconds } : [],
  );
  const elections = [...logs.values()].flatMap(({ run, descriptor }) => {
    const log = fs.readFileSync(descriptor, "utf8");
    fs.closeSync(descriptor);
    return [...log.matchAll(/"msg":"become-leader"/g)].map(() => run);
  });
  if (mode !== "bugs" && results.some(({ validity }) => validity === "invalid"))
    console.log(`  kept ${store}`);
  else fs.rmSync(store, { recursive: true });
  return { results, failovers: elections.length - new Set(elections).size };
}

async function bugs(checkout: string): Promise<void> {
  // Real nodes have neither the simulator's client nor datagrams.
  const drawn = seededRandom(Number(seed))
    .shuffle(plantedBugs)
    .filter(({ area, plan }) => area !== "client" && plan?.raftkv?.peerTransport !== "datagram");
  const counts = { all: 0, found: 0, confirmed: 0 };
  for (const name of named.length > 0 ? named : drawn.map((bug) => bug.name)) {
    const confirmed = isConfirmed(checkout, name);
    if (confirmed === undefined && named.length === 0) continue;
    const { results } = await hunt(checkout, [name, "--blind", `--budget=${budget}s`]);
    const first = results.find(({ validity }) => validity === "invalid");
    if (first) counts.found++;
    if (confirmed) counts.confirmed++;
    const outcome = first
      ? `found after ${first.seconds.toFixed(0)} s, ${first.summary.slice(0, 80)}`
      : `missed in ${results.length} trials`;
    console.log(`  ${name}: ${confirmed ? "confirmed" : "not confirmed"}, ${outcome}`);
    if (++counts.all === (named.length || 15)) break;
  }
  console.log(
    `  of ${counts.all} bugs, hunts found ${counts.found}, and repro confirmed ${counts.confirmed}`,
  );
}

function printVerdicts(label: string, results: readonly HuntResult[]): void {
  const others = results.filter(({ validity }) => validity !== "valid");
  console.log(`  ${label}: ${results.length - others.length} of ${results.length} trials are valid`);
  for (const { validity, summary } of others) console.log(`    ${validity}: ${summary}`);
}

async function failovers(checkout: string): Promise<void> {
  const { results, failovers } = await hunt(checkout, ["--keep-going", `--budget=${budget}s`]);
  printVerdicts(`${((60 * failovers) / Number(budget)).toFixed(1)} failovers a minute`, results);
}

async function clean(checkout: string): Promise<void> {
  for (const length of [0, 4]) {
    // A busy process ends by itself if the bench is killed.
    const busy = Array.from({ length }, () =>
      spawn("sh", ["-c", `while kill -0 ${process.pid}; do :; done`], { stdio: "ignore" }),
    );
    try {
      const words = ["--keep-going", `--trials=${Math.ceil(Number(trials) / 2)}`];
      printVerdicts(
        `beside ${length} busy processes`,
        (await hunt(checkout, words, `${Number(seed) + length}`)).results,
      );
    } finally {
      for (const child of busy) child.kill();
    }
  }
}

const measure = { bugs, failovers, clean }[mode];
if (measure === undefined) throw new Error("name what to measure: bugs, failovers or clean");
for (const checkout of [
  fileURLToPath(new URL("../../../", import.meta.url)),
  ...(against ? [against] : []),
]) {
  console.log(checkout);
  await measure(checkout);
}
