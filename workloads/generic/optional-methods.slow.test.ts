/** Deletes, repeated requests, renewals and regular scans: each passes a correct store and finds a planted mistake. */
import { describe, expect, it } from "vitest";
import { Budget } from "../../core/checker.ts";
import type { Run } from "../../core/runner/run.ts";
import type { Step } from "../../core/script/steps.ts";
import { certify } from "../../reports/certificate/certificate.ts";
import { storyOfHistory } from "../../reports/explain/story.ts";
import { play, type Setting } from "../testing/optional-store.ts";
import { genericCounter } from "./counter.ts";

const anomalies = ({ result }: Run) => result.verdicts.flatMap((verdict) => verdict.anomalies);
const names = (run: Run) => anomalies(run).map(({ name }) => name);
const doubts = ({ result }: Run) => result.verdicts.filter(({ validity }) => validity !== "valid");
const succeeded = ({ history }: Run, f: string) => history.byFunction(f).filter(({ type }) => type === "ok");
const headline = ({ history, result }: Run) => storyOfHistory(history, result.verdicts)?.headline;
const scripted = (...script: Step[]) => ({ script }) as Setting;
const PAUSES: Setting = { faults: ["pause"], faultInterval: 1, timeout: 0.1 };

describe("a correct store", () => {
  it.each([
    ["register", {}, ["delete", "repeat"]],
    ["register", { consistency: "sequential" }, ["delete", "repeat"]],
    ["register", { consistency: "eventual" }, ["delete", "repeat"]],
    ["set", {}, ["delete", "repeat"]],
    ["set", { consistency: "regular" }, ["delete", "repeat"]],
    ["set", { consistency: "eventual" }, ["delete", "repeat"]],
    ["counter", {}, ["repeat"]],
    ["counter", { consistency: "regular" }, ["repeat"]],
    ["queue", {}, ["repeat"]],
    ["log", {}, ["repeat"]],
    ["bank", {}, ["repeat"]],
    ["lock", {}, ["renew"]],
  ])("passes %s with %j and %j, also when requests time out", async (kind, workloadOptions, functions) => {
    const run = await play(kind, { ...PAUSES, workloadOptions });
    expect(doubts(run)).toEqual([]);
    expect(run.history.client.some(({ type }) => type === "info")).toBe(true);
    for (const f of functions) expect(succeeded(run, f).length, f).toBeGreaterThan(0);
  });
});

describe("a delete", () => {
  it.each(["linearizable", "sequential"])("that is undone is found under %s", async (consistency) => {
    const run = await play("register", { mistake: "undeletes", workloadOptions: { consistency } });
    expect(headline(run)).toMatch(/^Deleted key returned: r\d had its old value \d+ after it was deleted/);
  });

  it("that is undone is a lost write under eventual, and has a certificate otherwise", async () => {
    const steps = scripted({ f: "write" }, { f: "delete" }, { fault: "pause", duration: 1 }, { wait: 2 });
    const setting = { ...steps, faults: ["pause"], mistake: "undeletes" } satisfies Setting;
    const eventual = await play("register", { ...setting, workloadOptions: { consistency: "eventual" } });
    expect(anomalies(eventual)).toMatchObject([{ name: "lost write", facts: { newerValue: null } }]);
    const { history, result } = await play("register", setting);
    const verdict = result.verdicts.find(({ checker }) => checker === "linearizable");
    const [anomaly] = verdict?.anomalies ?? [];
    expect(verdict && anomaly && certify(history, verdict, anomaly)).toBeDefined();
  });

  it.each(["linearizable", "regular", "eventual"])("of a set's element must last under %s", async (level) => {
    const run = await play("set", { mistake: "undeletes", workloadOptions: { consistency: level } });
    expect(new Set(names(run))).toEqual(new Set(["deleted element"]));
  });

  it("may be followed by another add of the element in a script", async () => {
    const again = ["add", "delete", "add", "delete"].map((f) => ({ f, value: 7 }));
    const steps = scripted(...again, { wait: 1 }, { f: "read" });
    expect(doubts(await play("set", steps))).toEqual([]);
    expect(names(await play("set", { ...steps, mistake: "undeletes" }))).toEqual(["deleted element"]);
  });

  it("is a step without a value", async () => {
    const register = scripted(
      { f: "write", key: "r1" },
      { f: "delete", key: "r1" },
      { f: "read", expect: null },
    );
    expect(doubts(await play("register", register))).toEqual([]);
    const set = scripted({ f: "add", value: 7 }, { f: "add" }, { f: "delete" }, { f: "read", expect: [7] });
    expect(doubts(await play("set", set))).toEqual([]);
  });
});

