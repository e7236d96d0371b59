/** A setting that was not used neither passes in silence, nor stands on a page as if it had been tested. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, it } from "vitest";
import { inProcess } from "./testing/in-process.ts";

const home = mkdtempSync(join(tmpdir(), "faultline-unused-"));
afterAll(() => rmSync(home, { recursive: true }));
const call = (line) => inProcess(line.split(" "), home);
const write = (file, value) => writeFileSync(join(home, file), JSON.stringify(value));
const page = () => readFileSync(join(home, "page.html"), "utf8");
const base = { nodes: 3, duration: 4, rate: 20, faultInterval: 1 };

it.each([
  [{ workload: "regster" }, "regster"],
  [{ faults: ["partiton"] }, "partiton"],
  [{ place: "dokcer" }, "dokcer"],
  [{ system: "etdc" }, "etdc"],
  [{ target: "ledaers" }, "ledaers"],
  [{ bug: "vote-thrice" }, "vote-thrice"],
  [{ workloadOptions: { kyes: 2 } }, "kyes"],
  [{ workloadOptions: { keys: -1 } }, "keys"],
  [{ raftkv: { preVote: "often" } }, "preVote"],
])("refuses an optional test with %j", async (own, word) => {
  write("s.json", { name: "s", base, matrices: [{ name: "a" }, { name: "b", required: false, base: own }] });
  expect(await call("suite s.json --jobs 1")).toMatchObject({
    code: 254,
    err: expect.stringContaining(word),
  });
});

it("skips an optional test whose program is missing, and names only the targets that had an effect", async () => {
  const missing = { system: "etcd", place: "processes", etcd: { binary: "./missing" } };
  const matrices = [
    { name: "aimed", base: { faults: ["kill"], target: "followers" } },
    { name: "unaimed", base: { faults: ["kill"], target: "isolate-leader" } },
    { name: "missing", required: false, base: missing },
  ];
  write("s.json", { name: "s", base, matrices });
  expect(await call("suite s.json --jobs 1 --page page.html")).toMatchObject({
    code: 0,
    out: expect.stringContaining("1 was skipped"),
  });
  expect(page()).toContain("kill (followers)");
  expect(page()).not.toContain("kill (isolate-leader)");
});

it("says on a study's page that its base overrides its network", async () => {
  const own = { ...base, duration: 1, faults: [], "network.latencyMs": 2 };
  const vary = { "disk.syncMs": [1, 20] };
  write("t.json", {
    name: "t",
    question: "?",
    networks: ["300ms"],
    base: own,
    vary,
    metrics: ["latency"],
    seeds: 2,
  });
  await call("tune t.json --jobs 1 --page page.html");
  expect(page()).toContain("of the network 300ms has no effect");
});

it("names the settings that a finding's script does not take", async () => {
  const own = { ...base, faults: ["partition"], bug: "follower-reads-locally" };
  write("f.json", { name: "f", base: own, matrices: [{ name: "a", seeds: 2 }] });
  const [id] = (await call("suite f.json --jobs 1 --shrink-budget 0")).out.match(/F-[0-9a-f]{6}/);
  const repro = (flags) => call(`repro ${id} --no-hunt --trials 1 ${flags}`);
  const taken = await repro("--set disk.syncMs=1 --set bug=none");
  expect(taken.err + taken.out).not.toMatch(/no effect|keeps its/);
  const { out, err } = await repro("--set nodes=5 --set workload=set");
  expect(err).toMatch(/--set nodes has no effect.*hunt.*\n.*--set workload has no effect.*workload\n/);
  expect(out).toContain("keeps its 3 nodes");
});
