import { expect, it } from "vitest";
import { caveatsOf } from "../../../reports/scope/decisive.ts";
import { scopeFields } from "../output/scope.ts";
import { plain } from "../output/table.ts";
import { scopeOfCell, scopeOfSuite } from "./scope.ts";

it("only counts the slowed and unwritten runs of a hunt, and names those of another test", () => {
  const scope = {
    checked: [],
    notCompared: ["writes", "durability"].map((what) => ({ kind: "checker", what, why: "no verdict" })),
    notTried: [{ what: "full speed between n1 and n2", why: "slowed" }],
  };
  const trials = new Map([["a", [{ cell: "a", status: "unknown", summary: "no write", scope }]]]);
  const named = (hunts) =>
    Object.values(caveatsOf(scopeOfSuite([], trials, false, hunts)).decisive).flatMap((all) =>
      all.map(({ what }) => what),
    );
  expect(named([{ id: "a", plan: {} }])).toEqual(["durability"]);
  expect(named([])).toEqual(["writes", "durability", "full speed between n1 and n2"]);
});

it("names the test of an omission, and does not call a situation a checker", () => {
  const scope = {
    checked: [],
    notCompared: [{ kind: "checker", what: "the expiry of leases", why: "no lease has expired" }],
    notTried: [{ kind: "fault", what: "kill", why: "it never took effect" }],
  };
  const trials = new Map([["a", [{ cell: "a", status: "valid", scope }]]]);
  const cells = ["a", "b"].map((id) => ({ id, planned: 1, unknown: 0, broken: 0 }));
  const lines = scopeFields(scopeOfSuite(cells, trials, false), { isVerbose: false });
  expect(lines.flatMap(([label, text]) => (text ? `${label}: ${plain(text)}` : []))).toEqual([
    'Not checked: "the expiry of leases" in the test "a" (no lease has expired).',
    'Not tested: the fault "kill" in the test "a" (it never took effect).',
  ]);
});

const searched = (search, more = {}) => ({
  cell: "a",
  status: "valid",
  search,
  elapsed: 0,
  scope: { checked: [], notCompared: [], notTried: [] },
  missed: [],
  ...more,
});

it("says on the first screen that a hunt was too short, and what to raise", () => {
  const remedies = (seeds, ...rounds) => {
    const trials = rounds.map((checkedRounds, i) => searched(i, { checkedRounds }));
    const hunt = { id: "a", matrix: "m", plan: {}, seeds: { length: seeds } };
    const { notTried } = caveatsOf(scopeOfSuite([], new Map([["a", trials]]), false, [hunt])).decisive;
    return notTried.map(({ what, remedy }) => `${what}: ${remedy}`);
  };
  expect(remedies(2, 1, 1)).toEqual(['8 more random runs of the test "a": Give the matrix m more seeds.']);
  expect(remedies(50, 9)).toEqual([
    '1 more random run of the test "a": Allow more time with a larger `--budget`.',
  ]);
  expect(remedies(50, 5, 5)).toEqual([]);
});

it("counts the scripts of all shards as a hunt does, and says how few random runs there were", () => {
  const trials = [1, 2].map((checkedRounds) =>
    searched(checkedRounds, { checkedRounds, checkedScripts: 11 }),
  );
  const hunt = { id: "a", matrix: "m", plan: {}, seeds: { length: 50 } };
  const { notTried } = caveatsOf(scopeOfSuite([], new Map([["a", trials]]), false, [hunt])).decisive;
  expect(notTried.map(({ what }) => what)).toEqual(['more than 3 runs under random load in the test "a"']);
});

const untriedIn = (...trials) => scopeOfCell(trials).notTried.map(({ what }) => what);

it("lists the lines that no shard has reached", () => {
  const lines = (from, to) => ({ unreached: { "a.js": [[from * 10_000, to * 10_000]] } });
  expect(untriedIn(searched(1, lines(1, 5)), searched(2, lines(3, 9)))).toEqual(["a.js:3 to line 5"]);
});

it("does not list as untried what another part of a hunt has run", () => {
  const part = (count, left, situations, reached) => {
    const notTried = [
      { what: `at least ${left} small test cases`, why: "the hunt ended before it got to them" },
      ...situations.map((what) => ({ what, why: "no script got to this" })),
    ];
    const checked = [{ kind: "case", what: "drawn", count }];
    return searched(count, { scope: { checked, notCompared: [], notTried }, reached });
  };
  const [lagging, joined] = ["a follower", "a new member"].map((whom) => `a snapshot sent to ${whom}`);
  const truncation = "a log truncation during a change of members";
  const far = part(9, 20, [lagging, joined, truncation], ["a snapshot"]);
  expect(untriedIn(far)).toEqual(["at least 20 small test cases", lagging, joined, truncation]);
  const left = "at least 20 small test cases in the part of the hunt that got furthest";
  expect(untriedIn(part(5, 24, [joined], ["a snapshot", lagging, truncation]), far)).toEqual([joined, left]);
  // A part without any snapshot has sent none either.
  expect(untriedIn(part(5, 24, ["a snapshot"], []), far)).toEqual([left, lagging, joined, truncation]);
  const ofKilledSitting = searched(undefined, { workload: "set" });
  const missed = ["set", "bank"].map((name) => ({ what: `workload ${name}`, why: "not run" }));
  expect(untriedIn(ofKilledSitting, searched(1, { missed }))).toEqual(["workload bank"]);
});
