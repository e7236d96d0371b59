/**
 * Tests etcd and Consul as examples/stores defines them, by only a program and a client:
 *
 *   npm run bench -- stores [etcd] [consul] [--seeds 20] [--seed 1] [--place simulated] [--no-cleanup]
 *
 * Each seed has a partition, a kill and a pause that are long enough for a failover. Two of them aim at the leader, and
 * the third draws its target. A simulated run's inferred leaders are then compared with the servers' logs. The servers
 * have to be on the PATH. With `--no-cleanup`, Consul does not remove dead servers.
 */
import { mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { parseArgs } from "node:util";
import { cpuClock } from "../../cluster/cpu-time.ts";
import { WALL_EPOCH } from "../../cluster/simulator/world/world.ts";
import type { ClusterEvent } from "../../core/cluster.ts";
import { type FaultSpan, faultSpans, tookEffect } from "../../core/history/fault-spans.ts";
import type { PlanInput, ScheduledFault } from "../../core/plan.ts";
import type { Run } from "../../core/runner/run.ts";
import { seededRandom } from "../../core/runtime/random.ts";
import { MILLISECOND, SECOND } from "../../core/runtime/runtime.ts";
import { type Leadership, leadersOf } from "../../reports/explain/leadership.ts";
import { loadProject } from "../../src/project/load.ts";
import { freshTest } from "../../src/run/assemble.ts";
import { runMasked } from "../../src/run/masked-run.ts";
import { resolveAll } from "../../src/run/resolve.ts";

interface Server {
  /** The seconds of each fault, and those before it. */
  readonly fault: number;
  readonly calm: number;
  readonly rate: number;
  /** The log line of a change of role, which it captures. */
  readonly role: RegExp;
}

const SERVERS: { readonly [name: string]: Server } = {
  etcd: { fault: 4, calm: 3, rate: 10, role: /became (leader|follower) at term/ },
  // Its followers wait for 5 to 10 s before an election.
  consul: { fault: 15, calm: 5, rate: 3, role: /entering (leader|follower) state/ },
};
const FAULTS = ["partition", "kill", "pause"];
/** An inferred leadership may begin so long before the logged one, with the node's requests for votes. */
const CAMPAIGN = SECOND / 2;
/** A shorter leadership may be over before its heartbeats tell, as that at the end of a run often is. */
const BRIEF = 2 * SECOND;

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    seeds: { type: "string", default: "20" },
    seed: { type: "string", default: "1" },
    place: { type: "string", default: "simulated" },
    "no-cleanup": { type: "boolean", default: false },
  },
});

function planOf(
  { fault, calm, rate }: Server,
  seed: number,
): PlanInput & { faultSchedule: ScheduledFault[] } {
  const faultSchedule = seededRandom(seed)
    .shuffle(FAULTS)
    .map((name, i) => ({
      at: calm + i * (fault + calm),
      fault: name,
      duration: fault,
      ...(i !== seed % FAULTS.length && { target: "leaders" }),
    }));
  const duration = FAULTS.length * (calm + fault) + 1;
  return { seed, place: values.place, faults: FAULTS, faultSchedule, duration, rate, timeout: 1 };
}

/** The changes of role in the files NODE.log, whose lines begin with their true time. */
function loggedRoles(logs: string, { role }: Server): ClusterEvent[] {
  const files = readdirSync(logs).filter((file) => file.endsWith(".log"));
  const events = files.flatMap((file) =>
    readFileSync(join(logs, file), "utf8")
      .split("\n")
      .flatMap((line) => {
        const [, name] = role.exec(line) ?? [];
        if (name === undefined) return [];
        const time = (Date.parse(line.split(" ")[0] as string) - WALL_EPOCH / MILLISECOND) * MILLISECOND;
        const detail = { leads: name === "leader", term: 0 };
        return { time, node: basename(file, ".log"), kind: "role", detail };
      }),
  );
  return events.sort((a, b) => a.time - b.time);
}

class Comparison {
  /** For each inferred leadership that a log confirms, the seconds by which its start is off. */
  readonly errors: number[] = [];
  readonly counts = { logged: 0, missed: 0, brief: 0, wrong: 0, aimed: 0, astray: 0 };

