/**
 * What Node programs cost in the simulator, with the register of cluster/simulator/node/testdata: `npm run bench -- guests FIGURE [SEEDS]`.
 * Figures: share (of the simulator in the CPU time), restart, memory, repeat (in another process), clean (all faults).
 * `express [SEEDS] [--against CHECKOUT]` compares builds on bench/express, after `npm install --prefix bench/express`.
 */
import { execFileSync } from "node:child_process";
import { Session } from "node:inspector/promises";
import { fileURLToPath } from "node:url";
import { parseArgs } from "node:util";
import system from "../cluster/simulator/node/testdata/register/system.ts";
import type { PlanInput } from "../core/plan.ts";
import type { RunResult } from "../core/result.ts";
import { projectOf } from "../src/project/config.ts";
import { runInMemory } from "../src/run/stored-run.ts";
import { compare } from "./side-by-side.ts";

const project = projectOf({ systems: [system] }, "bench");
/** All but those that destroy what was synced. */
const FAULTS =
  `partition one-way flapping kill stop pause power restart rolling-restart clock delay loss rate corrupt
  hold reset disk-slow disk-error disk-full`.split(/\s+/);
const SIMULATOR = /\/(cluster\/(simulator|disk)|core\/runtime|seedrandom)\/(?!.*testdata)/;

async function play(seed: number, plan: PlanInput = {}): Promise<RunResult> {
  return (await runInMemory({ system: system.name, seed, ...plan }, project)).result;
}

function cpuSeconds(): number {
  const { user, system: kernel } = process.cpuUsage();
  return (user + kernel) / 1e6;
}

/** A sample belongs to its innermost frame that has a file. */
async function share(seeds = 20): Promise<void> {
  for (let seed = 0; seed < 3; seed++) await play(seed);
  const session = new Session();
  session.connect();
  await session.post("Profiler.enable");
  await session.post("Profiler.start");
  for (let seed = 0; seed < seeds; seed++) await play(seed);
  const { nodes } = (await session.post("Profiler.stop")).profile;
  const byId = new Map(nodes.map((node) => [node.id, node]));
  const hits = new Map<string, number>();
  const visit = (id: number, outer: string): void => {
    const { callFrame, hitCount = 0, children = [] } = byId.get(id) as (typeof nodes)[number];
    const { url, functionName } = callFrame;
    const part = url !== "" ? partOf(url) : /^\(\w/.test(functionName) ? functionName : outer;
    if (part !== "(idle)") hits.set(part, (hits.get(part) ?? 0) + hitCount);
    for (const child of children) visit(child, part);
  };
  visit(nodes[0]?.id ?? 1, "");
  const total = [...hits.values()].reduce((sum, count) => sum + count);
  for (const [part, count] of [...hits].sort((a, b) => b[1] - a[1]))
    if (count > 0) console.log(`${((100 * count) / total).toFixed(1).padStart(5)} %  ${part}`);
}

function partOf(url: string): string {
  // Realms and the timeout of each slice are the simulator's doing.
  if (url === "node:vm") return "the simulator";
  if (url.startsWith("node:")) return "Node's modules";
  if (SIMULATOR.test(url)) return "the simulator";
  return url.includes("/testdata/") ? "the program and its client" : "runner and checkers";
}

/** Runs that do nothing but restart a node, against runs that do nothing. */
async function restart(restarts = 200): Promise<void> {
  const cost = async (count: number): Promise<number> => {
    const script = Array.from({ length: count }, (_, i) => [
      { at: i / 10, f: "start-kill", value: { target: "n1" } },
      { at: i / 10 + 0.05, f: "heal-kill" },
    ]).flat();
    const before = cpuSeconds();
    const result = await play(0, {
      faults: ["kill"],
      script: [...script, { at: restarts / 10, f: "heal-all" }],
    });
    if (result.reached.log !== count + 3)
      throw new Error(`${result.reached.log} nodes came up, not ${count + 3}`);
    return cpuSeconds() - before;
  };
  await cost(1);
  const each = ((await cost(restarts)) - (await cost(0))) / restarts;
  console.log(`${(1_000 * each).toFixed(1)} ms of CPU time for a kill and a restart, until the port is open`);
}

async function memory(seeds = 1_000): Promise<void> {
  for (let seed = 1; seed <= seeds; seed++) {
    await play(seed, { duration: 3, faults: ["kill", "power", "partition"], faultInterval: 0.5 });
    if (seed % (seeds / 10) > 0) continue;
    const { rss, heapUsed } = process.memoryUsage();
    const peak = process.resourceUsage().maxRSS >> 10;
    console.log(`${seed} seeds: ${rss >> 20} MB resident, ${heapUsed >> 20} MB of heap, at most ${peak} MB`);
  }
}

async function hashOf(seed: number): Promise<string> {
  return (await play(seed, { duration: 4, faults: FAULTS, faultInterval: 0.2 })).traceHash;
}

/** In reverse, so that each run has other runs before it. */
async function backwards(seeds = 100): Promise<void> {
  for (let seed = seeds - 1; seed >= 0; seed--) console.log(await hashOf(seed));
}

async function repeat(seeds = 100): Promise<void> {
  const words = [fileURLToPath(import.meta.url), "backwards", String(seeds)];
  const others = execFileSync(process.execPath, words, { encoding: "utf8" }).trim().split("\n").reverse();
  let alike = 0;
  for (let seed = 0; seed < seeds; seed++) if ((await hashOf(seed)) === others[seed]) alike++;
  console.log(`${alike} of ${seeds} seeds gave the same trace in two processes`);
  if (alike < seeds) process.exitCode = 1;
}

async function clean(seeds = 200): Promise<void> {
  let valid = 0;
  let virtual = 0;
  for (let seed = 0; seed < seeds; seed++) {
    const { validity, summary, counts } = await play(seed, { faults: FAULTS, faultInterval: 0.5 });
    virtual += counts.virtualSeconds;
    if (validity === "valid") valid++;
    else console.log(`seed ${seed} is ${validity}: ${summary}`);
  }
  console.log(
    `${valid} of ${seeds} seeds are valid; ${(virtual / cpuSeconds()).toFixed(0)} virtual seconds per CPU-second`,
  );
  if (valid < seeds) process.exitCode = 1;
}

function express(seeds = 20): Promise<void> {
  const definition = new URL("../../bench/express/system.mjs", import.meta.url);
  const plans = (seed: number): PlanInput[] => [{ system: "express", seed, faults: ["kill", "partition"] }];
  return compare({ name: "express", system: definition, plans, warmUp: 6, turns: seeds }, values.against);
}

const figures = { share, restart, memory, repeat, backwards, clean, express };
const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { against: { type: "string" } },
});
const [name = "", count] = positionals;
if (!Object.hasOwn(figures, name)) throw new Error(`name a figure: ${Object.keys(figures).join(", ")}`);
await figures[name as keyof typeof figures](count === undefined ? undefined : Number(count));
