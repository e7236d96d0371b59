/** The drawn scripts and the expected results of 0.6.0 work with the packed package. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { expectPages, installed } from "./testing/package.ts";
import { DRAWN, EXPECTED } from "./testing/stored.ts";

const STALE = { status: 1, stdout: expect.stringMatching(/stale read/i) };

const { open } = installed();

describe("a drawn script", () => {
  const kv = () => open("0.6.0/projects/kv");

  it("has a run that is checked and reported", async () => {
    const { call, text } = kv();
    expect(await call(`check ${DRAWN.run}`)).toMatchObject(STALE);
    await call(`report ${DRAWN.run}`);
    expect(text(`${DRAWN.run}/report.html`)).toContain("behind1");
  });

  it("is served with its finding and its hunt", async () => {
    await expectPages(await kv().serve(), [
      ["/findings/", DRAWN.finding, "r1000"],
      ["/hunts/", DRAWN.hunt],
      [`/runs/${DRAWN.hunt}/index.html`, DRAWN.finding, "2 drawn scripts"],
    ]);
  });

  it("fails repro of its finding, and passes with the fix", async () => {
    const { path, call } = kv();
    expect(await call(`repro ${DRAWN.finding} --jobs 1`)).toMatchObject({
      status: 1,
      stdout: expect.stringMatching(/^THERE /m),
    });
    writeFileSync(join(path, "bugs.mjs"), "export const bugs = [];");
    expect(await call(`run --plan ${DRAWN.run}/plan.json`)).toMatchObject({ status: 0 });
  });
});

describe("a script with expected results", () => {
  const scripts = () => open("0.6.0/projects/scripts");

  it.each([
    ["met.yaml", EXPECTED.met, 0],
    [`${EXPECTED.met}/plan.json`, EXPECTED.met, 0],
    ["unmet.yaml", EXPECTED.unmet, 1],
  ])("in %s gets the stored verdict and the same faults", async (plan, run, status) => {
    const { call, json } = scripts();
    const outcomeOf = (directory: string) => {
      const { verdicts, faults } = json(`${directory}/result.json`);
      const { validity, checked } = verdicts.find(({ checker }) => checker === "expectations");
      return { validity, checked, faults: faults.map(({ fault, starts }) => [fault, starts]) };
    };
    expect(await call(`run --plan ${plan}`)).toMatchObject({ status });
    expect(json("store/latest/plan.json")).toMatchObject(json(`${run}/plan.json`));
    expect(outcomeOf("store/latest")).toEqual(outcomeOf(run));
  });

  it("has its expectations checked again in a run that passed", async () => {
    expect(await scripts().call(`check ${EXPECTED.met} --verbose`)).toMatchObject({
      status: 0,
      stdout: expect.stringContaining("expectations"),
    });
  });
});

it("a scenario that varies its timings fails with its bug", async () => {
  const { call } = open("0.6.0/projects/scripts");
  expect(await call("repro varied.yaml --set bug=read-without-quorum --jobs 1")).toMatchObject(STALE);
});

it("the page of an exploration is served", async () => {
  const { serve, text } = open("0.6.0/projects/scripts");
  const page = "explorations/raftkv/2027-01-01-140704/index.html";
  await expectPages(await serve(), [
    [`/runs/${page}`, "original.html"],
    [`/runs/${page.replace("index", "original")}`, text(`store/${page}`)],
  ]);
});
