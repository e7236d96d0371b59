/** Scripts whose calls go to a cut-off node that first waits for its peers, and then serves alone or refuses. */
import { expect, it } from "vitest";
import { simulatedBackend } from "../../cluster/simulator/backend.ts";
import { DefiniteError } from "../../core/client.ts";
import { MILLISECOND } from "../../core/runtime/runtime.ts";
import { wait } from "../../core/runtime/wait.ts";
import { presenceOf } from "../../src/findings/presence.ts";
import { variationInWords } from "../../src/findings/timings.ts";
import { projectOf } from "../../src/project/config.ts";
import { runInMemory } from "../../src/run/stored-run.ts";

/** The store lives in the clients. The scripts call n1 only while it is cut off, and the slow calls are those of a step. */
async function play(workload, steps, { delayMs = 300, isSplit = true, slowCalls = 1, ...plan } = {}) {
  const shared = { isHeld: false, values: new Map() };
  const on = async ({ node, runtime }) => {
    const isSlow = node === "n1" && slowCalls-- > 0;
    await wait(runtime, (isSlow ? delayMs : 1) * MILLISECOND);
    // The node learns of the heal while the call waits.
    if (isSlow && shared.isHealed) return shared;
    if (isSlow && !isSplit) throw new DefiniteError("no quorum");
    return isSlow ? { isHeld: false, values: new Map() } : shared;
  };
  const clients = {
    lock(context) {
      let store = shared;
      return {
        async acquire() {
          store = await on(context);
          return !store.isHeld && Object.assign(store, { isHeld: true }).isHeld;
        },
        release: async () => void Object.assign(store, { isHeld: false }),
      };
    },
    register: (context) => ({
      read: async (key) => (await on(context)).values.get(key) ?? null,
      async write(key, value) {
        (await on(context)).values.set(key, value);
        shared.isHealed ||= key === "healed";
      },
    }),
  };
  const system = { name: "split", node() {}, async ready() {}, clients };
  const project = { ...projectOf({}, "test"), systems: [system], backends: [simulatedBackend] };
  const script = [{ fault: "partition", target: "n1", optional: true }, ...steps];
  return runInMemory({ system: "split", workload, nodes: 3, seed: 1, timeout: 1, script, ...plan }, project);
}

const LOCK = [{ f: "acquire", on: "n2" }, { f: "try", on: "n1" }, { f: "release" }];
const REGISTER = [
  { f: "write", key: "x", on: "n1" },
  { f: "read", key: "x", on: "n2" },
];
const overtaken = ({ result }) =>
  result.scope.notTried.filter(({ what }) => what.endsWith("before the next step"));

it.each([1, 5, 7])("lets the call end before the next call, with seed %i", async (seed) => {
  expect((await play("lock", LOCK, { seed })).result.summary).toContain("two holders at once");
  const [write, read] = (await play("register", REGISTER, { seed })).history.client;
  expect([write.node, write.completeIndex < read.invokeIndex]).toEqual(["n1", true]);
});

it.each([{}, { scriptTiming: "exact" }, { delayMs: 800 }])(
  "passes a store that refuses, with %j",
  async (plan) => {
    const run = await play("lock", LOCK, { isSplit: false, ...plan });
    expect([run.result.validity, run.result.vacuous, overtaken(run)]).toEqual(["valid", false, []]);
  },
);

it.each([{ scriptTiming: "exact" }, { delayMs: 800 }])(
  "does not count an overtaken grant, with %j",
  async (plan) => {
    const { result } = await play("lock", LOCK, plan);
    expect(result).toMatchObject({ validity: "valid", vacuous: true });
    expect(result.summary).toMatch(/step 3 of the script \(try\).* step 4 overtook it .*\{ wait: [12] \}/);
  },
);

it("leaves a call that hangs pending for the later steps", async () => {
  const [write, read] = (await play("register", REGISTER, { delayMs: 5_000 })).history.client;
  expect(read.completeIndex).toBeLessThan(write.completeIndex);
});

it("names a call that a heal has overtaken", async () => {
  const steps = [LOCK[0], LOCK[1], { heal: "all" }, { wait: 1 }, LOCK[2]];
  const run = await play("lock", steps, { isSplit: false });
  expect(run.result.vacuous).toBe(false);
  expect(overtaken(run)).toMatchObject([
    {
      what: "step 3 of the script (try) before the next step",
      remedy: expect.stringContaining("{ wait: 1 }"),
    },
  ]);
});

it("sends a step under its fault, although many earlier calls hang at the node", async () => {
  const steps = [{ ...REGISTER[0], times: 1_010 }, { f: "read", key: "x", on: "n1" }, { heal: "all" }];
  const { history } = await play("register", steps, { delayMs: 5_000, slowCalls: 1_005 });
  const heal = history.nemesis.find(({ f }) => f === "heal-partition");
  expect(history.byFunction("read")[0].invokeIndex).toBeLessThan(heal.index);
});

/** Rechecks a stale read on the cut-off node, whose script heals the partition right after it has sent the read. */
async function recheck(store, last = []) {
  const script = [
    { fault: "partition", target: "n1", optional: true },
    { f: "write", key: "x", on: "n2" },
    { f: "read", key: "x", on: "n1" },
    { heal: "all" },
    { f: "write", key: "healed", on: "n2" },
    ...last,
  ];
  const plan = { script, seed: 1, timeout: 1 };
  const presence = await presenceOf([{ plan, failed: 20, runs: 20 }], {
    run: (varied) => play("register", [], { ...store, ...varied, scriptTiming: "exact" }),
    shows: ({ result }) => result.validity === "invalid",
    keepsTimings: true,
  });
  return { ...presence, words: presence.failing && variationInWords(plan, presence.failing) };
}

it("does not take a slower stale read for a fix", async () => {
  expect(await recheck({})).toMatchObject({ state: "there", runs: 2, words: "a wait of 1 s after step 3" });
});

it("confirms the fix of a store whose call hangs until the heal", async () => {
  expect(await recheck({ delayMs: 5_000 })).toMatchObject({ state: "gone", counted: 10, runs: 20 });
});

it("adds no wait that could contradict a later step", async () => {
  const last = [{ f: "read", key: "x", on: "n2", at: 0.5 }];
  expect(await recheck({ delayMs: 800, isSplit: false }, last)).toMatchObject({
    state: "gone",
    counted: 10,
    runs: 10,
  });
});
