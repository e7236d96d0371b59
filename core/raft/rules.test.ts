import { describe, expect, it } from "vitest";
import { RAFT_EVENTS } from "./roles.ts";
import { type Mistake, type Setting, simulate } from "./testing/model.ts";

const SEEDS = 10;
const seeds = (count: number): number[] => Array.from({ length: count }, (_, i) => i + 1);

describe.each<Setting["transport"]>(["http", "one-way"])("a correct cluster over %s", (transport) => {
  it.each([3, 4, 5])("breaks no rule with %i nodes", (nodes) => {
    const runs = seeds(SEEDS).map((seed) => ({ seed, ...simulate({ seed, nodes, transport }) }));
    const accused = runs.filter(({ verdict }) => verdict.validity === "invalid");
    expect(accused.map(({ seed, verdict }) => `${seed}: ${verdict.reason}`)).toEqual([]);
    expect(runs.filter(({ verdict }) => verdict.validity === "valid").length).toBeGreaterThan(SEEDS / 2);
  });
});

it("reports every kind of event", () => {
  const events = seeds(10).flatMap((seed) => simulate({ seed, nodes: 3, transport: "http" }).events);
  expect(new Set(events.map(({ kind }) => kind))).toEqual(new Set([...RAFT_EVENTS, "role"]));
});

it.each<[mistake: Mistake, anomaly: string, transport: Setting["transport"], nodes: number, seed: number]>([
  ["forgets its term", "term regression", "http", 3, 1],
  ["forgets its term", "term regression", "one-way", 3, 1],
  ["forgets its vote", "double vote", "http", 3, 55],
  ["forgets its last entry", "acknowledged entry lost", "http", 3, 2],
  ["leads with any vote", "leader without a majority", "http", 5, 1],
  ["leads with the term of a rival", "two leaders of a term", "http", 3, 15],
  ["votes for any log", "vote for a stale log", "http", 3, 1],
  ["votes for any log", "committed entry lost", "one-way", 3, 1],
  ["commits with any copy", "commit without a majority", "http", 5, 1],
  ["commits with any copy", "commit without a majority", "one-way", 5, 1],
  ["commits entries of earlier terms", "commit of an earlier term", "http", 3, 1],
  ["ignores the previous entry", "log mismatch", "http", 3, 18],
  ["reuses an index", "command mismatch", "http", 3, 1],
])("a node that %s shows as %s over %s", (mistake, name, transport, nodes, seed) => {
  const setting = { seed, nodes, transport };
  expect(simulate({ ...setting, mistake }).verdict.anomalies).toMatchObject([{ name }]);
  expect(simulate(setting).verdict.validity).toBe("valid");
});
