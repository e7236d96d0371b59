/** A hunt is the same search alone and in a suite. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import * as fc from "fast-check";
import { afterAll, expect, it } from "vitest";
import { defineSystem, defineWorkload, hunt, merge, suite } from "../../src/index.ts";
import { cases } from "./testing/cases.ts";

const home = mkdtempSync(join(tmpdir(), "faultline-hunts-"));
afterAll(() => rmSync(home, { recursive: true, force: true }));

const command = ["node", fileURLToPath(new URL("testdata/wallet.mjs", import.meta.url))];
const wallet = (name, env) =>
  defineSystem({
    name,
    services: {
      db: { ports: [8080], program: () => ({ command }) },
      api: { ports: [8080], program: ({ services }) => ({ command, env: { DB: services.db.url, ...env } }) },
    },
    entry: "api",
    workloads: [
      defineWorkload({
        name: "deposits",
        operations: ({ read, write }) => ({
          deposit: write({ run: ({ http }) => http.post("/deposit", { n: 5 }) }),
          balance: read({ run: ({ http }) => http.get("/balance") }),
        }),
      }),
    ],
  });
const config = { systems: [wallet("wallet", {}), wallet("retrying", { RETRIES: "yes" })] };
const LOAD = { faults: ["lost-reply"], duration: 2, rate: 4, concurrency: 2 };
const fresh = () => ({ store: mkdtempSync(join(home, "store-")), shrinkBudget: 0, config });

/** Runs a campaign whole, or in shards that it then merges. */
async function inShards(count, run) {
  const options = fresh();
  if (count === 1) return run(options);
  const stores = Array.from({ length: count }, fresh);
  for (const [i, own] of stores.entries()) await run({ ...own, shard: `${i + 1}/${count}` });
  const paths = stores.map(({ store }) => store);
  return (await merge(paths, options)).outcome;
}

const searchIn = ({ strategies, uses }) => ({
  strategies: strategies.map(({ cpuSeconds: _, findings, foundFirst: __, ...account }) => ({
    ...account,
    findings: findings.length,
  })),
  uses,
});
const casesIn = ({ checked }) =>
  Object.fromEntries(checked.flatMap(({ kind, what, count }) => (kind === "case" ? [[what, count]] : [])));
const omittedIn = ({ notTried }) => notTried.map(({ what }) => what);

async function expectOneSearch({ plan, inherited, seed, trials, shards }, strategies) {
  const alone = await inShards(shards, (options) =>
    hunt({ ...inherited, ...plan, seed }, { ...options, trials, keepGoing: true }),
  );
  const matrices = [{ name: "hunt", hunt: true, base: plan, first: seed, seeds: trials }];
  const night = await inShards(shards, (options) =>
    suite({ name: "night", base: inherited, matrices }, options),
  );
  expect(searchIn(night.cells[0].accounts)).toEqual(searchIn(alone.accounts));
  expect(alone.accounts.strategies.map(({ strategy }) => strategy)).toEqual(
    expect.arrayContaining(strategies),
  );
  expect(casesIn(alone.scope)).not.toEqual({});
  expect(casesIn(night.scope)).toEqual(casesIn(alone.scope));
  expect(omittedIn(night.scope)).toEqual(expect.arrayContaining(omittedIn(alone.scope)));
  const isShort = night.scope.notTried.some(({ why }) =>
    /^the (hunt was too short|verdict rests on)/.test(why),
  );
  if (alone.validity === "valid") expect(isShort).toBe(alone.rounds < 10);
  expect(night.state === "invalid").toBe(alone.validity === "invalid");
  return { alone, night };
}

const drawn = (plan, trials) =>
  fc.record({
    plan,
    inherited: fc.record(
      { faultInterval: fc.constantFrom(0.5, 2), timeout: fc.constant(2) },
      { requiredKeys: [], noNullPrototype: true },
    ),
    seed: fc.nat(1_000),
    trials,
    shards: fc.constantFrom(1, 1, 2),
  });

it("for a store", async () => {
  const plan = { system: "raftkv", workload: "register", nodes: 3, duration: 6, rate: 10 };
  const plans = fc.constantFrom(plan, { ...plan, faults: ["partition", "kill"] });
  await fc.assert(
    fc.property(drawn(plans, fc.integer({ min: 2, max: 30 })), async (given) => {
      const { alone } = await expectOneSearch(given, ["listed-scripts", "random"]);
      expect(alone.validity).not.toBe("invalid");
    }),
    {
      examples: [[{ plan, inherited: { faultInterval: 2 }, seed: 1, trials: 4, shards: 2 }]],
      numRuns: cases({ quick: 2, long: 10 }),
      endOnFailure: true,
    },
  );
});

it("for a service", async () => {
  const plans = fc.constantFrom("wallet", "retrying").map((system) => ({ system, ...LOAD }));
  await fc.assert(
    fc.property(drawn(plans, fc.integer({ min: 2, max: 8 })), async (given) => {
      const { night } = await expectOneSearch(given, ["exploring"]);
      const found = night.findings.map(({ signature }) => signature);
      expect(found).toEqual(given.plan.system === "retrying" ? ["serial runs: repeated operation"] : []);
    }),
    {
      examples: [[{ plan: { system: "wallet", ...LOAD }, inherited: {}, seed: 1, trials: 2, shards: 2 }]],
      numRuns: cases({ quick: 2, long: 8 }),
      endOnFailure: true,
    },
  );
});

it("so a night that fills its budget finds the deposit that a service applies twice", async () => {
  const matrices = [{ name: "hunt", hunt: true, untilBudget: true }];
  const ending = new AbortController();
  const onEvent = ({ kind }) => kind === "cell" && ending.abort();
  const { outcome } = await suite(
    { name: "night", base: { system: "retrying", ...LOAD }, matrices },
    { ...fresh(), budget: 3_600, signal: ending.signal, onEvent },
  ).catch((interrupted) => interrupted);
  expect(outcome).toMatchObject({
    state: "invalid",
    findings: [{ signature: "serial runs: repeated operation" }],
  });
});
