/** Every workload that writes notices a server that forgets in the last fault, and passes one that does not. */

import { beforeEach, describe, expect, it, vi } from "vitest";
import { Contents } from "../cluster/disk/contents.ts";
import { fields } from "../core/history/fault-spans.ts";
import { isSeen, LIVENESS } from "../core/result/failure.ts";
import { type Run, run } from "../core/runner/run.ts";
import type { Random } from "../core/runtime/random.ts";
import { oneIn, systemTest } from "../core/testing/thorough.ts";
import { storyOfHistory } from "../reports/explain/story.ts";
import { violationsOf } from "../src/findings/violation.ts";
import { builtins } from "../src/registry.ts";
import { assemble } from "../src/run/assemble.ts";
import { resolve } from "../src/run/resolve.ts";
import { runInMemory } from "../src/run/stored-run.ts";
import { shrink } from "../src/search/shrink/shrink.ts";
import { defineWorkload } from "./defined/define.ts";
import { type Forgets, forgetful } from "./testing/forgetful.ts";
import { type Subject, withLastFault } from "./testing/last-fault.ts";

/** By "client workload". */
const EXCEPTED: Record<string, string> = {
  "etcd none": "writes nothing",
  "none none": "writes nothing",
  "maelstrom echo": "writes nothing",
  "own leader": "writes nothing",
  "jobs jobs": "needs an effects service; its own tests lose a job",
  "outbox outbox": "needs an effects service; its own tests lose a message",
  "watch watch": "sees only changes, and says that a lost write may pass",
  "etcd-server lapse": "needs real nodes, and says that it does not read back",
  "zookeeper-server sequential": "its own tests lose writes on a model of ZooKeeper",
  "zookeeper-server watch": "likewise",
  "zookeeper-server session": "writes only what has to expire",
};

const WRITES =
  /^(write|add|put|enqueue|transfer|generate|insert|inc|increment|broadcast|send|update|proclaim|register)$/;
const calling =
  (name: string): Subject["isWrite"] =>
  ({ f }) =>
    f === name;
const isWrite: Subject["isWrite"] = ({ f, input }) =>
  WRITES.test(f) ||
  (f === "txn" && Array.isArray(input) && input.some(([step]) => step === "w" || step === "append"));

/** What differs from the rule, by "client workload" or by workload. `title` is that of a loss, if not "Lost write". */
const SPECIAL: Record<string, Partial<Subject> & { readonly title?: RegExp }> = {
  append: { title: /^Lost commit/ },
  wr: { title: /^Lost commit/ },
  "txn-list-append": { title: /^Lost commit/ },
  "txn-rw-register": { title: /^Lost commit/ },
  "bank bank": { title: /^Lost commit/ },
  isolation: {
    title: /^Lost commit/,
    isWrite: calling("commit"),
    plan: { workloadOptions: { phenomena: ["dirty read"] } },
  },
  "unique-ids": { title: /^Duplicate id/ },
  "lock lock": { title: /fencing token/, isWrite: calling("acquire") },
  "etcd lock": { title: /./ },
  "pn-counter": { title: /^Lost write|^Excess increment/ },
  quiet: { title: /^Lagging replica/ },
  // A later grant may change nothing.
  rights: { title: /./, isWrite: (_, i, all) => i === all.findIndex(({ f }) => f === "grant") },
  api: {
    title: /./,
    isWrite: ({ input, output }) =>
      fields(fields(input).request ?? null).kind === "put" && "revision" in fields(output ?? null),
  },
};

/** Those of the workload. The built-in store's observers see a loss from inside. */
const verdictsOf = ({ result }: Run) =>
  result.verdicts.filter(({ checker }) => isSeen(checker) && !LIVENESS.has(checker));
const headlineOf = (run: Run) => storyOfHistory(run.history, verdictsOf(run))?.headline;
const omitted = ({ result }: Run) => result.scope?.notCompared.map(({ what }) => what);

// A power loss may keep any part of what was not synced. Here it keeps none.
beforeEach(() => {
  const { powerOff } = Contents.prototype;
  const unlucky = {
    below: () => 0,
    chance: () => false,
    pick: (sizes: number[]) => Math.min(...sizes),
  } as unknown as Random;
  vi.spyOn(Contents.prototype, "powerOff").mockImplementation(function (this: Contents) {
    return powerOff.call(this, unlucky);
  });
});

const registered = builtins.workloads.map(({ name, client = "etcd" }) => ({ client, workload: name }));

it.each(
  oneIn(
    3,
    registered.filter(({ client, workload }) => !(`${client} ${workload}` in EXCEPTED)),
  ),
)("$workload over the client $client", async (named) => {
  const { title = /^Lost write/, ...special } =
    SPECIAL[`${named.client} ${named.workload}`] ?? SPECIAL[named.workload] ?? {};
  const play = await withLastFault({ ...named, isWrite, ...special });
  // One node has no other to compare its hashes with.
  const clean = (await play("nothing")).result.verdicts.filter(({ checker }) => checker !== "replica");
  expect(clean.filter(({ validity }) => validity !== "valid")).toEqual([]);
  expect(headlineOf(await play("everything"))).toMatch(title);
  expect(headlineOf(await play("its last write"))).toMatch(title);
});

