/** The runs, suites, hunts and studies that earlier releases stored are repeated with the packed package. */
import { readdirSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { installed } from "./testing/package.ts";
import { ANOMALY, DENSE, INVALID, KIOSK, LARGE, NIGHT, TUNING, VALID } from "./testing/stored.ts";

const { open } = installed();
const HEADLINE = /^INVALID {2}Revision gap: /m;

describe("a run directory", () => {
  it("is replayed", async () => {
    const { call } = open("0.1.0");
    // Another build may make another run of the same seed.
    expect((await call(`replay store/${VALID}`)).stdout).toMatch(/^(IDENTICAL|DIFFERENT) /);
  });

  it("is compared with what its plan gives today", async () => {
    const { call, json } = open("0.1.0");
    expect(await call("run -c plan.yaml")).toMatchObject({ status: 0 });
    expect(json("store/latest/plan.json")).toMatchObject(json(`store/${VALID}/plan.json`));
    const { stdout } = await call(`compare store/${VALID} store/latest`);
    expect(stdout).toMatch(/latency.*^((NOT )?WORSE|CANNOT TELL)/ms);
  });

  it("has a plan that runs again, with the same planted bug", async () => {
    const { call } = open("0.1.0");
    const again = await call(`run -c store/${INVALID}/plan.json --shrink-budget 0`);
    expect(again).toMatchObject({ status: 1, stdout: expect.stringMatching(HEADLINE) });
  });
});

describe("a suite directory", () => {
  it("is history to the next night, and is compared with it", async () => {
    const { path, call, json } = open("0.1.0");
    expect(await call("suite suite.yaml --jobs 1")).toMatchObject({ status: 1 });
    const next = readdirSync(join(path, "store/suites/nightly")).find((name) => !NIGHT.endsWith(name));
    const { started: since } = json(`store/${NIGHT}/suite.json`);
    expect(json(`store/suites/nightly/${next}/summary.json`).findings).toContainEqual(
      expect.objectContaining({ signature: `etcd: ${ANOMALY}`, since, suites: 2 }),
    );
    const { stdout } = await call(`compare store/${NIGHT} store/suites/nightly/${next}`);
    expect(stdout).toMatch(/F-\w+ \(Revision gap\)/);
  });
});

describe("what a hunt left", () => {
  const RUN = "store/kv/2026-12-26-154708-seed409821006";

  it("is the corpus of the next hunt", async () => {
    const { call } = open("0.1.0-e5c02b10");
    const { stdout, stderr } = await call("hunt -w kv -d 1s --trials 1 --jobs 1 -s 1");
    expect(stdout).toContain("2 plans in the corpus");
    expect(stderr).not.toContain("damaged");
  });

  it("has a report that is replayed, and whose plan runs again", async () => {
    const { path, call, json } = open("0.1.0-e5c02b10");
    renameSync(join(path, "report.html"), join(path, RUN, "report.html"));
    expect((await call(`replay ${RUN}/report.html`)).stdout).toMatch(/^(IDENTICAL|DIFFERENT) /);
    const again = await call(`run -c ${RUN}/report.html --shrink-budget 0`);
    expect(again).toMatchObject({ status: 1, stdout: expect.stringMatching(HEADLINE) });
    expect(json("store/latest/plan.json")).toMatchObject(json(`${RUN}/plan.json`));
  });
});

describe("what the campaigns of 0.4.0 left", () => {
  const { label, debt } = KIOSK;
  const night = `store/${KIOSK.night}`;
  const kiosk = () => open("0.4.0/projects/kiosk");

  it("has a killed night, whose failures the next night records", async () => {
    const { path, call, json } = kiosk();
    const { cells, tracked } = json(`${night}/summary.json`);
    rmSync(join(path, night, "summary.json"));
    await call("suite suite.yaml --jobs 1 --shrink-budget 0");
    expect(json(`${night}/interrupted.json`)).toMatchObject({
      cells: cells.map(({ id, valid, invalid }) => ({ id, valid, invalid })),
      tracked: tracked.map(({ id }) => ({ id })),
    });
  });

  it("has a report whose plan runs again", async () => {
    const again = await kiosk().call(
      `run --plan ${night}/runs/labels/2026-12-30-103945-seed0/report.html --shrink-budget 0`,
    );
    expect(again).toMatchObject({ status: 1, stdout: expect.stringContaining("the label is empty") });
  });

  it("has findings that a fix closes, and no acceptance for another failure of the same check", async () => {
    const { path, call } = kiosk();
    writeFileSync(join(path, "bugs.mjs"), 'export const bugs = ["glut"];');
    const { status, stdout } = await call("suite suite.yaml --jobs 1 --shrink-budget 0 --json");
    const { tracked } = JSON.parse(stdout);
    for (const finding of [
      { detail: "stock: the stock is too large", state: "new", fails: true },
      { id: label, state: "gone" },
      { id: debt, fails: false },
    ])
      expect(tracked).toContainEqual(expect.objectContaining(finding));
    expect(status).toBe(1);
  });
});

describe("the dense run of 0.8.0", () => {
  const dense = () => open("0.8.0/projects/dense");

  it("fails repro of its finding", async () => {
    expect(await dense().call(`repro ${DENSE.finding} --trials 1 --jobs 1`)).toMatchObject({
      status: 1,
      stdout: expect.stringMatching(/^THERE /m),
    });
  });

  it("has a schedule that fails again, and passes with the fix", async () => {
    const { path, call, json } = dense();
    const line = `run --plan ${DENSE.run}/plan.json --shrink-budget 0`;
    expect(await call(line)).toMatchObject({ status: 1, stdout: expect.stringMatching(/lost write/i) });
    expect(json("store/latest/plan.json")).toMatchObject(json(`${DENSE.run}/plan.json`));
    writeFileSync(join(path, "code.mjs"), "export const isFixed = true;");
    expect(await call(line)).toMatchObject({ status: 0 });
  });
});

it("the large values and the limits of 0.8.0 give the same plan, and both faults take effect", async () => {
  const { call, json } = open("0.8.0/projects/large");
  expect(await call("run --plan plan.yaml")).toMatchObject({ status: 0 });
  expect(json("store/latest/plan.json")).toMatchObject(json(`${LARGE}/plan.json`));
  expect(json("store/latest/result.json").faults).toMatchObject([
    { fault: "bandwidth", starts: 1 },
    { fault: "cpu-slow", starts: 1 },
  ]);
});

it.each([
  ["0.1.0", "study.yaml", "tuning.json", "tickMs=50", 0],
  ["0.3.0/tuned", "study.yaml", `store/${TUNING}/tuning.json`, "tickMs=50", 0],
  // Its answer rests on a latency, which is measured in another way today.
  [
    "0.4.0/projects/cluster",
    "tuning.yaml",
    "store/tunings/timeouts/2026-12-30-104150/tuning.json",
    "electionTicks=10, 10ms, the p99 latency differs, but A and B measured it in different ways",
    2,
  ],
])(
  "the study of %s runs, and its old tuning is compared with the new one",
  async (folder, study, tuning, word, status) => {
    const { call } = open(folder);
    expect(await call(`tune ${study} --jobs 1 --json today.json`)).toMatchObject({ status: 0 });
    expect(await call(`compare ${tuning} today.json`)).toMatchObject({
      status,
      stdout: expect.stringContaining(word),
    });
  },
);

describe("the settings files of init cluster", () => {
  it("run as a suite, from 0.4.0", async () => {
    const { status, stdout } = await open("0.4.0/projects/cluster").call(
      "suite suite.yaml --trials 1 --seed 1 --set rate=20 --jobs 1 --json",
    );
    expect([status, JSON.parse(stdout)]).toMatchObject([0, { done: 2, overrides: ["--set rate=20"] }]);
  });

  it("run as a study, from 0.7.0", async () => {
    const { call } = open("0.7.0/projects/cluster");
    expect(await call("tune tuning.yaml --trials 2 --set rate=10 --jobs 1")).toMatchObject({ status: 0 });
  });
});
