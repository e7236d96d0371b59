/** The rule for reads that may be stale, in whole runs of each workload on a store with three masters. */
import { describe, expect, it } from "vitest";
import { request } from "../cluster/simulator/models/rpc.ts";
import type { PlanInput } from "../core/plan.ts";
import type { Run } from "../core/runner/run.ts";
import { scripted, scriptOf } from "../core/script/recorded.ts";
import type { Step } from "../core/script/steps.ts";
import { storyOfHistory } from "../reports/explain/story.ts";
import { replicaTable } from "../reports/pages/replica-table.ts";
import { defineWorkload } from "./defined/define.ts";
import { type Behaviour, type Entry, playOnMasters as play } from "./testing/masters.ts";

const headline = ({ history, result }: Run) => storyOfHistory(history, result.verdicts)?.headline;
const names = ({ result }: Run) =>
  result.verdicts.flatMap(({ anomalies }) => anomalies.map(({ name }) => name));
const doubts = ({ result }: Run) => result.verdicts.filter(({ validity }) => validity !== "valid");
const steps = (...script: Step[]) => ({ script, scriptTiming: "exact" }) as PlanInput;
const DIVERGENCE = /^Replica divergence: in the end, /;
const LATER = "a later divergence of the replicas";

/** From a second of the run on, n3 shows nothing whenever `isWrong` says so. */
const emptyOnN3 = (isWrong: (second: number) => boolean): Behaviour => ({
  shows: (node, entries, second) => (node === "n3" && isWrong(second) ? [] : entries),
});

describe.each(["register", "set", "counter"])("%s", (kind) => {
  it.each([0, 8, 25])("passes a store that converges after %d s, and then stops reading", async (seconds) => {
    const run = await play(kind, { delay: () => seconds * 1_000 });
    expect(doubts(run)).toEqual([]);
    expect(run.result.scope?.checked.map(({ what }) => what)).toContain("convergence");
    expect(run.result.counts.virtualSeconds).toBeLessThan(seconds === 0 ? 9 : seconds + 18);
  });

  it("waits for a store that works off a backlog, and is unknown if that takes too long", async () => {
    const plan = {
      concurrency: 1,
      rate: 6,
      workloadOptions: kind === "register" ? { read: 0, delete: 0 } : { reads: 0 },
    };
    expect(doubts(await play(kind, { gap: 5_000 }, plan))).toEqual([]);
    const { result } = await play(kind, { gap: 20_000 }, plan);
    expect(result.validity).toBe("unknown");
    const [, more] = /still changing .* --set workloadOptions.settleMs=(\d+)/.exec(result.summary) ?? [];
    const workloadOptions = { ...plan.workloadOptions, settleMs: Number(more) };
    expect(doubts(await play(kind, { gap: 20_000 }, { ...plan, workloadOptions }))).toEqual([]);
  });

  it.each<[string, Behaviour, PlanInput]>([
    ["never gets the writes of others", { ignores: (node) => node === "n3" }, {}],
    ["has no client thread of its own", emptyOnN3(() => true), { concurrency: 2 }],
    ["agrees at first, and differs later", emptyOnN3((second) => second > 5), {}],
    ["differs in the first of several rounds", emptyOnN3(() => true), { roundsPerBoot: 3 }],
    [
      "differs later than usual, within settleMs",
      emptyOnN3((second) => second > 18),
      { workloadOptions: { settleMs: 20_000 } },
    ],
  ])("finds a replica that %s", async (_, behaviour, plan) => {
    const run = await play(kind, behaviour, plan);
    expect(headline(run)).toMatch(DIVERGENCE);
    expect(replicaTable(run)?.text.match(/<td>n\d<\/td><td><code>/g)).toHaveLength(3);
  });

  it.each([0.5, 1, 3])("finds a replica that flips every %d s", async (period) => {
    const run = await play(
      kind,
      emptyOnN3((second) => Math.floor(second / period) % 2 === 0),
    );
    expect(headline(run)).toMatch(DIVERGENCE);
  });

  it("finds a divergence again in the script that shrinking starts from", async () => {
    const behaviour = emptyOnN3(() => true);
    const { history } = await play(kind, behaviour, { concurrency: 3 });
    const { script } = scripted({ faults: [] } as never, scriptOf(history, 3, Infinity));
    expect(names(await play(kind, behaviour, { concurrency: 3, script } as PlanInput))).toContain(
      "diverged nodes",
    );
  });

  it("does not compare a node that stops answering, and says so", async () => {
    const shows = (node: string, entries: Entry[], second: number) =>
      node === "n3" && second > 6 ? undefined : entries;
    const verdictAfter = async (delay: number) => {
      const { result } = await play(kind, { shows, delay: () => delay });
      return result.verdicts.find(({ checker }) => checker === "convergence");
    };
    const notCompared = [{ what: "the final state of n3" }, { what: LATER }];
    expect(await verdictAfter(0)).toMatchObject({ validity: "valid", notCompared });
    expect(await verdictAfter(8_000)).toMatchObject({
      validity: "unknown",
      reason: expect.stringContaining("n3 then stopped answering"),
    });
  });

  it("finds a loss on which all replicas agree, also after they had the write", async () => {
    const run = await play(kind, { shows: (_, entries, second) => (second > 4 ? [] : entries) });
    expect(names(run)).toContain(
      { register: "lost write", set: "lost element", counter: "value below the bounds" }[kind],
    );
    expect(names(run)).not.toContain("diverged nodes");
  });

  it("finds a value that nobody wrote, on which all replicas agree", async () => {
    const made = [{ key: "r0", value: 987_654, stamp: 0 }];
    const run = await play(kind, {
      shows: (_, entries, second) => (second > 2 ? [...made, ...entries] : entries),
    });
    expect(names(run)).toContain(
      { register: "value never written", set: "unexpected element", counter: "value above the bounds" }[kind],
    );
  });

  it("passes a write of unknown outcome that lands during the final reads", async () => {
    const f = kind === "register" ? "write" : "add";
    const behaviour: Behaviour = { holds: ({ value }) => (value === 2 ? 4_000 : 0), delay: () => 3_000 };
    const run = await play(kind, behaviour, {
      ...steps({ f, value: 1 }, { f, value: 2, optional: true }),
      timeout: 1,
    });
    expect(run.history.client.filter(({ type }) => type === "info")).toHaveLength(1);
    const reads = run.history.byFunction("read").filter(({ key }) => key === undefined || key === "r0");
    expect(reads.at(-1)?.output).not.toEqual(reads[0]?.output);
    expect(doubts(run)).toEqual([]);
  });

  it("passes rounds with faults", async () => {
    const plan = { faults: ["partition", "pause"], faultInterval: 1, duration: 4, roundsPerBoot: 2 };
    const { result } = await play(kind, { delay: () => 2_000 }, plan);
    expect([result.validity, result.rounds]).toEqual(["valid", { run: 2, checked: 2 }]);
  });
});