const KILL = [
  { at: 2, f: "start-kill", value: { target: "all" } },
  { at: 3, f: "heal-kill" },
];
const CONCLUDE = { at: 4, f: "conclude" };
const base = { system: "forgetful", nodes: 1, concurrency: 1, seed: 1, faults: ["kill"] };

describe("append", () => {
  const APPEND = { at: 1, thread: 0, f: "txn", value: [["append", "k40", 1]] };
  const play = (forgets: Forgets, plan: object) =>
    runInMemory({ ...base, workload: "append", ...plan }, forgetful(forgets));

  it("keeps the signature of its finding", async () => {
    const run = await play("everything", { script: [APPEND, ...KILL, CONCLUDE] });
    expect(violationsOf(run).map(({ signature }) => signature)).toEqual([
      "list-append: G-single-item-process",
    ]);
  });

  systemTest("is shrunk to a script that still shows the loss", async () => {
    const registry = forgetful("everything");
    const input = { ...base, workload: "append", duration: 2, rate: 10, faultInterval: 1 };
    let runs = 0;
    const { plan, size } = await shrink(resolve(input, registry), {
      run: (tried) => run(assemble(tried, registry), { record() {}, messages: false }),
      spent: () => runs++ / 3_000,
    });
    expect(size.operations).toBeLessThan(5);
    expect(headlineOf(await runInMemory(plan, registry))).toMatch(/^Lost commit/);
  });

  it("counts the commits that are gone from a list which has grown since", async () => {
    const txn = (at: number, thread: number, step: unknown[]) => ({ at, thread, f: "txn", value: [step] });
    const script = [
      ...[1, 2, 3, 4, 5].map((n) => txn(1 + n / 10, n % 3, ["append", "k0", n])),
      ...KILL,
      txn(5, 1, ["append", "k0", 7]),
      txn(6, 2, ["r", "k0", null]),
    ];
    const workloadOptions = { consistency: "strong-snapshot-isolation" };
    const run = await play("everything", { script, concurrency: 3, workloadOptions });
    expect(headlineOf(run)).toMatch(/^Lost commit.*5 of 6 lost/);
  });

  it("says so if a script does not read back", async () => {
    const run = await play("everything", { script: [APPEND, ...KILL] });
    expect([run.result.validity, omitted(run)]).toEqual([
      "valid",
      ["atomicity across keys", "the isolation of concurrent transactions", "the final state"],
    ]);
  });

  it.each([
    ["strong-session-serializable", "invalid"],
    ["strong-read-committed", "invalid"],
    ["serializable", "unknown"],
  ])("under %s, a list that stays empty is %s", async (consistency, validity) => {
    const plan = { script: [APPEND, ...KILL, CONCLUDE], workloadOptions: { consistency } };
    expect((await play("everything", plan)).result.validity).toBe(validity);
    expect((await play("nothing", plan)).result.validity).toBe("valid");
  });

  it("reads its retired keys in every round", async () => {
    const plan = { faults: [], duration: 1, roundsPerBoot: 2, workloadOptions: { writesPerKey: 2 } };
    const { result, history } = await play("nothing", plan);
    expect(result).toMatchObject({ validity: "valid", rounds: { run: 2, checked: 2 } });
    const keys = (step: string, from: number) =>
      new Set(
        history.client
          .flatMap(({ input, invokeTime }) => (invokeTime >= from ? (input as string[][]) : []))
          .flatMap(([f, key]) => (f === step ? [key] : [])),
      );
    expect(keys("append", 0).size).toBeGreaterThan(20);
    expect(keys("r", result.phases.final as number)).toEqual(keys("append", 0));
  });
});

describe("a defined workload", () => {
  const notes =
    (hasModel: boolean): NonNullable<Subject["own"]> =>
    (serve) =>
      defineWorkload({
        name: "notes",
        operations: ({ read, write }) => ({
          add: write({
            args: { page: [1, 2, 3] },
            run: (_, { page }) =>
              serve((state) => void Object.assign(state, { [page]: (state[page] ?? 0) + 1 })),
          }),
          count: read({
            args: { page: [1, 2, 3] },
            run: (_, { page }) => serve((state): number => state[page] ?? 0),
          }),
        }),
        ...(hasModel && {
          model: {
            init: 0,
            key: "page",
            step: { add: (n: number) => ({ state: n + 1 }), count: (n: number) => ({ result: n }) },
          },
        }),
      });
  const subject = { workload: "notes", client: "own", isWrite };

  it("with a model reads every object in the end", async () => {
    const play = await withLastFault({ ...subject, own: notes(true) });
    const clean = await play("nothing");
    expect([clean.result.validity, omitted(clean)]).toEqual(["valid", []]);
    expect((await play("its last write")).result.validity).toBe("invalid");
  });

  it("without a model or a final check says that it does not", async () => {
    const play = await withLastFault({ ...subject, own: notes(false) });
    expect(omitted(await play("everything"))).toContain("the final state");
  });
});
