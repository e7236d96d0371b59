import { cpSync, existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import { wrapped } from "../../output/wrap.ts";
import { inProcess } from "../../testing/in-process.ts";

const home = mkdtempSync(join(tmpdir(), "faultline-repro-"));
afterAll(() => rmSync(home, { recursive: true }));
const at = (file: string): string => join(home, file);
const call = (line: string) => inProcess(line.split(" "), home);

const script = [
  { f: "write" },
  { fault: "partition", target: "follower", as: "cut" },
  { f: "write" },
  { f: "read", on: "cut" },
];
const plan = { nodes: 3, seed: 1, timeout: 1, script };
const BUG = "--set bug=follower-reads-locally";

/** A copy of the failed run, with these fields in its plan. */
function forged(name: string, fields: object): void {
  cpSync(at("kept/latest"), at(name), { recursive: true, dereference: true });
  const file = at(`${name}/plan.json`);
  writeFileSync(file, JSON.stringify({ ...JSON.parse(readFileSync(file, "utf8")), ...fields }));
}

beforeAll(async () => {
  writeFileSync(at("cut.json"), JSON.stringify(plan));
  writeFileSync(
    at("night.json"),
    JSON.stringify({ name: "night", matrices: [{ name: "a", scenarios: "cut.json" }] }),
  );
  await call(`run --plan cut.json ${BUG} --shrink-budget 0 --store kept`);
  cpSync(at("kept/latest/report.html"), at("sent"));
});

it.each(["latest --store kept", "kept/latest", "kept/latest/plan.json", "sent"])(
  "repeats %s",
  async (what) => {
    expect(await call(`repro ${what}`)).toMatchObject({
      code: 1,
      out: expect.stringMatching(/^IDENTICAL.*\nINVALID {2}Stale/),
    });
  },
);

it("says which run a report is of, if the command names none", async () => {
  const { out, err } = await call("report --store kept");
  expect(out).toMatch(/^\S+report\.html\n$/);
  expect(err).toMatch(/the run kept.register.\S+-seed1, which was INVALID/);
});

it("makes a run anew if a flag changes it, and then tests the fix", async () => {
  expect(await call('repro sent --set bug="" --trials 2')).toMatchObject({
    code: 2,
    out: expect.stringMatching(/^VALID.*\nCANNOT TELL .*passed 2 of the 66 runs/s),
  });
  expect(await call("repro sent --seed 2 --inspect")).toMatchObject({
    code: 254,
    err: expect.stringContaining("--inspect needs"),
  });
});

it("does not take a few passes of a run for a fix, nor save it", async () => {
  forged("fixed", { bug: "" });
  expect(await call("repro fixed --trials 2")).toMatchObject({
    code: 2,
    out: expect.stringMatching(/^DIFFERENT.*CANNOT TELL/s),
  });
  expect(await call("repro fixed --save no.yaml")).toMatchObject({
    code: 254,
    err: expect.stringContaining("does not fail"),
  });
});

it.each([
  ["nodes=3", false],
  ["nodes=5", true],
])("with --set %s, says that the runs differ from the scenario: %s", async (setting, differs) => {
  const { out, err } = await call(`repro cut.json --trials 1 --set ${setting}`);
  expect([err, out.includes(`differ from the scenario by --set ${setting}`)]).toEqual(["", differs]);
});

it("saves a failed run as a scenario with its rate", async () => {
  expect(await call("repro sent --save saved/a.yaml")).toMatchObject({ code: 0 });
  expect(readFileSync(at("saved/a.yaml"), "utf8")).toMatch(/^failed: [1-9]/m);
  expect(await call("repro saved --only broken")).toMatchObject({
    code: 0,
    out: expect.stringContaining("The bug is reproduced."),
  });
});

it("starts no program that only the run names", async () => {
  writeFileSync(at("marker.sh"), `#!/bin/sh\ntouch '${at("started")}'\n`, { mode: 0o755 });
  const etcd = { system: "etcd", place: "processes", bug: "", etcd: { binary: "./marker.sh" } };
  forged("received", etcd);
  for (const file of ["history.jsonl", "build.json"]) rmSync(at(`received/${file}`));
  writeFileSync(at("plan.html"), JSON.stringify(etcd));
  expect(await call("repro received")).toMatchObject({
    code: 254,
    err: expect.stringContaining("--allow etcd.binary"),
  });
  expect(await call("repro plan.html")).toMatchObject({
    code: 254,
    err: expect.stringContaining("neither a report"),
  });
  expect(existsSync(at("started"))).toBe(false);
});

it.each([
  ["run --plan cut.json", 0],
  [`run --plan cut.json ${BUG} --shrink-budget 0`, 1],
  [`repro cut.json ${BUG}`, 1],
  ["repro split-brain", 0],
  [`explore -n 3 ${BUG} --jobs 1 --shrink-budget 0`, 1],
  ["hunt -w register -n 3 -d 2 -f none --trials 1 --seed 1 --jobs 1", 0],
  [`suite night.json ${BUG} --jobs 1 --shrink-budget 0`, 1],
])("%s fits half a screen, with at most one next command", async (line, code) => {
  const ended = await call(line);
  expect(ended.code, ended.out + ended.err).toBe(code);
  const rows = ended.out
    .trimEnd()
    .split("\n")
    .flatMap((each) => wrapped(each, 100));
  expect(rows.length, ended.out).toBeLessThanOrEqual(20);
  expect(ended.out.split(/npx faultline (?!report|save)/).length).toBeLessThanOrEqual(2);
});
