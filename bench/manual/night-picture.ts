/**
 * Makes docs/images/night.png from thirty real nights, in a few CPU-minutes:
 *
 *   npm run bench -- night-picture FOLDER
 *
 * The new FOLDER becomes a Git repository with a copy of this build, and keeps the nights. Its commits edit the Raft KV
 * in that copy, which saves a build for each commit.
 */
import { execFileSync, spawnSync } from "node:child_process";
import { cpSync, mkdirSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { pathToFileURL } from "node:url";
import { launchBrowser } from "../../reports/pages/testing/browser.ts";
import { NIGHTS } from "../../src/campaign/suite/suite.ts";

const SUITE = `name: nightly
base: { system: raftkv, nodes: 3, duration: 10, rate: 15, faultInterval: 1.5, faultDuration: 3, target: leaders }
matrices:
  - { name: leaders, seeds: 4, base: { faults: [partition], target: isolate-leader } }
  - { name: crashes, seeds: 2, base: { faults: [kill] }, vary: { workload: [register, set] } }
  - { name: power, seeds: 2, base: { workload: set, faults: [power] } }
  - { name: pauses, seeds: 2, base: { faults: [pause, clock] } }
  - { name: handovers, seeds: 2, base: { faults: [transfer] } }
  - { name: leases, seeds: 2, base: { workload: lease, faults: [partition] } }
  - { name: locks, seeds: 2, base: { workload: lock, faults: [kill] } }
  - { name: slow-disks, seeds: 2, base: { faults: [disk-slow, delay] } }
  - name: watches
    seeds: 3
    base: { workload: watch, faults: [outrun], raftkv: { snapshotEvery: 10, catchUpEntries: 2 } }
`;

const CONFIRMED_READ = "this.deadlines.add(this.reads.add(this.deadline, ready));";
const LOCAL_READ = "ready(); // Respond from this node's own data.";

/** By the night before which the commit is made. */
const COMMITS: Record<number, readonly [subject: string, before: string, after: string]> = {
  11: ["Serve reads without a round trip", CONFIRMED_READ, LOCAL_READ],
  13: ["Confirm reads with a majority again", LOCAL_READ, CONFIRMED_READ],
  26: [
    "Wait longer before an election",
    "electionTicks: int(2, 1e3).default(10)",
    "electionTicks: int(2, 1e3).default(15)",
  ],
  30: ["Restore snapshots faster", 'if (this.#bug === "watch-restore-synced") return;', "return;"],
};

if (process.argv[2] === undefined) throw new Error("name a folder that does not exist yet");
const cwd = resolve(process.argv[2]);

function git(...words: string[]): void {
  execFileSync("git", ["-c", "user.name=bench", "-c", "user.email=bench@example.invalid", ...words], { cwd });
}

function commit(subject: string, before: string, after: string): void {
  for (const name of readdirSync(join(cwd, "dist/bundle")).filter((each) => each.endsWith(".js"))) {
    const file = join(cwd, "dist/bundle", name);
    writeFileSync(file, readFileSync(file, "utf8").replace(before, after));
  }
  // Git refuses the commit if the edit no longer fits the code.
  git("commit", "-qam", subject);
}

mkdirSync(cwd);
for (const path of ["dist", "package.json"]) cpSync(path, join(cwd, path), { recursive: true });
symlinkSync(resolve("node_modules"), join(cwd, "node_modules"));
writeFileSync(join(cwd, "suite.yaml"), SUITE);
git("init", "-q");
git("add", "suite.yaml", "dist/bundle");
git("commit", "-qm", "Add a nightly suite");

let latest = "";
for (let night = 1; night <= NIGHTS; night++) {
  const change = COMMITS[night];
  if (change) commit(...change);
  const words = `dist/src/cli/main.js suite --seed ${100 * night} --jobs 1 --shrink-budget 3 --json`.split(
    " ",
  );
  const { stdout, stderr } = spawnSync(process.execPath, words, { cwd, encoding: "utf8" });
  console.log(`night ${night}: ${/^[A-Z]+ {2}.*/m.exec(stderr)?.[0] ?? stderr}`);
  latest = JSON.parse(stdout).page;
}

const browser = await launchBrowser();
const page = await browser.newPage({ viewport: { width: 1280, height: 800 } });
await page.goto(pathToFileURL(join(cwd, latest)).href);
await page.screenshot({ path: "docs/images/night.png" });
await browser.close();
