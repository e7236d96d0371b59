/** The nights with figures of 0.7.0 to 0.9.0, and the stalls of 0.7.0, work with the packed package. */
import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { expectPages, installed } from "./testing/package.ts";

const { open } = installed();

describe("four consecutive nights", () => {
  const [GREEN, RED] = ["090439", "090449"].map((time) => `store/suites/nightly/2027-01-02-${time}`);
  const FINDING = "F-ef0185";

  function project() {
    const copy = open("0.7.0/projects/nights");
    /** None of the twelve trials from the seed 12 on shows the bug. */
    async function night(delayMs, forgets, seed = 12) {
      const code = `export const [delayMs, forgets] = [${delayMs}, ${forgets}];`;
      writeFileSync(join(copy.path, "code.mjs"), code);
      // The suite's limit has no reference.
      writeFileSync(join(copy.path, "suite.yaml"), copy.text("suite.yaml").replace(/^maxSlowdown.*\n/m, ""));
      const { status, stdout } = await copy.call(`suite --jobs 1 --shrink-budget 0 --seed ${seed} --json`);
      return { status, ...JSON.parse(stdout) };
    }
    return { ...copy, night };
  }

  it("all count, and the bug that the last one forgot fails each night until it is fixed", async () => {
    const { night } = project();
    const tracked = (state) => [{ id: FINDING, state }];
    expect(await night(10, true)).toMatchObject({
      status: 1,
      trend: { nights: 4 },
      tracked: tracked("ongoing"),
    });
    expect(await night(10, false)).toMatchObject({
      status: 0,
      trend: { nights: 5 },
      tracked: tracked("gone"),
    });
  });

  it("are no reference for the suite's limit, which is refused with the line to add", async () => {
    expect(await project().call("suite")).toMatchObject({
      status: 254,
      stderr: expect.stringMatching(/maxSlowdown needs a reference.*reference: /s),
    });
  });

  it("are compared and served", async () => {
    const { call, serve } = project();
    expect(await call(`compare ${GREEN} ${RED}`)).toMatchObject({ status: 1 });
    await expectPages(await serve(), [["/findings/", FINDING]]);
  });

  it("have a study beside them that is compared with a new one", async () => {
    const { call } = project();
    expect(await call("tune tuning.yaml --jobs 1 --json new.json")).toMatchObject({ status: 0 });
    expect(await call("compare store/tunings/rates/2027-01-02-090523 new.json")).toMatchObject({ status: 0 });
  });
});

describe("the nights of 0.8.0", () => {
  const project = () => open("0.8.0/projects/nights");

  it("have a comparison with a commit beside them, which is served with its figures", async () => {
    const comparison = "comparisons/nightly/2027-01-03-094212";
    await expectPages(await project().serve(), [
      ["/comparisons/", comparison],
      [`/runs/${comparison}/index.html`, "05c166d", "13.1 ms", "33.1 ms"],
    ]);
  });

  it("have a study beside them that chose its seeds, and is compared with a slower one", async () => {
    const { path, call, json } = project();
    writeFileSync(join(path, "code.mjs"), "export const [delayMs, forgets] = [30, false];");
    expect(await call("tune tuning.yaml --jobs 1 --json new.json")).toMatchObject({ status: 0 });
    expect(json("new.json").study).toMatchObject({ addsSeeds: true });
    expect(await call("compare store/tunings/rates/2027-01-03-094210 new.json")).toMatchObject({
      status: 2,
      stdout: expect.stringMatching(/11\.4 ms.*^CANNOT TELL.*measured it in different ways/ms),
    });
  });
});

describe("the committed files of 0.9.0", () => {
  const [ACCEPTED, OPEN] = ["F-a8fdbd", "F-ef0185"];

  /** A night in a fresh checkout, which has no store. */
  async function night(delayMs, bugs, edit = (saved) => saved) {
    const { path, call, text } = open("0.9.0/projects/nights");
    const saved = `faultline.bugs/${OPEN}.yaml`;
    writeFileSync(join(path, saved), edit(text(saved)));
    rmSync(join(path, "store"), { recursive: true });
    writeFileSync(
      join(path, "code.mjs"),
      `export const [delayMs, bugs] = ${JSON.stringify([delayMs, bugs])};`,
    );
    const { status, stdout } = await call("suite --jobs 1 --shrink-budget 0 --seed 3000 --json");
    return { status, ...JSON.parse(stdout) };
  }

  it("keep a saved bug as a test", async () => {
    const { status, tracked } = await night(10, ["forgets"]);
    expect(status).toBe(1);
    expect(tracked).toContainEqual(expect.objectContaining({ id: OPEN, state: "ongoing" }));
  });

  it("count a saved bug as not checked if its script began with a restart that is no longer made", async () => {
    const { status, declarations } = await night(10, [], (saved) =>
      saved.replace(/^( +)plan:\n/m, "$&$1  beginsAtSnapshot: true\n"),
    );
    expect(declarations).toContainEqual(
      expect.objectContaining({ name: OPEN, result: "not checked", why: expect.stringContaining("restart") }),
    );
    expect(status).toBe(2);
  });

  it("excuse the accepted bug", async () => {
    const { tracked } = await night(10, ["drops"]);
    expect(tracked).toContainEqual(
      expect.objectContaining({ id: ACCEPTED, accepted: "later", fails: false }),
    );
  });

  it("leave a limit unchecked, since their file of figures was measured in another way", async () => {
    const { status, trend } = await night(30, []);
    expect([status, trend.slowdowns, trend.unchecked]).toEqual([2, [], ["latency"]]);
  });
});

describe("a stall whose bug needs a process that has just started", () => {
  const RUN = "store/counter/2027-01-02-090533-seed0";

  it.each([
    `check ${RUN}`,
    `run --plan ${RUN}/plan.json --shrink-budget 0`,
    "repro F-15d780 --trials 1",
    "repro saved.yaml --trials 1",
    "repro stall.yaml --jobs 1",
  ])("fails %s", async (line) => {
    expect(await open("0.7.0/projects/race").call(line)).toMatchObject({
      status: 1,
      stdout: expect.stringMatching(/missed increment|below the bounds/i),
    });
  });

  it("passes with the fix", async () => {
    const { path, call } = open("0.7.0/projects/race");
    writeFileSync(join(path, "code.mjs"), "export const isFixed = true;");
    expect(await call(`run --plan ${RUN}/plan.json`)).toMatchObject({ status: 0 });
  });
});
