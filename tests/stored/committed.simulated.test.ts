/** What 0.9.0 has stored and committed has the same effect on a night with the packed package. */
import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { expectPages, installed } from "./testing/package.ts";

const { open } = installed();
const project = () => open("0.9.0-36ef486e/projects/nights");
const [ACCEPTED, OUTAGE] = ["F-a8fdbd", "F-a0bb1f"];
const [GREEN, RED] = ["113040", "113617"].map((time) => `suites/nightly/2027-01-09-${time}`);

/** A night of a fresh checkout, whose suite has `limits` in place of the committed ones. */
async function night(delayMs, bugs, limits = "") {
  const { path, call, text } = project();
  rmSync(join(path, "store"), { recursive: true });
  writeFileSync(join(path, "code.mjs"), `export const [delayMs, bugs] = ${JSON.stringify([delayMs, bugs])};`);
  writeFileSync(join(path, "suite.yaml"), text("suite.yaml").replace(/^maxSlowdown.*\n.*\n/m, limits));
  const { status, stdout } = await call("suite --jobs 1 --shrink-budget 0 --seed 4000 --json");
  return { status, ...JSON.parse(stdout) };
}

it("serves the nights with their limit and findings, the study and the comparison", async () => {
  const comparison = "comparisons/nightly/2027-01-09-113356";
  await expectPages(await project().serve(), [
    ["/suites/nightly/", "49b152e", "f299e64", "1ee7c2b"],
    [`/${GREEN}/`, "49b152e"],
    [`/${RED}/`, ACCEPTED, OUTAGE, "maxSlowdown"],
    ["/findings/", ACCEPTED, OUTAGE],
    ["/tunings/ticks/2027-01-09-114426/", "0.63 s", "2.53 s"],
    [`/runs/${comparison}/index.html`, "13.6 ms", "33.4 ms"],
  ]);
});

it("fails the script of a saved bug that breaks the limit on outages, until the bug is fixed", async () => {
  const script = (result) => expect.objectContaining({ kind: "bug", name: OUTAGE, result });
  const [broken, fixed] = [await night(10, ["stalls"]), await night(10, [])];
  expect([broken.status, fixed.status]).toEqual([1, 0]);
  expect(broken.declarations).toContainEqual(script("broken"));
  expect(fixed.declarations).toContainEqual(script("held"));
});

it("excuses the accepted bug", async () => {
  const { status, tracked } = await night(10, ["drops"]);
  expect(tracked).toContainEqual(expect.objectContaining({ id: ACCEPTED, accepted: "later" }));
  expect(status).toBe(0);
});

it("does not pass a limit against the file of figures, whose latencies were measured in another way", async () => {
  const limits = "maxSlowdown: { latency: 20 }\nreference: reference.json\n";
  const { status, trend, declarations } = await night(30, [], limits);
  expect([status, trend.slowdowns]).toEqual([2, []]);
  expect(JSON.stringify(declarations)).toContain("in another way");
});

it("checks and reports a run in containers", async () => {
  const run = "store/register/2027-01-09-114445-seed1";
  const { call, text } = open("0.9.0-36ef486e/projects/containers");
  expect(await call(`check ${run}`)).toMatchObject({ status: 0 });
  expect(await call(`report ${run}`)).toMatchObject({ status: 0 });
  expect(text(`${run}/report.html`)).toMatch(/docker.*partition/s);
});
