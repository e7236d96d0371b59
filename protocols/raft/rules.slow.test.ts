import { describe, expect, it } from "vitest";
import { seededRandom } from "../../core/runtime/random.ts";
import { RAFT_EVENTS } from "./roles.ts";
import { LIBERTIES, type Mistake, type Setting, simulate } from "./testing/model.ts";

const SEEDS = 4;
const seeds = (count: number): number[] => Array.from({ length: count }, (_, i) => i + 1);

describe.each<Setting["transport"]>(["http", "one-way", "pipelined"])(
  "a correct cluster over %s",
  (transport) => {
    it.each([3, 4, 5])("breaks no rule with %i nodes", (nodes) => {
      const runs = seeds(SEEDS).map((seed) => ({ seed, ...simulate({ seed, nodes, transport }) }));
      const accused = runs.filter(({ verdict }) => verdict.validity === "invalid");
      expect(accused.map(({ seed, verdict }) => `${seed}: ${verdict.reason}`)).toEqual([]);
      expect(runs.filter(({ verdict }) => verdict.validity === "valid").length).toBeGreaterThan(SEEDS / 2);
    });

    it("breaks no rule with the liberties of other libraries", () => {
      const accused = seeds(12).flatMap((seed) => {
        const random = seededRandom(seed);
        const liberties = LIBERTIES.filter(() => random.chance(0.35));
        const { verdict } = simulate({ seed, nodes: 3 + (seed % 3), transport, liberties });
        return verdict.validity === "invalid" ? `${seed} (${liberties}): ${verdict.reason}` : [];
      });
      expect(accused).toEqual([]);
    });
  },
);

it.each<[Mistake, Setting["transport"], Setting["liberties"] & {}]>([
  ["votes for any log", "http", ["declines batches", "numbers its requests", "omits zeros"]],
  ["forgets its last entry", "http", ["declines batches"]],
  ["forgets its last entry", "one-way", ["gives its match index"]],
  ["forgets its term", "one-way", ["names its replies by outcome"]],
  ["commits with any copy", "pipelined", ["numbers its requests", "takes part of a batch"]],
])("a node that %s is convicted over %s, although it %j", (mistake, transport, liberties) => {
  const convicts = (seed: number): boolean =>
    simulate({ seed, nodes: 5, transport, mistake, liberties }).verdict.validity === "invalid";
  expect(seeds(10).some(convicts)).toBe(true);
});

it("reports every kind of event", () => {
  const events = seeds(10).flatMap((seed) => simulate({ seed, nodes: 3, transport: "http" }).events);
  expect(new Set(events.map(({ kind }) => kind))).toEqual(new Set([...RAFT_EVENTS, "role", "log-shown"]));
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
