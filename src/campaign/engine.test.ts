import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, expect, it, onTestFinished, vi } from "vitest";
import type { PlanInput } from "../../core/plan.ts";
import { Cutoff } from "../../core/runtime/cutoff.ts";
import { builtins } from "../registry.ts";
import { Gate } from "../run/gate/gate.ts";
import { runInMemory } from "../run/stored-run.ts";
import { WHOLE } from "../settings/shard.ts";
import { conduct, type Engine, type Journal } from "./engine.ts";
import { OutOfTime, type TrialKind } from "./executor/executor.ts";
import { openExecutor } from "./executor/open.ts";
import { awaitTrial } from "./executor/patience.ts";
import { hunts } from "./hunt/campaign.ts";
import { observe } from "./observation/observation.ts";
import { Interrupted } from "./progress.ts";
import { search } from "./recheck/search.ts";
import type { CampaignEvent, Session } from "./session.ts";
import { suiteTrial } from "./suite/trial-kind.ts";

afterEach(() => vi.useRealTimers());

const session: Session = {
  project: builtins,
  gate: new Gate(builtins),
  store: "store",
  search,
  notify: () => {},
};

/** Counts to `planned`, a trial for each number. */
function counting(planned: number, trial: (n: number) => Promise<void> = async () => {}) {
  const seen: number[] = [];
  return {
    plans: [],
    get tally() {
      return { done: seen.length, planned, invalid: 0, broken: 0 };
    },
    absorb: (n: number) => void seen.push(n),
    next: ({ record }: Engine<number>) =>
      seen.length < planned ? trial(seen.length).then(() => record(seen.length)) : undefined,
    conclude: async () => seen,
  };
}

function journal(seconds = 0): Journal<number> & { entries: number[]; isFinished: boolean } {
  return {
    path: "campaign",
    started: "",
    resume: "the command",
    entries: [],
    isFinished: false,
    replay(ledger) {
      for (const entry of this.entries) ledger.absorb(entry);
      return { seconds, cpuSeconds: 0 };
    },
    append(entry) {
      this.entries.push(entry);
    },
    finish() {
      this.isFinished = true;
    },
  };
}

it("records the trial that an interruption has met, begins no other, and resumes to the same end", async () => {
  const [written, interruption] = [journal(), new AbortController()];
  const cut = counting(4, async (n) => {
    if (n === 2) interruption.abort("why");
    await new Promise(setImmediate);
  });
  const error = await conduct(cut, { ...session, signal: interruption.signal }, written).catch((e) => e);
  expect(error).toBeInstanceOf(Interrupted);
  expect(error).toMatchObject({ progress: { done: 3, planned: 4 }, resume: "the command", cause: "why" });
  expect(written).toMatchObject({ entries: [0, 1, 2], isFinished: false });
  expect(await conduct(counting(4), session, written)).toEqual([0, 1, 2, 3]);
  expect(written).toMatchObject({ entries: [0, 1, 2, 3], isFinished: true });
});

it("counts the time before an interruption towards the budget", async () => {
  expect(await conduct({ ...counting(4), budget: 100 }, session, journal(100))).toEqual([]);
});

it("does not take the budget for the time that is left before a trial has ended", async () => {
  const interruption = new AbortController();
  const stuck = counting(1, async () => {
    interruption.abort();
    throw new OutOfTime();
  });
  const error = await conduct({ ...stuck, budget: 7_200 }, { ...session, signal: interruption.signal }).catch(
    (e) => e,
  );
  expect(error.progress).toMatchObject({ done: 0, planned: 1, budget: 7_200, secondsLeft: undefined });
});

it("reports a violation once as unconfirmed, once as dismissed, and once when a stored run has it", async () => {
  const sightings = [
    { signatures: ["a"] },
    { signatures: ["a", "b"] },
    { signatures: ["a", "d"], isDismissed: true },
    { signatures: ["a"] },
    { signatures: ["a", "c"], report: "first" },
    { signatures: ["a"], report: "second" },
    { signatures: ["c"] },
  ];
  const events: CampaignEvent[] = [];
  const campaign = { ...counting(sightings.length), sightingIn: (n: number) => sightings[n] };
  await conduct(campaign, { ...session, notify: (event) => events.push(event) });
  expect(events.filter(({ kind }) => kind === "sighted")).toMatchObject([
    { signatures: ["a"], state: "unconfirmed" },
    { signatures: ["b"], state: "unconfirmed" },
    { signatures: ["a"], state: "dismissed" },
    { signatures: ["a", "c"], state: "confirmed", report: "first" },
  ]);
});

