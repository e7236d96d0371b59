import * as fc from "fast-check";
import { expect, it } from "vitest";
import { mergeScopes } from "../../../core/scope.ts";
import { faults } from "../../../nemesis/index.ts";
import { hardlyUsed, usesFigure } from "../../../reports/summary/uses.ts";
import { Accountant, runsIn, totalOf, unused, withFindings, withUses } from "./accounts.ts";

const used = fc.record({
  kind: fc.constantFrom("fault", "operation"),
  what: fc.constantFrom("snapshot", "kill"),
  count: fc.nat(30),
});
const run = fc.record({
  strategy: fc.constantFrom("random", "stalls", "__proto__"),
  validity: fc.constantFrom("valid", "invalid", "unknown"),
  workload: fc.constantFrom("set", "lock"),
  cpuSeconds: fc.nat(5_000).map((ms) => ms / 1_000),
  scope: fc.array(used).map((checked) => mergeScopes([{ checked }])),
});

function accountsOf(runs) {
  const accountant = new Accountant();
  accountant.add(unused(faults.filter(({ name }) => name === "snapshot")));
  for (const each of runs) accountant.count(each.strategy, each);
  return accountant.accounts;
}

it("counts each run once, and only the uses of decided runs, however the runs are divided", async () => {
  const sum = (all) => all.reduce((total, { count }) => total + count, 0);
  await fc.assert(
    fc.property(fc.array(run), fc.array(run), (early, late) => {
      const all = [...early, ...late];
      const joint = new Accountant();
      for (const part of [late, early]) joint.add(accountsOf(part));
      const { strategies, uses } = joint.accounts;
      expect({ strategies, uses }).toEqual(accountsOf(all));
      expect(runsIn(totalOf(strategies))).toBe(all.length);
      expect(sum(uses)).toBe(
        sum(all.flatMap(({ validity, scope }) => (validity === "unknown" ? [] : scope.checked))),
      );
      expect(uses.filter(({ kind }) => kind === "request")).toMatchObject([{ name: "snapshot" }]);
    }),
    { seed: 1, numRuns: 50 },
  );
});

it("credits a finding to each strategy that showed it, and invents no CPU time", () => {
  const runs = ["random", "stalls"].map((strategy) => ({
    strategy,
    validity: "invalid",
    workload: "set",
    scope: mergeScopes([]),
  }));
  const [a, b] = [{ id: "a" }, { id: "b" }];
  const { strategies } = withFindings(accountsOf(runs), [
    ["stalls", [a]],
    ["random", [a, b]],
  ]);
  expect(strategies).toMatchObject([
    { findings: ["a", "b"], foundFirst: ["b"] },
    { findings: ["a"], foundFirst: ["a"] },
  ]);
  expect(totalOf(strategies).cpuSeconds).toBeUndefined();
});

it("points out what was rare or unused, and keeps names as text", () => {
  const uses = Object.entries({ partition: 223, snapshot: 5, "<move>": 0 }).map(([name, count]) => ({
    kind: "fault",
    name,
    count,
  }));
  expect(hardlyUsed(uses)).toBe("snapshot (5 times)");
  expect(hardlyUsed(uses.slice(0, 1))).toBeUndefined();
  expect(usesFigure(uses).text).toMatch(/partition.*>223.*snapshot.*only 5.*never reached.*&lt;move&gt;/);
});

it("does not call a request untested that only random runs have made", () => {
  const notTried = ["a snapshot on request", "a transfer of leadership"].map((what) => ({ what, why: "" }));
  const uses = ["transfer", "snapshot"].map((name, count) => ({ kind: "request", name, count }));
  expect(withUses(mergeScopes([{ notTried }]), { strategies: [], uses }).notTried).toEqual([notTried[1]]);
});
