/**
 * What a hunt finds in a store within three CPU-minutes:
 *
 *   npm run bench -- scripts tutorial [SEEDS] [NAME...]   the mistakes of store-mistakes/, in the tutorial's store
 *   npm run bench -- scripts raftkv [SEEDS] [NAME...]     twelve bugs of the Raft KV, without its internal checks
 *   npm run bench -- scripts clean                        every case of the tutorial's store as it is
 *
 * SEEDS is a list such as 1,2,3. A mistake that one seed misses is not tried with the next.
 */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
// The entry point is a bundle with a copy of the Raft KV, whose checks could not be switched off.
import { type CampaignEvent, explore, hunt } from "../src/campaign/from-code.ts";
import { Interrupted } from "../src/campaign/progress.ts";
import type { PlanRequest } from "../src/index.ts";
import { simulation } from "../systems/raftkv/simulated/simulation.ts";
import { mistakes } from "./store-mistakes/mistakes.ts";
import { tutorialStore } from "./tutorial-store.ts";

const MAX_CPU_SECONDS = 180;
const BUGS = [
  ...["quorum-half", "optimistic-match", "read-without-quorum", "read-before-own-commit"],
  ...["old-leader-obeyed", "stale-log-vote", "heartbeat-commit-unchecked", "vote-twice"],
  ...["commit-old-term", "no-previous-term-check", "vote-not-persisted", "ack-before-fsync"],
];

const [subject = "", seeds = "1,2,3", ...names] = process.argv.slice(2);
const folder = mkdtempSync(join(tmpdir(), "faultline-bench-"));

/** Resolves to a line about the first finding, which includes the time to store its report. */
async function search(request: PlanRequest): Promise<string | undefined> {
  const [stop, before] = [new AbortController(), process.cpuUsage()];
  let [cpuSeconds, cases] = [0, 0];
  const onEvent = (event: CampaignEvent): void => {
    const { user, system } = process.cpuUsage(before);
    if (stop.signal.aborted) return;
    cpuSeconds = (user + system) / 1e6;
    if (event.kind === "progress") cases = event.done;
    if (event.kind === "stopped" || cpuSeconds > MAX_CPU_SECONDS) stop.abort();
  };
  // A hunt's budget is real time, which passes faster than CPU time on a busy machine.
  const budget = 10 * MAX_CPU_SECONDS;
  const options = { store: mkdtempSync(join(folder, "store-")), budget, signal: stop.signal, onEvent };
  const outcome = await hunt(request, options).catch((error: unknown) => {
    if (!(error instanceof Interrupted)) throw error;
    return error.outcome as Awaited<ReturnType<typeof hunt>> | undefined;
  });
  const [first] = outcome?.findings ?? [];
  if (first === undefined || cpuSeconds > MAX_CPU_SECONDS) return undefined;
  return `${cpuSeconds.toFixed(0)} CPU-s, ${cases} trials: ${first.signature}: ${first.headline}`;
}

async function count(
  requests: readonly (readonly [name: string, request: () => PlanRequest])[],
): Promise<void> {
  const chosen = requests.filter(([name]) => names.length === 0 || names.includes(name));
  let found = 0;
  for (const [name, make] of chosen) {
    let [line, request] = ["" as string | undefined, make()];
    for (const seed of seeds.split(",").map(Number)) {
      if (line === undefined) break;
      request = { ...request, seed };
      line = await search(request);
      console.log(`${name}, seed ${seed}: ${line ?? "missed"}`);
    }
    if (line !== undefined) found++;
  }
  console.log(`${found} of ${chosen.length} found with every seed`);
}

try {
  if (subject === "raftkv") {
    const { attach } = simulation as Required<typeof simulation>;
    const blind: typeof attach = (cluster) => ({ ...attach(cluster), verdicts: () => [] });
    Object.assign(simulation, { attach: blind });
    await count(BUGS.map((bug) => [bug, () => ({ system: "raftkv", workload: "register", bug })]));
  } else if (subject === "tutorial") {
    await count(
      mistakes.map(({ name, edits }) => [name, () => ({ system: tutorialStore(join(folder, name), edits) })]),
    );
  } else {
    const options = { store: join(folder, "store"), budget: 86_400, keepGoing: true };
    const { validity, reason = "", coverage } = await explore({ system: tutorialStore(folder) }, options);
    console.log(validity, reason, coverage);
  }
} finally {
  rmSync(folder, { recursive: true });
}
