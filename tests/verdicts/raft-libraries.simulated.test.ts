/** The servers of examples/raft-libraries. `.ci/install` unpacks their libraries, unless the machine has those anyway. */
import { readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { beforeAll, expect, it, vi } from "vitest";
import { folder } from "../../src/project/testing/folder.ts";

const { cli, home, latest, link } = folder("examples/raft-libraries");
const logs = (): string[] => ["n1", "n2", "n3"].map((node) => latest(`members/${node}.log`));

beforeAll(() => {
  link();
  const unpacked = process.env.RAFT_LIBRARIES;
  if (unpacked === undefined) return;
  const libraries = readdirSync(join(unpacked, "lib")).map((name) => join(unpacked, "lib", name));
  vi.stubEnv("GOPATH", join(unpacked, "share/gocode"));
  vi.stubEnv("CPATH", join(unpacked, "include"));
  vi.stubEnv("LIBRARY_PATH", libraries.join(":"));
});

/** A follower falls behind a snapshot, leaves the cluster and returns, and then takes over. */
const script = [
  { f: "write", key: "x", value: 1 },
  { fault: "kill", target: "follower", as: "late" },
  { f: "write", on: "leader", times: 30 },
  { wait: 1 },
  { heal: "late" },
  { wait: 3 },
  { fault: "membership", target: "late", as: "gone" },
  { heal: "gone" },
  { wait: 2 },
  { fault: "transfer", target: "late", on: "leader" },
  { f: "read", key: "x" },
];

it.each([
  ["hashicorp", { snapshotIntervalMs: 400 }, "Installed remote snapshot"],
  ["libraft", {}, "installed the leader's snapshot"],
])("%s passes a run with a snapshot and each request of an operator", async (system, options, installed) => {
  const plan = { system, [system]: { snapshotEntries: 16, trailingEntries: 8, ...options }, seed: 1, script };
  writeFileSync(join(home, "clean.json"), JSON.stringify(plan));
  expect(await cli("run --plan clean.json --shrink-budget 0")).toMatchObject({ status: 0 });
  expect(logs().join()).toContain(installed);
  expect(latest("report.html")).toContain("digest of 3 nodes compared");
});

it("shows that a follower of hashicorp/raft installs one snapshot again and again", async () => {
  expect(await cli("run --plan snapshot-loop.yaml --shrink-budget 0")).toMatchObject({ status: 1 });
  const installed = logs().map((log) => log.split("Installed remote snapshot").length - 1);
  expect(Math.max(...installed)).toBeGreaterThan(10);
});

it.each([
  ["wrong-term.yaml", /Replica divergence: After entry \d+, n\d differs from the others in digest/],
  ["rollback-crash.yaml", /Crash: n\d got SIGSEGV in configurationDecode/],
  ["overlapping-segments.yaml", /Crash: n\d .*cannot start: io: unexpected closed segment/],
  ["failed-append.yaml", /Majority unavailable: n\d is stuck/],
  ["reused-index.yaml", /Replica divergence: .*n\d differs from the others in digest/],
])("repeats a library's bug with the plan %s", async (plan, headline) => {
  const { status, stdout } = await cli(`run --plan ${plan} --shrink-budget 0`);
  expect(status, stdout).toBe(1);
  expect(stdout).toMatch(headline);
});

const HUNT =
  "hunt --system hashicorp --seed 1 --jobs 1 --no-corpus --shrink-budget 0 --budget 30m --trials 100";

it("finds by a stall that a replaced leader of hashicorp/raft writes an entry in its successor's term", async () => {
  const { status, stdout } = await cli(`${HUNT} --faults partition,pause`);
  expect(status, stdout).toBe(1);
  expect(latest("result.json")).toContain("final-state");
  expect(latest("plan.json")).toContain("dispatchLogs");
});

it("finds within a recovery that a former leader of hashicorp/raft installs snapshots without end", async () => {
  const { status, stdout } = await cli(`${HUNT} --faults partition,snapshot --set trailingEntries=40`);
  expect(status, stdout).toBe(1);
  expect(stdout.replace(/\s+/g, " ")).toMatch(
    /(n\d) is stuck.* \1 installed snapshots \d+ times in \d+ s, and never caught up/,
  );
});