it("warns of a suspicion that an interruption has left undecided", async () => {
  const interruption = new AbortController();
  const events: CampaignEvent[] = [];
  const campaign = {
    ...counting(1),
    async next({ sight }: Engine<number>) {
      sight({ signatures: ["open", "harmless"] });
      sight({ signatures: ["harmless"], isDismissed: true });
      interruption.abort();
    },
  };
  const notify = (event: CampaignEvent) => void events.push(event);
  await expect(conduct(campaign, { ...session, signal: interruption.signal, notify })).rejects.toThrow(
    "interrupted",
  );
  expect(events.filter(({ kind }) => kind === "warning")).toMatchObject([
    { message: expect.stringMatching(/^open was neither confirmed nor dismissed/) },
  ]);
});

/** Gives a hunt of the built-in store an executor that does `run`, until no trial is due. */
async function huntWith(run: () => Promise<unknown>, remaining = () => 1) {
  const settings = { input: { workload: "set", faults: [] }, seed: 1, keepGoing: true, corpus: false };
  const store = mkdtempSync(join(tmpdir(), "faultline-engine-"));
  onTestFinished(() => rmSync(store, { recursive: true }));
  const hunt = hunts.open(settings, { ...session, store }, { started: "", shard: WHOLE });
  const spent = () => ({ seconds: 0, cpuSeconds: 0 });
  const engine = { executor: { run, machines: 1 }, spent, remaining, record: (e) => hunt.absorb(e) };
  for (
    let trial = hunt.next(engine);
    trial !== undefined;
    trial = remaining() > 0 ? hunt.next(engine) : undefined
  )
    await trial;
  return hunt.conclude(spent());
}

it("ends a trial in its middle once the budget is used up, and concludes without it", async () => {
  vi.useFakeTimers({ toFake: ["Date", "setInterval", "clearInterval"] });
  const endless = { workload: "set", nodes: 1, faults: [], duration: 1_000_000 };
  const next = ({ executor, record }: Engine<number>) => {
    setImmediate(() => vi.advanceTimersByTime(20_000));
    return executor.run(suiteTrial, endless).then(() => record(1));
  };
  expect(await conduct({ ...counting(1), budget: 10, next }, session)).toEqual([]);
});

it.each([
  ["gives up a trial that ignores the cut", 500, expect.any(OutOfTime)],
  ["waits for a trial that has meanwhile found a failure to store", 60_000, "stored"],
])("%s", async (_, laterPatience, outcome) => {
  vi.useFakeTimers();
  const cutoff = new Cutoff();
  const patience = vi.fn(() => laterPatience).mockReturnValueOnce(500);
  const trial = new Promise((resolve) => setTimeout(resolve, 30_000, "stored"));
  const awaited = awaitTrial(() => trial, cutoff, patience).catch((error) => error);
  cutoff.cut("budget");
  await vi.runAllTimersAsync();
  expect(await awaited).toEqual(outcome);
});

it.each([
  [3, 1, { validity: "unknown", reason: expect.stringContaining("--budget 5m") }],
  [10, 1, { validity: "valid", rounds: 10 }],
  [3, 4, { validity: "valid", rounds: 12 }],
])("decides a hunt whose budget allowed %i trials of %i rounds", async (trials, rounds, verdict) => {
  const seen = observe(
    "set",
    await runInMemory({ workload: "set", nodes: 1, faults: [], duration: 1 }, builtins),
  );
  const run = vi.fn(async () => ({ ...seen, rounds: { run: rounds, checked: rounds } }));
  expect(await huntWith(run, () => trials - run.mock.calls.length)).toMatchObject(verdict);
});

it("ends a hunt whose first trials all break", async () => {
  expect(await huntWith(() => Promise.reject(new Error("out of order")))).toMatchObject({
    validity: "broken",
    broken: [{ summary: "out of order", trials: 3 }],
  });
});

it("cuts a run that is no longer needed, once it has booted, and goes on with other runs", async () => {
  const executor = await openExecutor(session, { plans: [] }, "");
  const causes: TrialKind<PlanInput, unknown[]> = {
    name: "causes",
    task: (plan) => plan,
    async run(_, { cutoff }) {
      const booting = cutoff?.cause;
      cutoff?.onMilestone("recording");
      return [booting, cutoff?.cause];
    },
  };
  expect(await executor.run(causes, {}, undefined, AbortSignal.abort())).toEqual([null, "interruption"]);
  expect(await executor.run(causes, {})).toEqual([null, null]);
});