it.each(["eventual", "sequential"])(
  "compares the nodes after concurrent writes under %s",
  async (consistency) => {
    const plan = { ...steps({ f: "write", key: "r0", on: "all" }), workloadOptions: { consistency } };
    const delay = () => 100;
    expect(doubts(await play("register", { delay }, plan))).toEqual([]);
    expect(headline(await play("register", { delay, byArrival: true }, plan))).toMatch(
      /r0 is \d on n1.* but \d on n/,
    );
  },
);

it.each(["register", "set"])("takes a delete that one node lacks for a divergence in %s", async (kind) => {
  const run = await play(
    kind,
    { ignores: (node, { value }) => node === "n3" && value === null },
    kind === "set"
      ? steps({ f: "add", value: 7, on: "n1" }, { f: "delete", value: 7, on: "n1" })
      : steps({ f: "write", value: 7, on: "n1" }, { f: "delete", on: "n1" }),
  );
  expect(headline(run)).toMatch(
    /in the end, (element 7 is on n3, but not on n1 and n2|r0 is null on n1 and n2, but 7 on n3)/,
  );
});

const omitted = ({ result }: Run, what: string) =>
  result.scope?.notCompared.find((each) => each.what === what);

it("says for how long the agreement was watched, and how to watch it for longer", async () => {
  const behaviour = emptyOnN3((second) => second > 40);
  const brief = await play("set", behaviour);
  expect(doubts(brief)).toEqual([]);
  expect(omitted(brief, LATER)?.why).toMatch(/agreed for 5 s$/);
  const [, settleMs] = /settleMs=(\d+)/.exec(omitted(brief, LATER)?.remedy ?? "") ?? [];
  const long = await play("set", behaviour, { workloadOptions: { settleMs: Number(settleMs) } });
  expect(headline(long)).toMatch(DIVERGENCE);
});

