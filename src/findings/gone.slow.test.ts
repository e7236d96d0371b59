/** The whole rule, on a node that writes its elements as each version of its code does. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, describe, expect, it } from "vitest";
import { z } from "zod";
import { request, serve } from "../../cluster/simulator/models/rpc.ts";
import { defineSystem } from "../../systems/define.ts";
import { search } from "../campaign/recheck/search.ts";
import { hunt } from "../campaigns.ts";
import { projectOf } from "../project/config.ts";
import { Gate } from "../run/gate/gate.ts";
import { resolve } from "../run/resolve.ts";
import { shrinkAndStore } from "../run/shrunk-run.ts";
import { runInMemory } from "../run/stored-run.ts";
import { Attribution } from "./attribution.ts";
import { type Allowance, exitCodeOf, isGone } from "./gone.ts";
import { questionOf } from "./question.ts";
import { recheck } from "./recheck.ts";
import { type FindingRecord, FindingRecords } from "./records.ts";

type Code = "unwritten" | "unsynced" | "right" | "asserting" | "always asserting";

const systemWith = (code: Code, swarm: object) =>
  defineSystem({
    name: "journal",
    options: z.object({}),
    defaults: { nodes: 1 },
    swarm,
    node(runtime) {
      const file = runtime.disk.open("log");
      const text = Buffer.from(runtime.disk.read("log")).toString();
      const elements = [...text.matchAll(/<(\d+)>/g)].map(([, each]) => Number(each));
      const synced = () => new Promise<void>((resolve) => file.sync(() => resolve()));
      const ready = new Promise((resolve) => runtime.disk.syncDirectory("", () => resolve(synced())));
      runtime.always(
        !code.endsWith("asserting") || elements.length < (code === "asserting" ? 7 : 1),
        "the node does not restart with several elements",
      );
      serve(runtime, {
        async insert(element: number) {
          await ready;
          if (code !== "unwritten") file.append(Buffer.from(`<${element}>`));
          if (code !== "unsynced") await synced();
          elements.push(element);
        },
        elements: () => ready.then(() => elements),
      });
    },
    clients: {
      set: (node) => ({
        add: (element) => request(node, "insert", element),
        read: () => request(node, "elements"),
      }),
    },
  });

const SCRIPT = [{ f: "add", value: 1 }, { fault: "kill", target: "all", duration: 0 }, { f: "read" }];
const LOAD = { system: "journal", duration: 2, rate: 5, faultInterval: 0.5 };

const home = mkdtempSync(join(tmpdir(), "faultline-gone-"));
afterAll(() => rmSync(home, { recursive: true }));
const TRIALS = 22;
const BOTH = { faults: ["kill", "power"] };
let first: Promise<FindingRecord> | undefined;

/** Finds the unwritten journal with kills alone, and gives the means to ask about that finding in a new store. */
async function found(swarm: object = BOTH) {
  const store = mkdtempSync(join(home, "store-"));
  const configOf = (code: Code) => ({ systems: [systemWith(code, swarm)] });
  const find = async (code: Code, faults: string[]) => {
    const options = { store, config: configOf(code), trials: 5, corpus: false, shrinkBudget: 0 };
    return hunt({ ...LOAD, faults, seed: 1 }, options);
  };
  const records = new FindingRecords(store);
  first ??= find("unwritten", ["kill"]).then(({ findings }) => records.read(findings[0]?.id ?? ""));
  // Shrinking and measuring would take most of the time, so the record is given a script and a rate.
  const [plan, original] = [{ system: "journal", workload: "set", script: SCRIPT }, await first];
  const record = {
    ...original,
    plans: [{ ...plan, faults: ["kill"] }],
    reproducers: [{ plan, failed: 9, runs: 9 }],
  };
  records.write(record);
  const sessionOf = (code: Code) => {
    const project = projectOf(configOf(code), "config", { attachments: [], isConfirmed: false });
    return { project, gate: new Gate(project), store, search, shrinkBudget: 0, notify() {} };
  };
  const ask = (code: Code, trials = TRIALS, whyNoHunt?: string) => {
    const session = sessionOf(code);
    const terms = { given: { system: "journal" }, source: record.id, isHunted: true };
    const script = (limits: Allowance) => recheck(record, { ...terms, ...limits }, session);
    return isGone(
      whyNoHunt ?? questionOf(record, terms, false, session),
      script,
      { trials },
      session,
      record.id,
    );
  };
  return { record, records, find, ask, sessionOf };
}

