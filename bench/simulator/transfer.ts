/**
 * Do failures of the simulator happen on real machines too? Each planted bug is hunted in the simulator and its run is
 * shrunk; then the faults that are left hit the same code on processes at the same times, while clients do what the
 * workload has them do. The calls that were left would not do: leases get other names, others lead, and a race of
 * milliseconds is met by one call in many.
 *
 *   npm run bench -- transfer [replays [bug...]]
 */

import { cpuUsage } from "node:process";
import { script } from "../../core/generator/script.ts";
import { faultCall } from "../../core/history/fault-call.ts";
import { NEMESIS } from "../../core/history/op.ts";
import { lookUp } from "../../core/plan/names.ts";
import type { Plan, PlanInput } from "../../core/plan.ts";
import { shows } from "../../core/result/failure.ts";
import { type Run, run } from "../../core/runner/run.ts";
import { SECOND } from "../../core/runtime/runtime.ts";
import { aimedSearch, hunt } from "../../src/campaign/zoo/hunt.ts";
import { assemble } from "../../src/run/assemble.ts";
import { shrink } from "../../src/search/shrink/shrink.ts";
import { parsePlan } from "../../systems/plan.ts";
import { plantedBugs } from "../../systems/raftkv/bugs/catalogue.ts";
import { raftkv as system } from "../../systems/raftkv/system.ts";

/** CPU-seconds for finding a failure, and for shrinking it. */
const HUNT = 30;
const SHRINKING = 6;
/** Seconds that clients are given on processes at least. */
const LEAST = 10;
/** Bugs that clients can see on processes, which faults may hit, and settings that give them time to see it. */
const USUAL: { readonly [bug: string]: PlanInput } = {
  "read-without-quorum": { faults: ["partition"], raftkv: { checkQuorum: false } },
  "lease-wall-clock": { faults: ["clock"] },
  "compaction-drops-tombstone": { faults: [] },
  "failed-txn-takes-revision": { faults: [] },
  "lock-skips-queue": { faults: [] },
  "progress-before-start": { faults: [] },
  "recreate-keeps-version": { faults: [] },
  "revoke-leaves-keys": { faults: [] },
  "txn-sees-own-puts": { faults: [] },
  "watch-includes-end": { faults: [] },
};

const [, , replays = "5", ...named] = process.argv;
const sink = { record: () => {}, messages: false };
const play = (plan: Plan): Promise<Run> => run(assemble(plan), sink);
const cpu = (): number => {
  const { user, system } = cpuUsage();
  return (user + system) / 1e6;
};

/** The plan's faults at their times on real machines, and the workload's clients beside them. */
function replay({ network: _, disk: __, script: calls = [], ...plan }: Plan): Promise<Run> {
  const duration = Math.max(LEAST, plan.duration);
  const test = assemble(parsePlan({ ...plan, duration, place: "processes", failFast: true }));
  const faults = test.faults.map((fault) => {
    const own = calls.filter(({ thread, f }) => thread === undefined && f.endsWith(`-${fault.name}`));
    const timed = own.map(({ at, f, value }) => ({ at: at * SECOND, thread: NEMESIS, call: { f, value } }));
    return { ...fault, schedule: () => script(timed) };
  });
  return run({ ...test, faults }, sink);
}

console.log("| bug | what clients see | faults of the schedule | fails on processes |\n|---|---|---|---|");
for (const name of named.length > 0 ? named : Object.keys(USUAL)) {
  const { workload, plan } = lookUp("bug", name, plantedBugs);
  const { faults = ["partition", "kill", "pause"], raftkv } = USUAL[name] ?? {};
  const settings = { ...plan?.raftkv, ...raftkv, peerTransport: "stream" } as const;
  const target = { name, workload, plan: { ...plan, faults, raftkv: settings } };
  const { seen } = await hunt(aimedSearch(target, 0, play), { limit: HUNT, patience: HUNT, cpu });
  if (seen === undefined) {
    console.log(`| \`${name}\` | not found in the simulator within ${HUNT} CPU-seconds | | |`);
    continue;
  }
  const start = cpu();
  const small = await shrink(seen.plan, {
    run: play,
    system,
    spent: () => (cpu() - start) / SHRINKING,
  });
  const { script: calls = [] } = small.plan;
  const schedule = calls.filter(({ thread, f }) => thread === undefined && faultCall(f).verb === "start");
  let same = 0;
  for (let i = 0; i < Number(replays); i++)
    if (shows((await replay(small.plan)).result, small.failure)) same++;
  const what = `${small.failure.checker}: ${small.failure.anomaly}`;
  const injected = schedule.map(({ f }) => faultCall(f).fault).join(", ") || "none";
  console.log(`| \`${name}\` | ${what} | ${injected} | ${same} of ${replays} |`);
}
