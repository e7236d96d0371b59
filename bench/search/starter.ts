/**
 * What the suite of `init cluster` finds, without its containers: `npm run bench -- starter [BUG...]`. It gets 60
 * CPU-seconds for each planted bug of elections, commits, reads, watches and leases that clients can see, and stops at
 * its first finding. Then the store without a bug, which is called `clean`, gets 1,000 trials, or N with the
 * argument `clean=N`.
 */
import { mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parse } from "yaml";
import type { Tally } from "../../src/campaign/progress.ts";
import type { Trial } from "../../src/campaign/suite/trial.ts";
import { Interrupted, type SuiteInput, suite } from "../../src/index.ts";
import { plantedBugs } from "../../systems/raftkv/bugs/catalogue.ts";

const AREAS = ["election", "commit", "reads", "watch", "lease"];
const MAX_CPU_SECONDS = 60;
const CLEAN_TRIALS = 1_000;

const starter: SuiteInput = parse(
  readFileSync(new URL("../../../examples/cluster/nightly.yaml", import.meta.url), "utf8"),
);
const simulated = { ...starter, matrices: starter.matrices.filter(({ base }) => base?.place === undefined) };

/** A night in an empty store, which ends once it `isOver`. */
async function night(
  bug: string,
  isOver: (tally: Tally, cpuSeconds: number) => boolean,
): Promise<{ readonly trials: readonly Trial[]; readonly cpuSeconds: number }> {
  const store = mkdtempSync(join(tmpdir(), "faultline-bench-"));
  const [stop, before] = [new AbortController(), process.cpuUsage()];
  let cpuSeconds = 0;
  try {
    await suite(simulated, {
      ...{ store, settings: { bug }, budget: 86_400, shrinkBudget: 0, signal: stop.signal },
      onEvent(event) {
        if (event.kind !== "progress" || stop.signal.aborted) return;
        const { user, system } = process.cpuUsage(before);
        cpuSeconds = (user + system) / 1e6;
        if (isOver(event, cpuSeconds)) stop.abort();
      },
    }).catch((error: unknown) => {
      if (!(error instanceof Interrupted)) throw error;
    });
    const files = readdirSync(store, { recursive: true, encoding: "utf8" });
    const journal = readFileSync(
      join(store, files.find((file) => file.endsWith("trials.jsonl")) ?? ""),
      "utf8",
    );
    return {
      trials: journal
        .trim()
        .split("\n")
        .map((line) => JSON.parse(line)),
      cpuSeconds,
    };
  } finally {
    rmSync(store, { recursive: true });
  }
}

const visible = plantedBugs.filter(
  ({ area, checker }) => AREAS.includes(area) && !checker.endsWith("-invariants"),
);
const asked = process.argv.length > 2 ? process.argv.slice(2) : [...visible.map(({ name }) => name), "clean"];
const clean = asked.find((name) => /^clean(=\d+)?$/.test(name));
const bugs = asked.filter((name) => name !== clean);
let found = 0;
for (const bug of bugs) {
  const { trials, cpuSeconds } = await night(
    bug,
    ({ invalid }, spent) => invalid > 0 || spent > MAX_CPU_SECONDS,
  );
  const first = cpuSeconds > MAX_CPU_SECONDS ? undefined : trials.find(({ status }) => status === "invalid");
  if (first) found++;
  const [failure] = first?.failures ?? [];
  const outcome = first ? `${failure?.checker}: ${failure?.anomaly}, in ${first.cell}` : "missed";
  console.log(`${bug}: ${cpuSeconds.toFixed(1)} CPU-s, ${trials.length} trials, ${outcome}`);
}
if (bugs.length > 0) console.log(`found ${found} of ${bugs.length}`);
if (clean !== undefined) {
  const wanted = Number(clean.split("=")[1] ?? CLEAN_TRIALS);
  const { trials } = await night("", ({ done }) => done >= wanted);
  const others = trials.filter(({ status }) => status !== "valid");
  for (const { status, cell, seed, summary, plan } of others)
    console.log(`${status}: ${cell}, seed ${seed}: ${summary}${plan ? `\n${JSON.stringify(plan)}` : ""}`);
  console.log(`clean: ${trials.length - others.length} of ${trials.length} trials are valid`);
}
