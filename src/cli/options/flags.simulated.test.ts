/** Flags that mean the same in every command, on a user's project whose system declares bugs. */
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, it } from "vitest";
import { faultline } from "../../../tests/testing/command-line.ts";

const home = mkdtempSync(join(tmpdir(), "faultline-flags-"));
afterAll(() => rmSync(home, { recursive: true, force: true }));
const call = (line: string) => faultline(line.split(" "), home);
const json = (file: string) => JSON.parse(readFileSync(join(home, file), "utf8"));

mkdirSync(join(home, "tests"));
writeFileSync(
  join(home, "tests/own.config.ts"),
  `import { defineSystem, request, serve } from "faultline";
// No command may wait for it.
setInterval(() => {}, 1_000);
const tally = defineSystem({
  name: "tally",
  defaults: { nodes: 1, duration: 2, rate: 10, faults: [] },
  swarm: { faults: [] },
  bugs: [
    { name: "twice", summary: "adds twice", workload: "counter" },
    { name: "thrice", summary: "adds three times" },
  ],
  node(runtime, { plan }) {
    let sum = 0;
    const times = { twice: 2, thrice: 3 }[plan.bug] ?? 1;
    serve(runtime, { add: (amount) => void (sum += times * amount), read: () => sum });
  },
  clients: { counter: (node) => ({ add: (n) => request(node, "add", n), read: () => request(node, "read") }) },
});
export default { systems: [tally] };
`,
);
const OWN = "--config tests/own.config.ts --jobs 1 --shrink-budget 0";

it("aims a hunt at a user's bug from --seed on, and its line repeats the run", async () => {
  const { status, stdout } = await call(`hunt twice --aimed --seed 7 ${OWN} --json aimed.json`);
  const { findings, run } = json("aimed.json");
  expect([status, findings[0].seeds], stdout).toEqual([1, [7]]);
  const again = await call(`${run.repeat.replace("npx faultline ", "")} --shrink-budget 0 --json`);
  expect(JSON.parse(again.stdout).traceHash).toBe(run.traceHash);
});

it.each([
  ["--json", "seeds"],
  ["--system tally --aimed --trials 1 --json", "seeds"],
  ["--system tally --json", "trials"],
  ["--json blind.json", "trials"],
])("hunt BUG %s counts %s, with --seed as without", async (flags, counted) => {
  const { status, stdout } = await call(`hunt twice ${OWN} --seed 1 ${flags}`);
  const outcome = flags.endsWith(".json") ? json("blind.json") : JSON.parse(stdout);
  expect([status, outcome[counted]]).toMatchObject([1, { invalid: 1 }]);
});

it("prints the summary of a sweep's shard that has no seeds", async () => {
  const { status, stdout } = await call(`sweep ${OWN} --trials 1 --shard 2/2 --store empty --json`);
  expect([status, JSON.parse(stdout)]).toMatchObject([0, { seeds: { valid: 0 }, findings: [] }]);
});

it("hunts all bugs, and blind those that do not say what exposes them", async () => {
  const { status, stdout } = await call(`hunt --all --trials 3 ${OWN}`);
  expect([status, stdout]).toEqual([
    1,
    expect.stringMatching(/with the planted bug thrice.*2 of 2 bugs found/s),
  ]);
});

it("merges the shards of a user's zoo", async () => {
  for (const shard of ["1/2", "2/2"])
    await call(`zoo ${OWN} --trials 1 --budget 1m --control 0.1 --require 100 --store zoo --shard ${shard}`);
  const { status, stderr } = await call("merge zoo -c tests/own.config.ts --json zoo.json --page zoo.html");
  expect([status, existsSync(join(home, "zoo.html"))], stderr).toEqual([0, true]);
  expect(json("zoo.json")).toMatchObject({ score: { bugs: 2, mostly: 2 }, controls: [{}, {}] });
});

it("ends a sweep by --budget as a time, and reads a bare number as steps", async () => {
  const timed = await call(`sweep ${OWN} --budget 1s --json`);
  const { validity, seeds } = JSON.parse(timed.stdout);
  // On a busy machine the budget ends the first seed.
  expect(validity).toBe(seeds.valid > 0 ? "valid" : "unknown");
  writeFileSync(join(home, "p.yaml"), "{ duration: 1, faults: [], nodes: 1 }");
  const { stdout } = await call("run --plan p.yaml --budget 5000 --json");
  expect(JSON.parse(stdout).plan).toMatchObject({ duration: 1, budget: 5_000 });
});

it.each([
  ["run --plan tests/own.config.ts", /is code, not a plan.*--config/],
  ["suite smoke --config p.yaml", /p\.yaml is not a project's config/],
  ["hunt vote-twice --aimed --nodes 3", /--nodes is for a blind hunt/],
  ["zoo --system redis", /redis has no planted bugs/],
])("refuses %s", async (line, message) => {
  expect(await call(line)).toMatchObject({ status: 254, stderr: expect.stringMatching(message) });
});
