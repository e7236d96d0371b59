/** The programs and starter projects of earlier releases run with the packed package. */
import { describe, expect, it } from "vitest";
import { installed } from "./testing/package.ts";

const { open } = installed(["fast-check@4"]);

it("programs run", () => {
  const ran = open(".").evaluate(`[
    (await (await load("./0.1.0/programs/plans.ts")).runAssembled()).result.validity,
    (await (await load("./0.1.0/programs/run-tally.ts")).runTally({ nodes: 3, duration: 5, rate: 10, faultInterval: 1 })).result.validity,
    (await load("./0.1.0-e5c02b10/programs/clients.ts")).system.name,
  ]`);
  expect(ran).toEqual(["valid", "valid", "constant"]);
});

it("a property draws and shrinks plans with fast-check 4", () => {
  const checked = (frame: string): string =>
    `await (await load("fast-check")).check((await load("./0.1.0/programs/property.ts")).bankHolds(${frame}), { seed: 1, numRuns: 5 })`;
  const [clean, broken] = open(".").evaluate(`[
    ${checked("{ nodes: 3, duration: 2 }")},
    ${checked('{ nodes: 3, duration: 2, bug: "txn-sees-own-puts" }')},
  ].map(({ failed, numRuns, numShrinks }) => ({ failed, numRuns, numShrinks }))`);
  expect(clean).toMatchObject({ failed: false, numRuns: 5 });
  expect(broken.numShrinks).toBeGreaterThan(0);
});

it("the arguments and the gallery's definitions of 0.4.0 are accepted", () => {
  const names = ["consul", "galera", "sentinel", "valkey"];
  const loaded = open("0.4.0/programs").evaluate(`[
    (await load("./arguments.ts")).plan.faultSchedule[0].fault,
    ${names.map((name) => `(await load("./gallery/${name}.ts")).default.name`)}
  ]`);
  expect(loaded).toEqual(["kill", ...names]);
});

it.each(["log", "ack-queue"])("a system of 0.4.0 with connect passes the workload %s", async (name) => {
  const { call } = open("0.4.0/programs/broker");
  expect(await call(`run --system ./system.ts -w ${name} -s 1`)).toMatchObject({ status: 0 });
});

describe("a project from init", () => {
  const call = (kind: string, line: string) => open(`0.1.0-e5c02b10/projects/${kind}`).call(line);

  it.each(["simulated", "guest", "maelstrom"])("%s passes a run", async (kind) => {
    expect(await call(kind, "run -d 10s -f partition --fault-interval 1 -s 1")).toMatchObject({ status: 0 });
  });

  it("simulated has its planted bug found", async () => {
    const sweep = "sweep --set bug=true -d 10s --seeds 50 --jobs 1 --shrink-budget 0 --verbose";
    expect(await call("simulated", sweep)).toMatchObject({
      status: 1,
      stdout: expect.stringContaining("linearizable: stale read"),
    });
  });

  it("cluster of 0.4.0 passes its suite", async () => {
    const { status, stdout } = await open("0.4.0/projects/cluster").call(
      "suite suite.yaml --trials 1 --seed 1 --set rate=20 --jobs 1 --json",
    );
    expect([status, JSON.parse(stdout)]).toMatchObject([0, { done: 2, overrides: ["--set rate=20"] }]);
  });

  it.each(["process", "docker"])("%s is loaded", async (kind) => {
    expect((await call(kind, "list systems")).stdout).toMatch(/^notes /);
  });
});

describe("a program of 0.5.0", () => {
  it("asserts a scenario", () => {
    const file = "projects/scripts/old-leader.yaml";
    const asserted = `await (await load("./programs/arguments.ts")).assertAll("${file}")`;
    expect(open("0.5.0").evaluate(asserted)).toEqual([file]);
  });

  it("passes the workload watch", async () => {
    const { call } = open("0.5.0/programs/watch");
    expect(await call("run --system ./system.mjs -s 1 --rate 10")).toMatchObject({ status: 0 });
  });
});

describe("a program of 0.6.0", () => {
  it("has its arguments accepted", () => {
    const loaded = open("0.6.0/programs").evaluate(`await load("./arguments.ts").then(
      ({ plan, system }) => [plan.scriptSteps[2].expect, Object.keys(system.admin)])`);
    expect(loaded).toEqual([1, expect.arrayContaining(["snapshot", "transfer", "remove", "add"])]);
  });

  it("passes with a server that speaks only TLS", async () => {
    expect(await open("0.6.0/programs/tls").call("run --system ./system.ts -s 1")).toMatchObject({
      status: 0,
    });
  });
});

describe("a program of 0.7.0", () => {
  it("has its arguments accepted", () => {
    const loaded = open("0.7.0/programs").evaluate(`await load("./arguments.ts").then(
      ({ plan, system }) => [plan.scriptSteps[0].optional, system.name])`);
    expect(loaded).toEqual([true, "store"]);
  });

  it("from init cluster runs its study", async () => {
    const { call } = open("0.7.0/projects/cluster");
    expect(await call("tune tuning.yaml --trials 2 --set rate=10 --jobs 1")).toMatchObject({ status: 0 });
  });
});

it("a program of 0.8.0 has its arguments accepted", () => {
  const loaded = open("0.8.0/programs").evaluate(`await load("./arguments.ts").then(
    ({ plan, ownEtcd, texts }) => [plan, ownEtcd.name, texts.name])`);
  expect(loaded).toMatchObject([
    { initialKeys: 5, clientFailover: true, maxOvertime: 0, scriptTiming: "exact" },
    "own-etcd",
    "texts",
  ]);
});