describe("after a partial fix", () => {
  it("the hunt begins with the run that first showed the bug", async () => {
    const { record, ask } = await found();
    record.plans.push({ ...LOAD, workload: "set", faults: ["power"], seed: 77 });
    const answer = await ask("unsynced");
    expect(answer).toMatchObject({ state: "there", failing: { seed: 77 }, hunt: { trials: 1, cases: 0 } });
  });

  it("the bug is there by another declared fault, and the new script comes first from then on", async () => {
    const { record, find, ask } = await found();
    expect(record.foundBy).toMatchObject({
      trials: expect.any(Number),
      limits: { faults: ["kill"], rate: 5 },
    });
    const answer = await ask("unsynced");
    expect(answer).toMatchObject({
      state: "there",
      foundIn: "this hunt",
      sighting: { traits: { faults: expect.arrayContaining(["power"]) } },
    });
    expect(answer.counted).toBe(answer.needed);
    expect(await ask("unsynced")).toMatchObject({ state: "there", foundIn: "an earlier hunt", runs: 1 });
    expect((await find("unsynced", ["kill"])).earlier).toMatchObject([{ id: record.id, state: "ongoing" }]);
  });

  it.each([
    ["declares only kills", { faults: ["kill"] }, false],
    ["declares nothing, and only kills were named", {}, true],
  ])("a power loss does not count if the system %s", async (_, swarm, hasNamedFaults) => {
    const { ask } = await found(swarm);
    expect(await ask("unsynced")).toMatchObject({
      state: "gone",
      hunt: { faults: ["kill"], hasNamedFaults },
    });
  });

  it.each([
    [
      "fails is named, and does not count",
      "power",
      { state: "gone", otherViolations: [{ finding: "F-000001" }] },
    ],
    ["passes explains nothing", "kill", { state: "there", otherViolations: [] }],
  ])("another finding whose script %s", async (_, fault, answer) => {
    const { record, records, ask } = await found();
    const plan = {
      ...record.reproducers[0]?.plan,
      script: SCRIPT.with(1, { fault, target: "all", duration: 0 }),
    };
    const patterns = record.patterns.map((each) => ({ ...each, faults: ["kill", "power"] }));
    records.write({
      ...record,
      id: "F-000001",
      patterns,
      plans: [plan],
      reproducers: [{ plan, failed: 9, runs: 9 }],
    });
    expect(await ask("unsynced")).toMatchObject(answer);
  });

  it("a failing finding with the same violation may be the same bug only if it is of another backend", async () => {
    const { record, ask, sessionOf } = await found();
    const { sighting } = await ask("unwritten");
    const twinOn = async (place: string) => {
      const plan = { system: "journal", workload: "set", place };
      const subject = { id: "F-000001", signatures: [sighting.violation.signature], plan };
      const attribution = new Attribution(subject, { system: "journal" }, sessionOf("unwritten"));
      expect(await attribution.firstCounting([sighting])).toBeUndefined();
      return attribution.twin?.id;
    };
    expect([await twinOn("processes"), await twinOn("simulated")]).toEqual([record.id, undefined]);
  });
});

describe("after the full fix", () => {
  it("the hunt goes on long after the length of the first, until --trials cuts it short", async () => {
    const { record, ask } = await found();
    const { state, runs, hunt: ran } = await ask("right");
    expect(record.foundBy?.trials).toBeLessThan(10);
    expect([state, runs + (ran?.trials ?? 0) + (ran?.cases ?? 0), ran?.cutShort?.by]).toEqual([
      "gone",
      TRIALS,
      "--trials",
    ]);
    expect(await ask("right", runs)).toMatchObject({
      state: "unknown",
      why: expect.stringContaining("hunt"),
    });
  });

  it("a hunt that is cut short names the declared faults that it has not tested", async () => {
    const { ask } = await found({
      faults: ["kill", "power", "pause", "clock", "disk-slow", "stop", "disk-full", "reset", "long-pause"],
    });
    expect(await ask("right", 11)).toMatchObject({
      hunt: { faults: ["kill"], untriedFaults: expect.arrayContaining(["power"]), passed: { trials: 1 } },
    });
  });
});

describe("after a fix that breaks another guarantee", () => {
  const newFailure = { signature: expect.stringMatching(/^assertions/), report: expect.any(String) };

  it("the new failure counts, also the next time, until a finding explains it", async () => {
    const { find, ask } = await found();
    const answer = await ask("asserting");
    expect(answer).toMatchObject({ state: "unknown", newFailure, otherViolations: [newFailure] });
    expect(exitCodeOf(answer)).toBe(1);
    // These trials leave no room for a hunt.
    expect(exitCodeOf(await ask("asserting", 6))).toBe(1);
    expect(exitCodeOf(await ask("right"))).toBe(0);
    // The next hunt runs the steps that were kept, and gives their failure a finding of its own.
    const { findings, earlier } = await find("asserting", ["kill"]);
    const recorded = [...findings, ...earlier].find(({ signature }) => signature.startsWith("assertions"));
    expect(recorded).toMatchObject({ state: "new", fails: true });
    const explained = await ask("asserting");
    expect(explained.otherViolations).toMatchObject([{ finding: recorded?.id }]);
    expect(exitCodeOf(explained)).toBe(0);
  });

  it("a new failure of the bug's own script counts without a hunt", async () => {
    const { ask } = await found();
    expect(await ask("always asserting", TRIALS, "--no-hunt was given")).toMatchObject({ newFailure });
  });
});

it("a power loss that need only be a kill leaves a script with a kill, which passes after the fix", async () => {
  const projectWith = (code: Code) => projectOf({ systems: [systemWith(code, BOTH)] }, "test");
  const [store, project] = [mkdtempSync(join(home, "store-")), projectWith("unwritten")];
  const run = resolve({ ...LOAD, workload: "set", faults: ["power"], seed: 1 }, project);
  const { plan, result } = await shrinkAndStore(run, project, { store, budget: 20 });
  expect(result.cause?.faults).toMatchObject([{ fault: "kill", isNeeded: true }]);
  const fixed = await runInMemory(plan, projectWith("right"));
  expect(fixed.result).toMatchObject({ validity: "valid", vacuous: false });
  expect(fixed.result.scope?.notCompared).toContainEqual(expect.objectContaining({ what: "causal-reverse" }));
});
