/**
 * Whether what findings say is true:
 *
 *   npm run bench -- needs [PATTERN] [SHRINK-BUDGET...]
 *
 * It finds twenty bugs of the test store, the Raft KV and services in random trials, with budgets of 30 and 3 CPU-seconds
 * for shrinking. Each "needs" and "does not need" is then tested on fresh seeds. A suspect is right if it is in the
 * function that the mistake has changed.
 */
import { readFileSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import type { Plan, PlanInput } from "../../core/plan.ts";
import type { Suspects } from "../../core/result/cause.ts";
import { type Failure, sameFailure } from "../../core/result/failure.ts";
import { withoutFault } from "../../core/script/play.ts";
import { sweep } from "../../src/campaigns.ts";
import { type Project, projectOf } from "../../src/project/config.ts";
import { loadProject } from "../../src/project/load.ts";
import { systemOf } from "../../src/registry.ts";
import { resolveAll } from "../../src/run/resolve.ts";
import { shrinkHintsOf } from "../../src/run/shrinking/hints.ts";
import { runInMemory } from "../../src/run/stored-run.ts";
import { changedSettings } from "../../src/search/shrink/settings.ts";
import { plantedBugs } from "../../systems/raftkv/bugs/catalogue.ts";
import { MISTAKES } from "../../tests/verdicts/testing/styled.ts";
import { copiedProject, scratchFolder } from "../shared/copied-project.ts";

interface Subject {
  readonly name: string;
  readonly plan: PlanInput;
  /** The head of the function at fault. */
  readonly head?: string;
  project(): Promise<Project>;
}

const SEEDS = { first: 700_000, cheap: 30, costly: 8 };
const SHORT = { swarm: false, duration: 8, faultInterval: 2, rate: 10 };

const ofStore = (mistake: keyof typeof MISTAKES, head: string, faults: string[], programs = {}): Subject => ({
  name: `store/${mistake}`,
  plan: { ...SHORT, system: "programs", faults, ...{ programs } },
  head,
  project: () => copiedProject("styled", MISTAKES[mistake]),
});
const ofRaftKv = (bug: string): Subject => {
  const { workload, plan } = plantedBugs.find(({ name }) => name === bug) ?? {};
  return {
    name: `raftkv/${bug}`,
    plan: { ...plan, workload, bug, duration: 20 },
    project: async () => projectOf({}, "bench"),
  };
};
const ofService = (bug: string, head: string, workload: string, target: string): Subject => ({
  name: `service/${bug}`,
  plan: {
    ...{ system: "mailer", mailer: { bug }, workload, workloadOptions: { withinMs: 5_000 } },
    ...{ swarm: false, faults: ["kill", "pause"], target },
    services: { mail: { latencyMs: 150 } },
  },
  head,
  project() {
    const systemFile = join(scratchFolder(), "system.ts");
    const example = JSON.stringify(resolve("examples/effects/systems.ts"));
    writeFileSync(systemFile, `export { mailer as default } from ${example};`);
    return loadProject({ systemFile });
  },
});

const SUBJECTS: readonly Subject[] = [
  ofStore("leader-reads", "advance(", ["partition", "pause"], { electionMs: 300 }),
  ofStore("local-reads", "serve(", ["partition", "kill"], { messages: "one-way" }),
  ofStore("forgets-log", "constructor(", ["power", "partition"]),
  ofStore("no-failover", "timeOut(", ["clock"]),
  ofStore("never-rejoins", "onAppendEntries(", ["kill"]),
  ofStore("unsynced-snapshot", "saveSnapshot(", ["power"], { snapshotEvery: 5 }),
  ...["read-without-quorum", "quorum-half", "vote-twice", "stale-log-vote", "ack-before-fsync"].map(ofRaftKv),
  ...["follower-reads-locally", "old-leader-obeyed", "vote-not-persisted", "txn-sees-own-puts"].map(ofRaftKv),
  ...["compare-before-log", "watch-drops-unfitting"].map(ofRaftKv),
  ofService("no-key", "async function send(", "jobs", "app"),
  ofService("no-retry", "async function work(", "jobs", "mail"),
  ofService("send-first", "createServer(", "outbox", "app"),
];

/** Calls at fixed times keep the seed of their boot, which has chosen their leader. */
async function failsAgain(plan: Plan, failure: Failure, project: Project): Promise<boolean> {
  const at = plan.script?.[0]?.at ?? 0;
  for (let i = 0; i < SEEDS[resolveAll(plan, project).costly ? "costly" : "cheap"]; i++) {
    const seed = SEEDS.first + i;
    const { result } = await runInMemory(
      { ...plan, ...(plan.scriptSteps ? { seed } : { future: { at, seed } }) },
      project,
    );
    if (sameFailure([failure], result) !== undefined) return true;
  }
  return false;
}

function isIn(head: string, { file, line }: Suspects["blocks"][number]): boolean {
  const above = readFileSync(file, "utf8").split("\n").slice(0, line);
  return (
    above
      .findLast((text) => /^ {0,2}(?!if|for)(async function )?[\w#]+\(.*\{$/.test(text))
      ?.trim()
      .startsWith(head) === true
  );
}

const [pattern = "", ...budgets] = process.argv.slice(2);
const totals = new Map<string, number>();
const count = (what: string): unknown => totals.set(what, (totals.get(what) ?? 0) + 1);
for (const { name, plan: input, head = "", project: load } of SUBJECTS.filter((each) =>
  each.name.match(pattern),
)) {
  const project = await load();
  let first = 0;
  for (const shrinkBudget of budgets.length > 0 ? budgets.map(Number) : [30, 3]) {
    const request = { ...input, system: input.system ? systemOf(input, project) : "raftkv" };
    const { run, shrunk, tracked } = await sweep(request, {
      store: scratchFolder(),
      shrinkBudget,
      first,
      seeds: 60,
    });
    const cause = shrunk?.result.cause;
    count(cause ? "findings" : "not found");
    if (shrunk === undefined || cause === undefined) {
      console.log(`${name}: not found`);
      process.exitCode = 1;
      break;
    }
    first = run?.plan.seed ?? 0;
    const { plan } = shrunk;
    const { script = [], conditions } = tracked?.[0] ?? {};
    console.log([`${name}, ${shrinkBudget} s: ${JSON.stringify(conditions)}`, ...script].join("\n    "));
    const settings = changedSettings(plan, shrinkHintsOf(resolveAll(plan, project)).defaults ?? plan);
    const claims = [
      ...cause.faults.map((each) => ({ ...each, what: each.fault, lacking: withoutFault(plan, each.fault) })),
      ...(cause.settings ?? []).map((each) => ({
        ...each,
        what: each.setting,
        lacking: settings.find(({ text }) => text === each.setting)?.reset(plan) ?? plan,
      })),
    ].filter(({ isNeeded, without }) => isNeeded || without.failed > 0);
    const spared = [...cause.removed, conditions?.needless].filter(Boolean).join(", ");
    for (const { what, isNeeded, lacking } of [
      ...claims,
      ...(spared ? [{ what: spared, isNeeded: false, lacking: plan }] : []),
    ]) {
      const fails = await failsAgain(lacking, cause.failure, project);
      // One failure has proved "does not need", so passes only show that it is rare.
      const outcome = isNeeded
        ? `needs: ${fails ? "FALSE" : "true"}`
        : `does not need: ${fails ? "true" : "too rare to see again"}`;
      console.log(`  ${outcome} (${what})`);
      count(outcome);
      if (isNeeded && fails) process.exitCode = 1;
    }
    if (cause.suspects)
      count(`suspects: ${cause.suspects.blocks.some((block) => isIn(head, block)) ? "right" : "wrong"}`);
  }
}
for (const [what, total] of totals) console.log(`${total} ${what}`);