  /** Returns the disagreements. */
  add(run: Run, roles: readonly ClusterEvent[], aimed: readonly FaultSpan[]): string[] {
    const trace = [...run.trace.filter(({ kind }) => kind !== "role"), ...roles];
    const logged = leadersOf({ ...run, trace: trace.sort((a, b) => a.time - b.time) }, run.history.end);
    const inferred = leadersOf(run, run.history.end);
    const confirming = ({ node, from }: Leadership): Leadership | undefined =>
      logged.findLast((each) => each.node === node && each.from - CAMPAIGN <= from && from <= each.until);
    // An end is only claimed where it overlaps the next leadership. Otherwise the successor's start stands for it.
    const wrong = inferred.filter((each, i) => {
      const { until = -1 } = confirming(each) ?? {};
      return until < 0 || each.until > Math.max(until, inferred[i + 1]?.from ?? Infinity);
    });
    for (const each of inferred) {
      const election = confirming(each);
      if (election && each.isElected !== false) this.errors.push((each.from - election.from) / SECOND);
    }
    // Nothing tells a node's next term from its last, unless it has restarted or another has led in between.
    const changes = logged.filter(
      ({ node }, i) => logged[i - 1]?.node !== node || logged[i - 1]?.end !== "gave up",
    );
    const missed = changes.filter(
      ({ node, from, until }) =>
        !inferred.some((each) => each.node === node && each.from <= until && each.until > from),
    );
    const lasting = missed.filter(({ from, until }) => until - from >= BRIEF);
    const leaderAt = (time: number): Leadership | undefined =>
      logged.findLast(({ from, until }) => from <= time && time <= until);
    const aimable = aimed.filter(({ from }) => leaderAt(from) !== undefined);
    const astray = aimable.filter((span) => victimOf(span) !== leaderAt(span.from)?.node);
    this.counts.logged += changes.length;
    this.counts.missed += missed.length;
    this.counts.brief += missed.length - lasting.length;
    this.counts.wrong += wrong.length;
    this.counts.aimed += aimable.length;
    this.counts.astray += astray.length;
    return [
      ...wrong.map((each) => `no log confirms ${inWords(each)}`),
      ...lasting.map((each) => `not inferred: ${inWords(each)}`),
      ...astray.map(({ fault, from }) => `the ${fault} at ${seconds(from)} s missed the leader`),
    ];
  }

  toString(): string {
    const { logged, missed, brief, wrong, aimed, astray } = this.counts;
    const errors = this.errors.map(Math.abs).sort((a, b) => a - b);
    const [median, most] = [errors[errors.length >> 1], errors.at(-1)].map((each) => each?.toFixed(2));
    return [
      `${logged - missed} of ${logged} logged leaders inferred, and ${brief} of the rest led for under ${BRIEF / SECOND} s`,
      `${wrong} inferred that no log confirms`,
      `takeovers dated to ${median} s at the median, and ${most} s at worst`,
      `${aimed - astray} of ${aimed} aimed faults hit the leader`,
    ].join("; ");
  }
}

function victimOf({ nodes, cut }: FaultSpan): string | undefined {
  const isolated = cut.flat().find((node) => cut.every((pair) => pair.includes(node)));
  return isolated ?? nodes[0];
}

function seconds(time: number): string {
  return (time / SECOND).toFixed(2);
}

function inWords({ node, from, until }: Leadership): string {
  return `${node} from ${seconds(from)} s to ${seconds(until)} s`;
}

async function bench(name: string, server: Server): Promise<void> {
  const project = await loadProject({ systemFile: `./examples/stores/${name}.ts` });
  const [comparison, cpu] = [new Comparison(), cpuClock()];
  const seeds = Array.from({ length: Number(values.seeds) }, (_, i) => Number(values.seed) + i);
  const isSimulated = values.place === "simulated";
  let passed = 0;
  for (const seed of seeds) {
    const options = name === "consul" && { "plain-consul": { cleanup: !values["no-cleanup"] } };
    const plan = { system: `plain-${name}`, ...options, ...planOf(server, seed) };
    const remains = mkdtempSync(join(tmpdir(), "faultline-bench-"));
    try {
      const test = await freshTest(resolveAll(plan, project));
      const run = await runMasked(test, { record() {}, messages: true, remains });
      const { validity, summary } = run.result;
      const spans = faultSpans(run.history);
      const idle = FAULTS.filter((fault) => !spans.some((span) => span.fault === fault && tookEffect(span)));
      const aimed = spans.filter((_, i) => plan.faultSchedule[i]?.target !== undefined);
      if (validity === "valid" && idle.length === 0) passed++;
      const problems = [
        ...(validity === "valid" ? [] : [summary]),
        ...idle.map((fault) => `no ${fault} took effect`),
        ...(isSimulated ? comparison.add(run, loggedRoles(remains, server), aimed) : []),
      ];
      console.log([`${name}, seed ${seed}: ${validity}`, ...problems].join("\n  "));
      if (problems.length > 0) process.exitCode = 1;
    } finally {
      rmSync(remains, { recursive: true });
    }
  }
  console.log(`${name}: ${passed} of ${seeds.length} seeds pass, in ${cpu().toFixed(0)} CPU-seconds`);
  if (isSimulated) console.log(`${name}: ${comparison}`);
}

for (const name of positionals.length > 0 ? positionals : Object.keys(SERVERS)) {
  const server = SERVERS[name];
  if (server === undefined) throw new Error(`name a server: ${Object.keys(SERVERS).join(", ")}`);
  await bench(name, server);
}
