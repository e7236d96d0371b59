/**
 * What it costs to check a history for linearizability: in a process that has done nothing but read it, and once
 * everything is compiled. `bench/shared/porcupine/main.go` tells the same of Porcupine.
 *
 *   node dist/bench/shared/fresh-check.js JOURNAL reg|kv
 */
import { readFileSync } from "node:fs";
import { setTimeout } from "node:timers/promises";
import { asCalled, linearizable } from "../../checkers/linearizable/checker.ts";
import { kv } from "../../checkers/models/kv.ts";
import { register } from "../../checkers/models/register.ts";
import { Budget, type Validity, type Verdict } from "../../core/checker.ts";
import { readHistory } from "../../src/store/history-file.ts";
import { peakMemory } from "./peak-memory.ts";

export interface Costs {
  /** CPU-seconds of all threads: of the first check, and of a later one on average. */
  readonly first: number;
  readonly later: number;
  /** The most memory that the process had until the end of its first check. */
  readonly megabytes: number;
  readonly validity: Validity;
  /** How many events show what is wrong, if anything is. */
  readonly witness?: number | undefined;
}

const STEPS = 20_000_000;
/** In milliseconds. */
const REST = 100;
/** CPU-seconds: on a busy machine nothing is compiled in time, but all the same after so much work. */
const REPEATED = 0.2;

const [path, kind] = process.argv.slice(2) as [string, string];
const { history } = readHistory(path);
const checker = kind === "reg" ? linearizable(register(), asCalled) : linearizable(kv, asCalled);
const check = (): Verdict => checker.check(history, new Budget(STEPS));

function cpuSeconds(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1e6;
}

function onAverage(): number {
  const before = cpuSeconds();
  let spent = 0;
  let checks = 0;
  do {
    check();
    spent = cpuSeconds() - before;
    checks++;
  } while (spent < REPEATED);
  return spent / checks;
}

// Threads in the background may still compile what has read the history.
await setTimeout(REST);
const before = cpuSeconds();
const { validity, anomalies } = check();
const first = cpuSeconds() - before;
const megabytes = peakMemory(readFileSync("/proc/self/status", "utf8"));
onAverage();
const witness = anomalies[0]?.witness.length;
const costs: Costs = { first, later: onAverage(), megabytes, validity, witness };
console.log(JSON.stringify(costs));