describe.each(["log", "list-append", "rw-register", "transaction"])("the client %s", (kind) => {
  // One writer keeps a log in order. The final reads must still reach the nodes that have no thread.
  const plan = { concurrency: kind === "transaction" ? 2 : 1 };
  const patient = { ...plan, workloadOptions: { settleMs: 20_000 } };

  it("passes a store that converges after 8 s", async () => {
    const run = await play(kind, { delay: () => 8_000 }, kind === "log" ? patient : plan);
    expect(doubts(run)).toEqual([]);
    expect(run.result.scope?.checked.map(({ what }) => what)).toContain("convergence");
    expect(omitted(run, LATER)?.remedy).toContain("settleMs");
  });

  it("finds a replica that never gets the writes of others", async () => {
    const run = await play(kind, { ignores: (node) => node === "n3" }, plan);
    expect(names(run)).toContain("diverged nodes");
    expect(replicaTable(run)?.text).toContain("<td>n3</td><td><code>");
  });

  it("finds a later divergence within settleMs", async () => {
    const behaviour = emptyOnN3((second) => second > 15);
    expect(doubts(await play(kind, behaviour, plan))).toEqual([]);
    expect(names(await play(kind, behaviour, patient))).toContain("diverged nodes");
  });
});

it("finds a message of unknown outcome that only some nodes of a log have", async () => {
  const send = (message: number) => ({ f: "send", value: [["send", "k0", message]], optional: true });
  const plan = { ...steps(send(1), send(2)), timeout: 1, workloadOptions: { settleMs: 10_000 } };
  const holds = ({ value }: Entry) => (value === 2 ? 2_000 : 0);
  expect(doubts(await play("log", { holds }, plan))).toEqual([]);
  const run = await play("log", { holds, ignores: (node, { value }) => node === "n3" && value === 2 }, plan);
  expect(headline(run)).toMatch(/element 2 of k0 is on n1 and n2, but not on n3/);
});

describe("a defined workload whose final check holds on every node", () => {
  function playDefined(behaviour: Behaviour, stateOf = (values, _node) => values, more = {}): Promise<Run> {
    let stamp = 0;
    const workload = defineWorkload({
      name: "puts",
      operations: ({ write }) => ({
        put: write({ run: (context) => request(context, "write", `k${++stamp}`, stamp, stamp) }),
      }),
      final: {
        read: async (context) =>
          stateOf(
            (await request(context, "read", null)).map(({ value }) => value),
            context.node,
          ),
        check: () => true,
      },
      ...more,
    });
    return play("log", behaviour, {}, workload);
  }
  const isolated: Behaviour = { ignores: (node) => node === "n3" };

  it("passes if the nodes converge, and fails if they do not", async () => {
    const slow = await playDefined({ delay: () => 8_000 });
    expect(doubts(slow)).toEqual([]);
    expect(omitted(slow, LATER)).toMatchObject({
      why: expect.stringMatching(/for 1 s$/),
      remedy: expect.stringContaining("stableMs"),
    });
    const run = await playDefined(isolated);
    expect(headline(run)).toMatch(DIVERGENCE);
    expect(replicaTable(run)?.text.match(/<td>n\d<\/td><td><code>/g)).toHaveLength(3);
  });

  it("waits for as long as intended.staleMs allows", async () => {
    expect(
      doubts(await playDefined({ delay: () => 50_000 }, undefined, { intended: { staleMs: 60_000 } })),
    ).toEqual([]);
  });

  it("names what it does not compare", async () => {
    const cases = {
      "the order of lists in the final state": () =>
        playDefined({}, (values, node) => (node === "n3" ? values.reverse() : values)),
      "final.node": () =>
        playDefined({}, (values, node) => ({ values, node }), { intended: { varying: ["final.node"] } }),
      "the final states of the replicas": () => playDefined(isolated, undefined, { compareEndState: false }),
    };
    for (const [what, start] of Object.entries(cases)) {
      const run = await start();
      expect([run.result.validity, omitted(run, what)?.what]).toEqual(["valid", what]);
    }
  });
});
