/**
 * Whether the same seed gives the same bytes: every workload, many swarm seeds, each in two processes, one with a
 * small heap and one with a large, so that no garbage collection falls on the same moment.
 *
 *   npm run bench -- determinism [--seeds 100] [--first 0] [--duration SECONDS] [NAME ...]
 *
 * A name is a workload of the built-in store, one of `SERVERS`, `servers` for all of those, or `go`, `python` or
 * `java` for the service of docs/guides/languages.md. One line for each: how many
 * seeds, events and virtual seconds were compared. Exit code 1 if any differ, or if a run is invalid.
 */
import { spawn } from "node:child_process";
import { createHash } from "node:crypto";
import { cpSync, mkdirSync, mkdtempSync, rmSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { argv, execPath, stdout } from "node:process";
import { fileURLToPath } from "node:url";
import { parseArgs } from "node:util";
import type { PlanInput } from "../../core/plan.ts";
import { run } from "../../core/runner/run.ts";
import { findConfig, loadProject } from "../../src/project/load.ts";
import { EXAMPLES } from "../../src/project/testing/languages.ts";
import { freshTest, resolveNames } from "../../src/run/assemble.ts";
import { resolve } from "../../src/run/resolve.ts";
import { workloads } from "../../workloads/index.ts";

const HEAPS = [256, 2_048];

const LOCAL = ["kill", "pause", "stop", "clock", "power", "disk-error", "disk-full"];
const ALL = [...LOCAL, "partition"];
const SHORT: PlanInput = { place: "simulated", duration: 4, rate: 10, faultInterval: 2 };
/** Real servers as Linux programs, each with faults under which it keeps its guarantees. */
const SERVERS: { readonly [name: string]: PlanInput } = {
  etcd: { system: "etcd", nodes: 3, workload: "register", faults: [...ALL, "membership"] },
  redis: { system: "redis", workload: "register", faults: LOCAL },
  // A failover may lose writes, so only a replica is hit.
  sentinel: { system: "redis", nodes: 3, workload: "register", faults: LOCAL, target: "n3" },
  postgres: { system: "postgres", faults: LOCAL },
  standby: { system: "postgres", nodes: 2, faults: ALL },
  mariadb: { system: "mariadb", faults: LOCAL },
  zookeeper: { system: "zookeeper", workload: "register", faults: ALL },
};

/** True findings, described in docs/databases: Redis and PostgreSQL do not start from these torn files. */
const KNOWN = /redis-check-aof|"postmaster\.pid" is empty|bogus data in lock file/;

const examples = new Map(Object.entries(EXAMPLES));
const SERVICE: PlanInput = { rate: 5, faults: ["kill", "pause", "stop", "clock", "partition", "lost-reply"] };

/** Seeds take turns with the faults, since all at once would let few operations succeed. */
function serverPlan(name: string, seed: number): PlanInput {
  const { faults = [], ...plan } = SERVERS[name] ?? { ...SERVICE, system: examples.get(name)?.system };
  return {
    ...SHORT,
    ...plan,
    faults: faults.filter((_, i) => [0, 1, 3].includes((i + seed) % faults.length)),
  };
}

interface Print {
  readonly validity: string;
  readonly summary: string;
  readonly seed: number;
  /** Over the history and the result, trace hash and verdicts included. */
  readonly hash: string;
  readonly events: number;
  readonly virtualSeconds: number;
  readonly succeeded: number;
  /** The faults that took effect. */
  readonly hit: readonly string[];
}

/** Runs the seeds in this process and prints what each came to, one JSON value a line. */
async function print(name: string, first: number, count: number, settings: PlanInput): Promise<void> {
  const configFile = findConfig(process.cwd());
  const systemFile = join(process.cwd(), "system.ts");
  const project = await loadProject(!examples.has(name) ? {} : configFile ? { configFile } : { systemFile });
  for (let seed = first; seed < first + count; seed++) {
    const hash = createHash("sha256");
    const record = (event: unknown): void => {
      hash.update(`${JSON.stringify(event)}\n`);
    };
    const base =
      name in SERVERS || examples.has(name) ? serverPlan(name, seed) : { workload: name, swarm: true };
    const plan = resolve({ ...base, seed, ...settings }, project);
    const { result } = await run(await freshTest(resolveNames(plan, project)), { record, messages: false });
    hash.update(JSON.stringify(result));
    const { events, virtualSeconds, succeeded = 0 } = result.counts;
    const { validity, summary } = result;
    const hit = result.faults.filter(({ hits }) => hits > 0).map(({ fault }) => fault);
    const line: Print = {
      seed,
      validity,
      summary,
      hash: hash.digest("hex"),
      events,
      virtualSeconds,
      succeeded,
      hit,
    };
    stdout.write(`${JSON.stringify(line)}\n`);
  }
}

/** An example is built in a copy of its folder. */
function folderOf(name: string): string {
  const example = examples.get(name);
  if (example === undefined) return process.cwd();
  const home = mkdtempSync(join(tmpdir(), "faultline-determinism-"));
  process.once("exit", () => rmSync(home, { recursive: true }));
  cpSync(example.folder, home, { recursive: true });
  mkdirSync(join(home, "node_modules"));
  symlinkSync(process.cwd(), join(home, "node_modules/faultline"));
  example.build(home);
  return home;
}

function printElsewhere(
  workload: string,
  flags: readonly string[],
  heap: number,
  cwd: string,
): Promise<Print[]> {
  const words = [fileURLToPath(import.meta.url), "--print", ...flags, workload];
  const child = spawn(execPath, [`--max-old-space-size=${heap}`, ...words], {
    cwd,
    stdio: ["ignore", "pipe", "inherit"],
  });
  let text = "";
  child.stdout.on("data", (data: Buffer) => {
    text += data.toString();
  });
  return new Promise((resolve, reject) => {
    child.once("close", (code) => {
      if (code === 0) resolve(text.split("\n").flatMap((line) => (line === "" ? [] : [JSON.parse(line)])));
      else reject(new Error(`${workload}, with a heap of ${heap} MB: exit code ${code}`));
    });
  });
}

async function main(): Promise<void> {
  const { values, positionals } = parseArgs({
    args: argv.slice(2),
    allowPositionals: true,
    options: {
      seeds: { type: "string", default: "100" },
      first: { type: "string", default: "0" },
      duration: { type: "string" },
      print: { type: "boolean", default: false },
    },
  });
  const { seeds, first, duration } = values;
  const named = positionals.flatMap((name) => (name === "servers" ? Object.keys(SERVERS) : name));
  const names = named.length > 0 ? named : workloads.map(({ name }) => name);
  if (values.print) {
    const settings = duration === undefined ? {} : { duration: Number(duration) };
    return print(names[0] as string, Number(first), Number(seeds), settings);
  }
  const flags = [
    "--first",
    first,
    "--seeds",
    seeds,
    ...(duration === undefined ? [] : ["--duration", duration]),
  ];
  for (const name of names) {
    const cwd = folderOf(name);
    const [small, large] = await Promise.all(HEAPS.map((heap) => printElsewhere(name, flags, heap, cwd)));
    if (small === undefined || large === undefined) throw new Error("two processes print twice");
    const different = small.filter(({ hash }, i) => hash !== large[i]?.hash).map(({ seed }) => seed);
    const events = small.reduce((sum, one) => sum + one.events, 0);
    const virtual = Math.round(small.reduce((sum, one) => sum + one.virtualSeconds, 0));
    const verdict =
      different.length === 0 ? "identical in two processes" : `DIFFERENT: seeds ${different.join(", ")}`;
    stdout.write(
      `${name.padEnd(10)} ${small.length} seeds, ${events} simulated events, ${virtual} virtual seconds: ${verdict}\n`,
    );
    if (name in SERVERS || examples.has(name)) {
      const hits = small.flatMap(({ hit }) => hit);
      const counts = [...new Set(hits)].map(
        (fault) => `${fault} ${hits.filter((each) => each === fault).length}`,
      );
      const succeeded = small.reduce((sum, one) => sum + one.succeeded, 0);
      stdout.write(`  ${succeeded} operations succeeded; seeds hit by ${counts.sort().join(", ")}\n`);
    }
    for (const { seed, validity, summary } of small)
      if (validity !== "valid") stdout.write(`  seed ${seed} is ${validity}: ${summary}\n`);
    if (
      different.length > 0 ||
      small.some(({ validity, summary }) => validity === "invalid" && !KNOWN.test(summary)) ||
      small.length !== Number(seeds)
    )
      process.exitCode = 1;
  }
}

await main();
