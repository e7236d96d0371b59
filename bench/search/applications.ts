/**
 * Published applications: `npm run bench -- applications [NAME...] [--directory DIR]`. It installs them in DIR.
 * For those from npm, it measures the checked rounds per CPU-minute and the peak memory of a hunt. The programs on etcd
 * come from conda-forge, by micromamba. They run under etcd's faults, and each failing plan is repeated on processes.
 */
import { execFileSync, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import fs from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { parseArgs } from "node:util";
import type { HuntResult } from "../../src/campaign/hunt/trial.ts";
import { peakMemory } from "../shared/peak-memory.ts";

/** A package that is unpacked as the project, or the dependencies of one. */
const APPLICATIONS = new Map<string, string | object>([
  ["todo", "@loopback/example-todo@6.0.0"],
  ["quirrel", "quirrel@1.14.1"],
  ["parse", "parse-server@9.12.0"],
  ["unleash", "unleash-server@6.10.1"],
  ["vendure", { "@vendure/core": "3.8.2", pg: "8.23.1" }],
]);
/** The versions of the programs on etcd. */
const PROGRAMS = new Map([
  ["coredns", "1.8.4"],
  ["traefik", "3.7.1"],
]);
const LOAD = "--duration 40s --fault-interval 4s --rate 3 --seed 1";
const ROUNDS = { early: 20, all: 200 };
/** The second shard of a service has no cases, and keeps a journal. */
const HUNT = "hunt --seed 1 --jobs 1 --budget 10h --keep-going --no-corpus --shrink-budget 0 --shard 2/2";

const own = fileURLToPath(new URL("../../..", import.meta.url));
const main = join(own, "dist/src/cli/main.js");

function install(source: string | object, cwd: string): void {
  const run = (program: string, ...words: string[]): string =>
    execFileSync(program, words, { cwd, encoding: "utf8" }).trim();
  const manifest = join(cwd, "package.json");
  fs.mkdirSync(cwd, { recursive: true });
  if (typeof source === "string")
    run("tar", "xzf", run("npm", "pack", "--silent", source), "--strip-components=1");
  else fs.writeFileSync(manifest, JSON.stringify({ dependencies: source }));
  // npm resolves development dependencies even if it omits them.
  const published = fs.readFileSync(manifest, "utf8");
  fs.writeFileSync(manifest, JSON.stringify({ dependencies: JSON.parse(published).dependencies }));
  run("npm", "install", "--ignore-scripts", "--legacy-peer-deps", "--no-audit", "--loglevel=error");
  fs.writeFileSync(manifest, published);
}

function installProgram(name: string, version: string, cwd: string): void {
  const words = ["create", "-q", "-y", "-p", join(cwd, "conda"), "-c", "conda-forge", `${name}=${version}`];
  execFileSync("micromamba", words);
  fs.mkdirSync(join(cwd, "node_modules"), { recursive: true });
}

function fetchEtcd35(directory: string): string {
  execFileSync(join(own, ".ci/install"), ["etcd35", directory]);
  return join(directory, "etcd35/etcd");
}

/** Runs the program under each set of faults, and the plans in its folder. */
function runUnderFaults(name: string, cwd: string, newerEtcd: string): void {
  const env = { ...process.env, PATH: `${process.env.PATH}:${join(cwd, "conda/bin")}` };
  const hasFailed = (label: string, words: readonly string[]): boolean => {
    const all = [main, "run", "--shrink-budget", "0", ...words];
    const { status, stdout, stderr } = spawnSync(process.execPath, all, { cwd, env, encoding: "utf8" });
    console.log(`${name}, ${label}: ${(stdout || stderr).split("\n", 1)[0]}`);
    return status === 1;
  };
  const drawn = (faults: string, members: number, ...more: string[]): [string, string[]] => [
    `${faults} on ${members} of etcd`,
    [...LOAD.split(" "), "--faults", faults, "--set", `store.replicas=${members}`, ...more],
  ];
  const plans = fs.readdirSync(cwd).filter((file) => file.endsWith(".yaml"));
  for (const [label, words] of [
    drawn("compact,partition,outage,defragment,kill", 1),
    drawn("compact,partition,transfer,membership,defragment,kill", 3),
    drawn("restore", 3),
    drawn("upgrade", 3, "--upgrade-to", newerEtcd),
    ...plans.map((file): [string, string[]] => [file, ["--plan", file]]),
  ])
    if (hasFailed(label, words)) hasFailed("the same on processes", [...words, "--place", "processes"]);
}

/** What the journal of a running hunt holds so far. */
function progressIn(store: string): { rounds: number; trials: number; invalid: number; cpuSeconds: number } {
  const hunts = join(store, "campaigns");
  const files = fs.existsSync(hunts)
    ? fs.readdirSync(hunts).map((name) => join(hunts, name, "trials.jsonl"))
    : [];
  const journal = files.find((file) => fs.existsSync(file));
  const lines = journal === undefined ? [] : fs.readFileSync(journal, "utf8").split("\n").slice(0, -1);
  const progress = { rounds: 0, trials: 0, invalid: 0, cpuSeconds: 0 };
  for (const line of lines) {
    const { result, cpuSeconds }: { result?: HuntResult; cpuSeconds: number } = JSON.parse(line);
    if (result === undefined) continue;
    progress.trials++;
    progress.cpuSeconds = cpuSeconds;
    if (result.validity === "invalid") progress.invalid++;
    if (result.validity === "valid" || result.validity === "invalid")
      progress.rounds += result.rounds?.checked ?? 1;
  }
  return progress;
}

async function measure(name: string, cwd: string): Promise<void> {
  const store = fs.mkdtempSync(join(cwd, "store-"));
  const words = [main, ...HUNT.split(" "), "--store", store];
  const log = join(store, "hunt.log");
  const output = fs.openSync(log, "w");
  const hunt = spawn(process.execPath, words, { cwd, stdio: ["ignore", output, output] });
  const ended = once(hunt, "exit");
  try {
    for (const least of Object.values(ROUNDS)) {
      while (progressIn(store).rounds < least)
        if (await Promise.race([ended, sleep(1_000)]))
          throw new Error(`${name}: ${fs.readFileSync(log, "utf8")}`);
      const { rounds, trials, invalid, cpuSeconds } = progressIn(store);
      const memory = peakMemory(fs.readFileSync(`/proc/${hunt.pid}/status`, "utf8"));
      console.log(
        `${name}: ${rounds} rounds in ${trials} trials (${invalid} invalid), ${Math.round((60 * rounds) / cpuSeconds)} per CPU-minute, peak ${Math.round(memory)} MB`,
      );
    }
  } finally {
    hunt.kill("SIGINT");
    await ended;
  }
}

const { values, positionals } = parseArgs({
  options: { directory: { type: "string" } },
  allowPositionals: true,
});
const home = resolve(values.directory ?? fs.mkdtempSync(join(tmpdir(), "faultline-bench-")));
try {
  const names = [...APPLICATIONS.keys(), ...PROGRAMS.keys()];
  for (const name of positionals.length > 0 ? positionals : names) {
    if (!names.includes(name)) throw new Error(`${name} is none of ${names.join(", ")}`);
    const [source, version] = [APPLICATIONS.get(name), PROGRAMS.get(name)];
    const cwd = join(home, name);
    const link = join(cwd, "node_modules/faultline");
    if (!fs.existsSync(link)) {
      if (source !== undefined) install(source, cwd);
      if (version !== undefined) installProgram(name, version, cwd);
      fs.symlinkSync(own, link);
    }
    fs.cpSync(join(own, "bench/applications", name), cwd, { recursive: true });
    if (source !== undefined) await measure(name, cwd);
    else runUnderFaults(name, cwd, process.env.ETCD_35 ?? fetchEtcd35(home));
  }
} finally {
  if (values.directory === undefined) fs.rmSync(home, { recursive: true });
}