describe("a repeated request", () => {
  it.each(["counter", "register", "set", "queue", "log"])(
    "that %s applies twice is explained",
    async (kind) => {
      const run = await play(kind, { mistake: "forgets-ids", workloadOptions: { repeats: 0.6 } });
      expect(headline(run)).toMatch(/^Request applied twice: /);
      expect(run.result.remarks?.join()).toContain("repeats=0");
    },
  );

  it("that a bank applies twice is found", async () => {
    expect(names(await play("bank", { mistake: "forgets-ids" }))).toEqual(["impossible balances"]);
    const steps = scripted({ f: "transfer" }, { wait: 2 }, { f: "repeat" });
    const run = await play("bank", { ...steps, mistake: "forgets-ids" });
    expect(headline(run)).toMatch(/^Request applied twice: transfer/);
  });

  it("goes to other nodes, at once and seconds later, within repeatWithinMs", async () => {
    const { history } = await play("set", {
      nodes: 2,
      workloadOptions: { repeatWithinMs: 6_000, deletes: 0 },
    });
    const pairs = history.byFunction("repeat").map((again) => {
      const first = history.byFunction("add").find(({ input }) => input === Object(again.input).value);
      return {
        delay: (again.invokeTime - Number(first?.invokeTime)) / 1e9,
        moved: first?.node !== again.node,
      };
    });
    const delays = pairs.map(({ delay }) => delay);
    expect(Math.min(...delays)).toBeLessThan(0.1);
    expect(Math.max(...delays)).toBeGreaterThan(1);
    expect(delays.filter((delay) => delay > 3.2 && (delay < 4.8 || delay > 5.9))).toEqual([]);
    expect(pairs.some(({ moved }) => moved)).toBe(true);
  });

  it("as a step is the script's latest write, and not one with which the script has waited", async () => {
    const steps = scripted({ f: "add" }, { wait: 2 }, { until: "writable" }, { f: "repeat" }, { f: "read" });
    expect(doubts(await play("counter", steps))).toEqual([]);
    expect(names(await play("counter", { ...steps, mistake: "forgets-ids" }))).toContain(
      "value above the bounds",
    );
  });

  it("may be applied again after repeatWithinMs", async () => {
    const steps = scripted({ f: "add" }, { wait: 2 }, { f: "repeat" }, { f: "read" });
    const workloadOptions = { repeatWithinMs: 900 };
    const { result } = await play("counter", { ...steps, mistake: "forgets-ids", workloadOptions });
    expect(result.validity).toBe("valid");
    expect(result.scope?.notCompared).toMatchObject([{ what: "late repetitions" }]);
  });

  it("convicts only of other mistakes if its id is guessed from a default, also in a stored run", async () => {
    let count = 0;
    const change: Setting["change"] = ({ add, ...others }) => ({
      ...others,
      add: (value: number, _traceId = `t${count++}`) => add?.(value),
    });
    const run = await play("counter", { change, duration: 1 });
    const doubt = { validity: "unknown", reason: expect.stringContaining("requestIds") };
    expect(doubts(run)).toMatchObject([doubt]);
    const [checker] = genericCounter.create({ options: {}, nodes: [] } as never).checkers;
    expect(checker?.check(run.history, new Budget(0))).toMatchObject(doubt);
    expect(names(await play("set", { change, duration: 2, mistake: "short-scan" }))).toContain("stale read");
  });

  it.each<[string, boolean, NonNullable<Setting["change"]>]>([
    [
      "(amount, id)",
      true,
      ({ add, read }) => ({ read, add: (amount: number, id: string) => add?.(amount, id) }),
    ],
    ["a key", false, ({ add, read }) => ({ read, add: (n: number, key = "c") => key === "c" && add?.(n) })],
    [
      "requestIds: false",
      false,
      ({ add, read }) => ({ read, requestIds: false, add: (n: number, id?: string) => id ?? add?.(n) }),
    ],
  ])("is sent to a client with %s: %s", async (_, isRepeated, change) => {
    const run = await play("counter", { change, duration: 1 });
    expect(doubts(run)).toEqual([]);
    expect(succeeded(run, "repeat").length > 0).toBe(isRepeated);
    expect(run.result.remarks?.join().includes("requestIds: false") ?? false).toBe(isRepeated);
  });
});

