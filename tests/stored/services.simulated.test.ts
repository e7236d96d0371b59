/** The services, findings and acceptances of releases work with the packed package. */
import { execFileSync } from "node:child_process";
import { readdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { missing } from "./testing/fields.ts";
import { installed } from "./testing/package.ts";
import { EXPLORED } from "./testing/stored.ts";

const { open } = installed(["pg", "ioredis"]);

it("a run of services is replayed, and its plan runs again", async () => {
  const run = "store/deposits/2026-12-27-204941-seed1";
  const { call, json } = open("0.2.0/projects/service");
  expect((await call(`replay ${run}`)).stdout).toMatch(/^(IDENTICAL|DIFFERENT) /);
  expect(await call(`run -c ${run}/plan.json`)).toMatchObject({ status: 0 });
  expect(json("store/latest/plan.json")).toMatchObject(json(`${run}/plan.json`));
});

describe.each(EXPLORED)("what exploring left in $release", ({ release, run, summary, ids }) => {
  const till = () => open(`${release}/projects/till`);

  it("has a case whose plan runs again", async () => {
    const { call, json } = till();
    const failed = { status: 1, stdout: expect.stringMatching(/race condition/i) };
    expect(await call(`run -c ${run}/plan.json --shrink-budget 0`)).toMatchObject(failed);
    expect(json("store/latest/plan.json")).toMatchObject(json(`${run}/plan.json`));
  });

  it("has acceptances that match their findings, and a summary whose fields remain", async () => {
    const { call, json } = till();
    const { status, stdout } = await call("explore --faults lost-reply --keep-going --jobs 1 --json");
    const now = JSON.parse(stdout);
    expect(now.findings).toMatchObject(ids.map((id) => ({ id, accepted: "known" })));
    expect(status).toBe(0);
    const then = json(summary);
    const keys = (outcome: typeof then) =>
      [outcome, outcome.coverage, outcome.findings[0]].flatMap(Object.keys);
    // An accepted finding has no command that accepts it.
    expect(missing(keys(then), [...keys(now), "accept"])).toEqual([]);
  });
});

it("exploring in 0.3.0 left no acceptance for another race, which a program finds", () => {
  const { path } = open("0.3.0/projects/till");
  writeFileSync(join(path, "bugs.mjs"), 'export const bugs = ["tips"];');
  const jiti = join(path, "../node_modules/jiti/lib/jiti-cli.mjs");
  const printed = execFileSync(process.execPath, [jiti, "explore.ts"], { cwd: path, encoding: "utf8" });
  const { validity, findings } = JSON.parse(printed);
  expect([validity, findings]).toEqual([
    "invalid",
    [{ id: expect.any(String), headline: expect.stringContaining("tip") }],
  ]);
});

describe("findings", () => {
  const HUNT = "hunt -f none -d 2s --rate 20 -s 1 --trials 1 --jobs 1 --shrink-budget 0";
  const SUITE = "suite suite.yaml --jobs 1";
  const [CRASH, LABEL] = ["F-306c35", "F-d6bf2a"];
  const ended = (status: number, word: string) => ({ status, stdout: expect.stringContaining(word) });

  function shelf(...bugs: string[]) {
    const project = open("0.2.0/projects/shelf");
    writeFileSync(join(project.path, "bugs.mjs"), `export const bugs = ${JSON.stringify(bugs)};`);
    return project;
  }

  describe.each([HUNT, SUITE])("in %s", (line) => {
    it.each([
      ["crash", CRASH],
      ["label", LABEL],
    ])("the acceptance of %s matches it, and nothing else", async (bug, id) => {
      expect(await shelf(bug).call(line)).toMatchObject(ended(0, id));
      expect(await shelf(bug, "stock").call(line)).toMatchObject(ended(1, "the stock is negative"));
    });
  });

  it("keep their ids, and are accepted from their records", async () => {
    const { path, call } = shelf("label");
    rmSync(join(path, "faultline.accepted.yaml"));
    expect(await call(`accept ${CRASH} --reason known`)).toMatchObject({ status: 0 });
    expect(await call(SUITE)).toMatchObject(ended(1, LABEL));
    expect(readdirSync(join(path, "store/findings"))).toEqual([`${CRASH}.json`, `${LABEL}.json`]);
  });
});
