/** The first night finds and shrinks a bug. The later ones have a seed that misses it, and changed settings. */
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, beforeEach, expect, it, onTestFinished } from "vitest";
import { CommandLine } from "../cli/testing/command-line.ts";

const cwd = mkdtempSync(join(tmpdir(), "faultline-nights-"));
const commandLine = new CommandLine();
const BASE = {
  ...{ workload: "register", nodes: 3, duration: 30, timeout: 0.5, bug: "read-without-quorum" },
  ...{ faults: ["partition"], faultInterval: 2.5 },
};
let first: Awaited<ReturnType<typeof night>>;

function change(settings = {}) {
  const matrices = [{ name: "one", seeds: 1, base: { ...BASE, ...settings } }];
  writeFileSync(join(cwd, "suite.json"), JSON.stringify({ name: "reads", matrices }));
}

async function night(seed: number) {
  const words = `suite suite.json --jobs 1 --seed ${seed} --json`.split(" ");
  const { code, out } = await commandLine.run(words, { cwd });
  const [{ id, state, shrunk }] = JSON.parse(out).tracked;
  const page = shrunk ? readFileSync(join(cwd, shrunk.report), "utf8") : "";
  return {
    id,
    code,
    state,
    faults: /id="cause".*?<ul>(.*?)<\/ul>/s.exec(page)?.[1],
  };
}

async function repro() {
  const { code, out } = await commandLine.run(["repro", first.id, "--trials", "80", "--json"], { cwd });
  return { code, ...JSON.parse(out) };
}

beforeAll(async () => {
  change();
  first = await night(3);
  cpSync(join(cwd, "store"), join(cwd, "first"), { recursive: true, verbatimSymlinks: true });
});

beforeEach(() => {
  rmSync(join(cwd, "store"), { recursive: true });
  cpSync(join(cwd, "first"), join(cwd, "store"), { recursive: true, verbatimSymlinks: true });
});

afterAll(() => commandLine.close().then(() => rmSync(cwd, { recursive: true })));

it("keeps the cause of an ongoing finding, also if its run has changed", async () => {
  expect(first).toMatchObject({
    code: 1,
    state: "new",
    faults: expect.stringContaining("partition"),
  });
  change();
  expect(await night(0)).toEqual({ ...first, state: "ongoing" });

  // As after a change of the code.
  const record = join(cwd, "store/findings", `${first.id}.json`);
  writeFileSync(record, readFileSync(record, "utf8").replace('"traceHash":"', "$&other"));
  expect(await night(0)).toEqual({ ...first, state: "ongoing" });
});

it.each(["kept", "lost"])("saves an accepted finding whose store is %s", async (store) => {
  const remove = (path: string): void => rmSync(join(cwd, path), { recursive: true, force: true });
  onTestFinished(() => ["faultline.accepted.yaml", "faultline.bugs"].forEach(remove));
  const run = (line: string) => commandLine.run(line.split(" "), { cwd });
  change();
  await run(`accept ${first.id} --reason later`);
  if (store === "lost") remove("store/findings");
  expect((await run("save")).out).toContain(first.id);
  ["faultline.accepted.yaml", "store/findings"].forEach(remove);
  expect(await repro()).toMatchObject({ code: 1, presence: "there" });
});

it.each([12, 15])("finds the bug again with an election timeout of %i ticks", async (electionTicks) => {
  change({ raftkv: { electionTicks } });
  expect(await repro()).toMatchObject({ code: 1, presence: "there" });
  expect(await night(0)).toMatchObject({ id: first.id, code: 1, state: "ongoing" });
});

it("calls the bug gone after its fix, with as many passes as its rate needs", async () => {
  change({ bug: undefined });
  const answer = await repro();
  expect(answer).toMatchObject({ code: 0, presence: "gone", counted: answer.needed });
  expect(answer.needed).toBeGreaterThanOrEqual(10);
  expect(await night(0)).toMatchObject({ id: first.id, code: 0, state: "gone" });
});

it("says only what the script has shown today, and which change the script cannot test", async () => {
  change();
  const path = join(cwd, "store/findings", `${first.id}.json`);
  const earlier = { headline: "Lost write: as it once read", needless: ["raftkv.preVote=false"] };
  writeFileSync(path, JSON.stringify({ ...JSON.parse(readFileSync(path, "utf8")), ...earlier }));
  const { out } = await commandLine.run(["repro", first.id], { cwd });
  expect(out).toMatch(new RegExp(`^THERE  ${first.id} (?!Lost write)`, "m"));
  expect(out).toMatch(/failed without raftkv.preVote=false/);
});

it.each([
  ["other options", {}],
  ["another workload", { workload: "set" }],
])("keeps running the script with a planted bug that has moved to a test with %s", async (_, other) => {
  const path = join(cwd, "store/findings", `${first.id}.json`);
  const record = JSON.parse(readFileSync(path, "utf8"));
  // As if the bug had also needed an option of its first test.
  for (const { settings } of record.patterns) settings.push("raftkv.electionTicks=10");
  writeFileSync(path, JSON.stringify(record));
  const calm = { ...BASE, duration: 2, faults: [] };
  const matrices = [
    { name: "one", seeds: 1, base: { ...calm, bug: undefined, raftkv: { electionTicks: 10 } } },
    { name: "two", seeds: 1, base: { ...calm, ...other } },
  ];
  writeFileSync(join(cwd, "suite.json"), JSON.stringify({ name: "reads", matrices }));
  expect(await night(0)).toMatchObject({ id: first.id, code: 1, state: "ongoing" });
  expect(await repro()).toMatchObject({ code: 1, presence: "there" });
});