describe("a renewal", () => {
  it("lets a hold last for longer than one lease", async () => {
    const run = await play("lock", { duration: 10, workloadOptions: { renewals: 1 } });
    expect(doubts(run)).toEqual([]);
    const results = succeeded(run, "renew").map(({ output }) => `${output}`);
    expect(results.join()).toContain("true,true,true");
    expect(results).toContain("false");
  });

  it("is tested by a rival's try in a script, which has remedies of its own", async () => {
    const [acquire, rival, renew, release] = ["acquire", "try", "renew", "release"].map((f) => ({ f }));
    const late = await play("lock", scripted(acquire, { wait: 1 }, rival, renew, release));
    const omitted = ({ result }: Run) => result.scope?.notCompared.map(({ what }) => what);
    expect(doubts(late)).toEqual([]);
    expect(omitted(late)).toEqual(["the full length of the lease"]);
    expect(JSON.stringify(late.result.scope)).not.toContain("--duration");
    const early = await play("lock", scripted(acquire, { wait: 0.3 }, rival, release));
    expect([doubts(early), omitted(early)]).toEqual([[], ["the expiry of a lease"]]);
    const unopposed = await play("lock", scripted(acquire, rival, renew, release));
    expect(omitted(unopposed)).toContain("the renewal of a lost lock");
    const alone = await play("lock", scripted(acquire, release));
    expect(doubts(alone)).toMatchObject([{ reason: expect.stringContaining("{ f: try }") }]);
  });

  it("must not keep the lock for good, even if its holder releases it before the end", async () => {
    const steps = scripted({ f: "acquire" }, { f: "renew" }, { wait: 35 }, { f: "try" }, { f: "release" });
    expect(names(await play("lock", steps))).toEqual([]);
    expect(names(await play("lock", { ...steps, mistake: "never-expires" }))).toEqual(["gone late"]);
  });

  it.each([
    ["ignores-renewals", "two holders at once"],
    ["renews-for-anybody", "lost lock renewed"],
  ] as const)("shows a store that %s, under load and in a script", async (mistake, name) => {
    expect(names(await play("lock", { mistake, duration: 10, workloadOptions: { renewals: 1 } }))).toContain(
      name,
    );
    // The rival is a client of its own, although there is only one node.
    const rival = { f: "try" };
    const middle: Step[] =
      mistake === "ignores-renewals"
        ? [{ wait: 0.25 }, { f: "renew" }, { wait: 0.2 }, rival]
        : [{ wait: 0.5 }, rival, { f: "renew" }];
    const steps = scripted({ f: "acquire" }, ...middle, { f: "release" });
    expect(names(await play("lock", steps))).toEqual([]);
    expect(names(await play("lock", { ...steps, mistake }))).toEqual([name]);
  });
});

describe("a scan that is no snapshot", () => {
  const regular = { workloadOptions: { consistency: "regular" } };

  it("passes as regular, and the default level says so", async () => {
    expect(doubts(await play("set", { mistake: "slow-scan", ...regular }))).toEqual([]);
    expect(headline(await play("set", { mistake: "slow-scan" }))).toContain("consistency=regular");
  });

  it("must have what was acknowledged, which the level eventual does not check", async () => {
    expect(names(await play("set", { mistake: "short-scan", ...regular }))).toContain("stale read");
    expect(headline(await play("set", { mistake: "short-scan" }))).not.toContain("regular");
    const { result } = await play("set", {
      mistake: "short-scan",
      workloadOptions: { consistency: "eventual" },
    });
    expect(result.validity).toBe("valid");
    expect(result.scope?.notCompared.map(({ what }) => what).join()).toContain("what is missing from scans");
  });
});

it.each([
  ["register", "delete", /no method delete/],
  ["set", "delete", /no method delete/],
  ["lock", "renew", /no method renew/],
  ["counter", "repeat", /add takes a request id/],
])("a step of %s is refused if the client cannot %s", async (kind, f, message) => {
  const change: Setting["change"] = ({ delete: _, renew: __, ...client }) => client;
  await expect(play(kind, { ...scripted({ f }), change })).rejects.toThrow(message);
});
