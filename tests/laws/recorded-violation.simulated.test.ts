/**
 * Law: a recorded violation is reported. A run or a campaign is ended at a drawn moment. If a client had had a wrong
 * result by then, the verdict is invalid. If none ever had, it is not, and no run that was cut short counts as a pass.
 */
import { cpSync, existsSync, mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import * as fc from "fast-check";
import { expect, it, vi } from "vitest";
import { reportLostWriteTo } from "../../cluster/full-disk.ts";
import { History } from "../../core/history/history.ts";
import type { PlanInput } from "../../core/plan.ts";
import { checkedJournal } from "../../core/runner/checking.ts";
import { Cutoff } from "../../core/runtime/cutoff.ts";
import { Interrupted } from "../../src/campaign/progress.ts";
import { type CampaignOptions, hunt, suite, sweep, tune } from "../../src/campaigns.ts";
import { FindingRecords } from "../../src/findings/records.ts";
import { builtins } from "../../src/registry.ts";
import { checkersOfPlan } from "../../src/run/assemble.ts";
import { reportOmissionsTo } from "../../src/run/best-effort.ts";
import { resolve } from "../../src/run/resolve.ts";
import { prepare } from "../../src/run/run-plan.ts";
import { runAndStore, runInMemory } from "../../src/run/stored-run.ts";
import { cases } from "./testing/cases.ts";
import { type Bug, DURATION, fillDisk, Witness } from "./testing/cut-store.ts";

const TRIALS = 3;
const BUDGET = 20;

interface Said {
  readonly verdict: string;
  readonly passes: number;
  /** The reports of the failing runs that the verdict leads to. */
  readonly reports: readonly (string | undefined)[];
}

type Options = CampaignOptions & { readonly store: string; readonly budget: number };

function outcomeOf<Outcome>(campaign: Promise<Outcome>): Promise<Outcome> {
  return campaign.catch((error: unknown) => {
    if (error instanceof Interrupted && error.outcome !== undefined) return error.outcome as Outcome;
    throw error;
  });
}

const COMMANDS = {
  async run(plan: PlanInput, options: Options, cutoff: Cutoff): Promise<Said> {
    const { input, project } = prepare(plan, options);
    const { result, report } = await runAndStore(input, project, options.store, { cutoff });
    return { verdict: result.validity, passes: Number(result.validity === "valid"), reports: [report] };
  },
  async suite(base: PlanInput, options: Options): Promise<Said> {
    const file = { name: "s", base: { ...base }, matrices: [{ name: "m", seeds: TRIALS, reruns: 1 }] };
    const { state, cells, tracked = [] } = await outcomeOf(suite(file, options));
    return {
      verdict: state,
      passes: cells[0]?.valid ?? 0,
      reports: tracked.map(({ stored }) => stored?.report),
    };
  },
  async hunt(plan: PlanInput, options: Options): Promise<Said> {
    const { validity, trials, findings } = await outcomeOf(
      hunt({ ...plan, seed: 1 }, { ...options, trials: TRIALS }),
    );
    return { verdict: validity, passes: trials.valid, reports: findings.map(({ stored }) => stored?.report) };
  },
  async sweep(plan: PlanInput, options: Options): Promise<Said> {
    const { validity, seeds, run } = await outcomeOf(
      sweep({ ...plan, swarm: false }, { ...options, seeds: TRIALS, keepGoing: true }),
    );
    return { verdict: validity, passes: seeds.valid, reports: [run?.report] };
  },
  async study(base: PlanInput, options: Options): Promise<Said> {
    const study = {
      name: "t",
      question: "?",
      base: { ...base },
      vary: { rate: [4, 8] },
      metrics: ["latency"],
      seeds: TRIALS,
    };
    const warnings: string[] = [];
    const onEvent: Options["onEvent"] = (event) => event.kind === "warning" && warnings.push(event.message);
    const reports = await outcomeOf(tune(study, { ...options, onEvent })).then(
      ({ rated }) => rated.flatMap(({ standing, stored }) => (standing === "bad" ? [stored?.report] : [])),
      (error: unknown) => {
        if (!(error instanceof Interrupted)) throw error;
        return [...warnings, error.message].flatMap(
          (text) => /broke a guarantee.*report: (\S+)/s.exec(text)?.[1] ?? [],
        );
      },
    );
    return { verdict: reports.length > 0 ? "invalid" : "unknown", passes: 0, reports };
  },
};

const bugs: fc.Arbitrary<Bug> = fc.record({
  kind: fc.constantFrom("wrong read", "lost write"),
  fromTrial: fc.nat(TRIALS - 1),
  fromRequest: fc.nat(4),
});
/** The end comes so many requests or checks after the bug has first shown, or after the start if it is not awaited. */
const moments = fc.oneof(
  {
    weight: 3,
    arbitrary: fc.record({ kind: fc.constant("request"), after: fc.nat(3), awaitsBug: fc.constant(true) }),
  },
  {
    weight: 2,
    arbitrary: fc.record({ kind: fc.constant("request"), after: fc.nat(50), awaitsBug: fc.boolean() }),
  },
  {
    weight: 1,
    arbitrary: fc.record({ kind: fc.constant("check"), after: fc.nat(4), awaitsBug: fc.boolean() }),
  },
);

type End = "budget" | "signal" | "full disk" | "kill";
const NAMES = Object.keys(COMMANDS) as (keyof typeof COMMANDS)[];
/** Each row gets its own cases, so that even the quick form has them all. A simulated trial is simply run again after a kill. */
const ROWS = [
  ...NAMES.flatMap((command) =>
    (["budget", "signal", "full disk"] as End[]).flatMap((end) =>
      ["simulated", "processes"].map((place) => ({ command, end, place })),
    ),
  ),
  ...(["suite", "hunt", "sweep"] as const).map((command) => ({
    command,
    end: "kill" as End,
    place: "processes",
  })),
];

function foldersWith(file: string, store: string): string[] {
  const paths = existsSync(store) ? readdirSync(store, { recursive: true, encoding: "utf8" }) : [];
  return paths.filter((path) => path.endsWith(file)).map((path) => join(store, path, ".."));
}

it.each(ROWS)("a $command on $place that meets a $end reports what it has recorded", async (row) => {
  const { command, end, place } = row;
  reportOmissionsTo(() => {});
  const law = fc.property(fc.option(bugs, { nil: undefined }), moments, async (drawn, moment) => {
    const bug = drawn && command === "run" ? { ...drawn, fromTrial: 0 } : drawn;
    const home = mkdtempSync(join(tmpdir(), "faultline-law-"));
    const [first, copy] = [join(home, "store"), join(home, "copy")];
    const [interruption, cutoff] = [new AbortController(), new Cutoff()];
    let freeDisk = (): void => {};
    const ends = {
      budget: () => [cutoff.cut("budget"), vi.advanceTimersByTime(2_000 * BUDGET)],
      signal: () => [cutoff.cut("interruption"), interruption.abort()],
      "full disk": () => {
        freeDisk = fillDisk();
      },
      // The copy has what a killed process would leave.
      kill: () => [cpSync(first, copy, { recursive: true, verbatimSymlinks: true }), interruption.abort()],
    };
    let left = moment.after;
    let wasProven = false;
    const witness = new Witness(bug, (kind) => {
      if (kind !== moment.kind || (bug && moment.awaitsBug && !witness.hasErred) || left-- !== 0) return;
      // A real run still makes its final reads when a budget ends it.
      wasProven = end === "budget" && place === "processes" ? witness.hasErred : witness.hasProof;
      ends[end]();
    });
    const reads = bug?.kind === "lost write" ? 0 : 0.5;
    const plan = {
      place,
      workload: "set",
      workloadOptions: { reads },
      faults: [],
      nodes: 1,
      rate: 20,
      duration: DURATION,
    };
    const options = {
      store: first,
      config: witness.config,
      budget: BUDGET,
      shrinkBudget: end === "signal" ? 0.2 : 0,
    };
    vi.useFakeTimers({ toFake: ["Date", "setInterval", "clearInterval"] });
    reportLostWriteTo(() => {});
    try {
      // Only a shard of a hunt or a sweep can be resumed.
      const shard = end === "kill" && command !== "suite" && { shard: "1/1" };
      let said = await COMMANDS[command](plan, { ...options, ...shard, signal: interruption.signal }, cutoff);
      const hasEnded = left < 0;
      expect(said.passes).toBeLessThanOrEqual(witness.wholeRuns);
      if (hasEnded && end === "signal" && command !== "run") expect(said.verdict).not.toBe("valid");
      const [resume] = foldersWith(command === "suite" ? "suite.json" : "campaign.json", copy);
      // The bug does not show again, so only the histories that the killed process has left can prove it.
      if (resume)
        said = await COMMANDS[command](
          plan,
          { ...options, config: new Witness(undefined).config, store: copy, resume },
          cutoff,
        );
      const store = resume ? copy : first;

      if (hasEnded && end !== "full disk" ? wasProven : witness.hasProof)
        expect(said.verdict).toBe("invalid");
      if (!witness.hasErred) expect(["valid", "unknown"]).toContain(said.verdict);
      if (hasEnded && end === "full disk") return;
      for (const run of foldersWith("history.jsonl", store))
        expect(readdirSync(run)).toContain("result.json");
      if (said.verdict !== "invalid") return;
      expect(said.reports.some((report) => existsSync(report ?? ""))).toBe(true);
      if (command !== "run" && command !== "study") expect(new FindingRecords(store).ids()).not.toEqual([]);
    } finally {
      freeDisk();
      vi.useRealTimers();
      rmSync(home, { recursive: true, force: true });
    }
  });
  const numRuns = cases({ quick: 2, long: 10 }) * (command === "suite" ? 3 : 1);
  await fc.assert(law, { numRuns, seed: ROWS.indexOf(row), plugins: [fc.unbiased()], endOnFailure: true });
});

it("a correct store is not convicted, at whichever event its run is cut short", async () => {
  const workloads = fc.constantFrom("register", "set", "counter", "lock", "watch", "bank");
  const law = fc.property(workloads, fc.nat(1_000), async (workload, seed) => {
    const faults = { faults: ["kill", "partition"], faultInterval: 1, availability: { recovery: 20 } };
    const plan = resolve({ workload, seed, nodes: 3, duration: 3, rate: 8, ...faults }, builtins);
    const { history, result } = await runInMemory(plan, builtins);
    fc.pre(result.validity !== "invalid");
    const checkers = Object.values(checkersOfPlan(plan)).flat();
    for (const { index } of history.events) {
      const { validity, summary } = checkedJournal(
        new History(history.events.slice(0, index)),
        checkers,
        plan,
      );
      expect(validity, summary).toBe("unknown");
    }
  });
  await fc.assert(law, { numRuns: cases({ quick: 3, long: 15 }), endOnFailure: true });
});
