/** Each form of script means the same to every command. */
import { describe, expect, it } from "vitest";
import { projectsOf } from "./testing/cases.ts";

const open = projectsOf("script-forms");
const STEPS = [
  { f: "write", key: "x", value: 1 },
  { fault: "partition", target: "leader", as: "old" },
  { until: "new-leader" },
  { f: "write", key: "x", value: 2, on: "leader" },
  { f: "read", key: "x", on: "old" },
];
const onAll = (at, f) =>
  [0, 1, 2].map((thread) => ({ at, thread, f, key: "x", value: f === "write" ? thread : null }));
const CUT = { at: 4, f: "start-partition", value: { shape: "isolate-leader" } };

describe.each([
  ["steps", { script: STEPS }],
  ["stored steps", { scriptSteps: STEPS, script: [{ at: 0, f: "conclude" }] }],
  ["calls", { script: [CUT, ...onAll(10, "write"), ...onAll(12, "read"), { at: 14, f: "conclude" }] }],
  ["a schedule", { duration: 8, rate: 10, faultSchedule: [{ at: 1, fault: "partition", target: "leader" }] }],
])("%s", (_, form) => {
  const plan = {
    nodes: 3,
    timeout: 1,
    raftkv: { checkQuorum: false, electionTicks: 10, tickMs: 100 },
    ...form,
  };
  const project = () =>
    open()
      .write("plan.json", plan)
      .write("scenario.json", { ...plan, failed: "20 of 20" })
      .write("suite.json", { name: "s", base: plan, matrices: [{ name: "m", seeds: 1 }] });
  const BUG = "--set bug=read-without-quorum";

  it.each([
    "run --plan plan.json --shrink-budget 0",
    "sweep --plan plan.json --trials 2 --jobs 1 --shrink-budget 0",
    "suite suite.json --jobs 1 --shrink-budget 0",
    "repro scenario.json",
  ])("in %s pass, and fail with the bug", async (line) => {
    const clean = await project().run({ args: `${line} --seed 1` });
    expect(clean.code, clean.out + clean.err).toBe(0);
    const broken = await project().run({ args: `${line} --seed 1 ${BUG}` });
    expect([broken.code, broken.out]).toEqual([1, expect.stringMatching(/stale|read-linearizable/i)]);
  });

  it("shrink to a plan that fails only with the bug", async () => {
    const own = project();
    await own.run({ args: `run --plan plan.json --seed 1 --shrink-budget 0 ${BUG}` });
    expect((await own.run({ args: "shrink store/latest --budget 1" })).code).toBe(1);
    own.write("small.json", own.read("store/latest/plan.json"));
    expect((await own.run({ args: "run --plan small.json" })).code).toBe(1);
    expect([0, 2]).toContain((await own.run({ args: "run --plan small.json --bug none" })).code);
  });
});

describe("a pause of 3 s, under a watchdog of 5 s", () => {
  const script = [
    STEPS[0],
    { fault: "pause", target: "n1", duration: 3 },
    { wait: 4 },
    { f: "read", key: "x", expect: 1 },
  ];
  const run = (args, file, heading = "") =>
    open()
      .write("a.yaml", heading + JSON.stringify({ ...file, script }))
      .run({ args: `${args} a.yaml --config dog.config.mjs` });
  const failed = "20 of 20";

  it("runs on the nodes of the Compose file, and warns of a duration", async () => {
    expect(await run("run --seed 1 --plan", { duration: 9 })).toMatchObject({
      code: 0,
      err: expect.stringContaining("duration has no effect"),
    });
  });

  it("says in a suite too what was varied", async () => {
    const { out } = await open()
      .write("a.yaml", { failed, varyTimings: true, script })
      .write("suite.json", { name: "s", matrices: [{ name: "m", scenarios: "a.yaml" }] })
      .run({ args: "suite suite.json --config dog.config.mjs --jobs 1 --shrink-budget 0" });
    expect(out).toMatch(/a.yaml failed in a run that differs from its file: seed \d+, script.1.duration/);
  });

  it("is not stretched by the night that tests the fix of a shorter watchdog", async () => {
    const project = open()
      .write("a.yaml", { failed, script })
      .write("suite.json", { name: "s", matrices: [{ name: "m", scenarios: "a.yaml" }] });
    const right = project.read("server.mjs");
    const args = "suite suite.json --config dog.config.mjs --jobs 1 --shrink-budget 1";
    expect((await project.write("server.mjs", right.replace("5000", "2000")).run({ args })).code).toBe(1);
    const { code, out } = await project.write("server.mjs", right).run({ args });
    expect([code, out]).toEqual([0, expect.stringContaining("passing")]);
  });

  it.each([{}, { varyTimings: true, maxFaultDuration: 3 }])("passes as a scenario with %j", async (file) => {
    expect(await run("repro", { failed, ...file })).toMatchObject({ code: 0 });
  });

  it.each([
    [{ varyTimings: true }, ""],
    [{}, "# Saved from the finding F-3fa9c1.\n"],
  ])("is stretched with %j %j, which the failure says", async (file, heading) => {
    const out = expect.stringMatching(/varied: seed \d, script.1.duration 6.5\d* \(not 3\)/);
    expect(await run("repro", { failed, ...file }, heading)).toMatchObject({ code: 1, out });
  });
});
