/** The law of a hunt's accounts: they agree with every other count, however the hunt was carried out. */
import { mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, it, vi } from "vitest";
import { cpuClock } from "../../../cluster/cpu-time.ts";
import type { Scope } from "../../../core/scope.ts";
import { systemTest } from "../../../core/testing/thorough.ts";
import { hunt, merge, suite } from "../../campaigns.ts";
import { type Accounts, runsIn, totalOf } from "./accounts.ts";
import type { HuntOutcome } from "./outcome.ts";
import { tiny } from "./testing/tiny.ts";

const home = mkdtempSync(join(tmpdir(), "faultline-accounts-"));
afterAll(() => rmSync(home, { recursive: true, force: true }));
const options = (name: string) => ({ store: join(home, name), shrinkBudget: 0, config: { systems: [tiny] } });
const plan = { system: "tiny", duration: 5, tiny: { miscounts: true } };
const begin = (name: string, trials: number, shard = "1/1") =>
  hunt({ ...plan, seed: 1 }, { ...options(name), trials, shard, keepGoing: true, corpus: false });
const directoryOf = (name: string): string =>
  join(home, name, "campaigns", readdirSync(join(home, name, "campaigns"))[0]);
const merged = async (name: string) =>
  (await merge([join(home, name)], options(name))).outcome as HuntOutcome;
const sum = (all: readonly { count: number }[]): number => all.reduce((total, { count }) => total + count, 0);
/** A merge does its own shrinking, and so has other CPU time beside that of the runs. */
const ofRuns = ({ otherCpuSeconds: _, ...accounts }: Accounts) => accounts;

function expectBalanced(
  { strategies, uses }: Accounts,
  scope: Scope,
  findings: readonly { id: string }[],
): void {
  expect(totalOf(strategies).cpuSeconds).toBeGreaterThan(0);
  expect(findings).not.toEqual([]);
  expect(strategies.flatMap(({ foundFirst }) => foundFirst).sort()).toEqual(
    findings.map(({ id }) => id).sort(),
  );
  for (const { name } of uses)
    expect(sum(uses.filter((use) => use.name === name))).toBe(
      sum(scope.checked.filter(({ what }) => what === name)),
    );
}

function expectAgreement(
  { accounts, scope, findings, trials, operations, coverage, page }: HuntOutcome,
  runs: number,
): void {
  expectBalanced(accounts, scope, findings);
  expect(totalOf(accounts.strategies)).toMatchObject({ runs: trials, operations });
  expect(runsIn({ runs: trials })).toBe(runs);
  const faults = accounts.uses.filter(({ kind }) => kind === "fault");
  expect(faults.filter(({ count }) => count === 0).map(({ name }) => name)).toEqual(coverage.faults.missed);
  const text = readFileSync(page, "utf8").replace(/<[^>]*>/g, " ");
  for (const { name, count } of faults.filter(({ count }) => count > 0))
    expect(text).toMatch(new RegExp(`\\b${name} \\D*\\b${count}\\b`));
}

it("agree with the journal after a resumption and a merge", async () => {
  expectAgreement(await begin("one", 3), 3);
  const resumed = await hunt({}, { ...options("one"), resume: directoryOf("one"), trials: 6 });
  expectAgreement(resumed, 6);
  expect(ofRuns((await merged("one")).accounts)).toEqual(ofRuns(resumed.accounts));

  const journal = join(directoryOf("one"), "trials.jsonl");
  const entries = readFileSync(journal, "utf8")
    .trim()
    .split("\n")
    .map((line) => JSON.parse(line));
  const results = entries.flatMap(({ result }) => result ?? []);
  const adds = results
    .filter(({ validity }) => validity !== "unknown")
    .map(({ successes }) => ({ count: successes.add }));
  expect(sum(resumed.accounts.uses.filter(({ name }) => name === "add"))).toBe(sum(adds));
});

it("have the CPU time of the whole process, and not only that of the runs", async () => {
  const onEvent = vi.fn();
  const used = cpuClock();
  const { accounts } = await hunt({ ...plan, seed: 1 }, { ...options("all"), trials: 3, onEvent });
  const total = totalOf(accounts.strategies).cpuSeconds + accounts.otherCpuSeconds;
  const [hunted] = onEvent.mock.calls.find(([{ kind }]) => kind === "hunted");
  expect(total).toBeGreaterThanOrEqual(hunted.cpuSeconds - 0.001);
  expect(total).toBeLessThanOrEqual(used());
});

it("are on a page whose duration includes what follows the search", async () => {
  const { now } = Date;
  const onEvent = ({ kind }) => {
    if (kind === "hunted") vi.spyOn(Date, "now").mockImplementation(() => now() + 600 * 60_000);
  };
  const { page } = await hunt({ ...plan, seed: 1 }, { ...options("late"), trials: 1, onEvent }).finally(() =>
    vi.restoreAllMocks(),
  );
  expect(readFileSync(page, "utf8")).toMatch(/took 6\d\d min/);
});

it("add up over shards", async () => {
  const shards = [await begin("two", 4, "1/2"), await begin("two", 4, "2/2")];
  const whole = await merged("two");
  expectAgreement(whole, 4);
  expect(totalOf(whole.accounts.strategies)).toEqual(
    totalOf(shards.flatMap(({ accounts }) => accounts.strategies)),
  );
  expect(sum(whole.accounts.uses)).toBe(sum(shards.flatMap(({ accounts }) => accounts.uses)));
});

it("agree with the figures of a night", async () => {
  const matrices = [{ name: "hunt", hunt: true, seeds: 4, base: plan }];
  const { cells, scope, tracked, page } = await suite({ name: "night", matrices }, options("night"));
  const [{ accounts, figures }] = cells;
  expectBalanced(accounts, scope, tracked);
  const total = totalOf(accounts.strategies);
  const faults = sum(accounts.uses.filter(({ kind }) => kind !== "operation"));
  expect(figures).toMatchObject({ runs: runsIn(total), operations: total.operations, faults });
  expect(readFileSync(page, "utf8")).toContain("CPU time");
});

systemTest("include the scripts of a store, also after a merge", async () => {
  const input = { system: "raftkv", bug: "follower-reads-locally", workload: "register", nodes: 3, seed: 1 };
  const { accounts, scope, findings, trials } = await hunt(input, {
    ...options("store"),
    trials: 100,
    shard: "1/1",
  });
  expectBalanced(accounts, scope, findings);
  const journal = readFileSync(join(directoryOf("store"), "trials.jsonl"), "utf8");
  expect(journal).toContain('"strategy":"listed-scripts"');
  const total = totalOf(accounts.strategies);
  expect(journal.match(/"(outcome|result)":\{/g)).toHaveLength(runsIn(total));
  expect(total.runs.invalid).toBe(trials.invalid);
  expect(ofRuns((await merged("store")).accounts)).toEqual(ofRuns(accounts));
});
