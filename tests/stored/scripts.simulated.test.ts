/** The scripts by roles, scenarios, reproducers and explored store of 0.5.0 work with the packed package. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { parse } from "yaml";
import { missing } from "./testing/fields.ts";
import { expectPages, installed } from "./testing/package.ts";
import { KV } from "./testing/stored.ts";

const STEPS = "store/register/2026-12-31-124318-seed1";
const STALE = { status: 1, stdout: expect.stringMatching(/stale read/i) };

const { open } = installed();

describe("a script", () => {
  it.each(["steps.yaml", `${STEPS}/plan.json`])("in %s injects the same faults", async (plan) => {
    const { call, text, json } = open("0.5.0/projects/scripts");
    const faults = (run: string) => text(`${run}/history.jsonl`).match(/\w+-(partition|kill)/g);
    expect(await call(`run --plan ${plan}`)).toMatchObject({ status: 0 });
    expect(json("store/latest/plan.json")).toMatchObject(json(`${STEPS}/plan.json`));
    expect(faults(STEPS)).toHaveLength(12);
    expect(faults("store/latest")).toEqual(faults(STEPS));
  });

  it.each(["run --plan crash.yaml --seed 1", "repro old-leader.yaml"])("passes %s", async (line) => {
    expect(await open("0.5.0/projects/scripts").call(line)).toMatchObject({ status: 0 });
  });
});

describe("an explored store", () => {
  const kv = () => open("0.5.0/projects/kv");

  it("is served", async () => {
    await expectPages(await kv().serve(), [
      ["/findings/", KV.finding, "on the old leader"],
      [`/${KV.night}/`, KV.finding, "stale-read.yaml"],
    ]);
  });

  it("is explored again, with the same finding and the fields of its summary", async () => {
    const { call, json } = kv();
    const now = JSON.parse((await call("explore --jobs 1 --json")).stdout);
    expect(now.findings).toMatchObject([{ id: KV.finding }]);
    expect(missing(Object.keys(json(`store/${KV.exploration}/summary.json`)), Object.keys(now))).toEqual([]);
  });

  it.each([KV.finding, "scenarios"])("fails repro %s", async (what) => {
    expect(await kv().call(`repro ${what}`)).toMatchObject(STALE);
  });

  it("has a reproducer that is saved with its rate, and that passes with the fix", async () => {
    const { path, call, text } = kv();
    await call(`repro ${KV.finding} --save today.yaml`);
    // The system has three nodes by default.
    expect({ nodes: 3, ...parse(text("today.yaml")) }).toMatchObject(
      parse(text("scenarios/stale-read.yaml")),
    );
    writeFileSync(join(path, "bugs.mjs"), "export const bugs = [];");
    expect(await call(`run --plan ${KV.run}/plan.json`)).toMatchObject({ status: 0 });
  });

  it("has a scenario that the next night runs, which knows the finding", async () => {
    const { status, stdout } = await kv().call("suite suite.yaml --seed 1 --jobs 1 --shrink-budget 0 --json");
    expect(JSON.parse(stdout).tracked).toMatchObject([{ id: KV.finding, state: "ongoing" }]);
    expect(status).toBe(1);
  });
});
