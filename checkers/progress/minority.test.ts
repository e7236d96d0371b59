import { expect, it } from "vitest";
import { Budget } from "../../core/checker.ts";
import { History } from "../../core/history/history.ts";
import { parseHistory } from "../../core/history/notation.ts";
import { minority } from "./minority.ts";

const calls = (at, count, isServed) =>
  `${at}s 0 invoke read\n${at}s 0 ${isServed ? "ok read 1" : "fail read ! timed out"}\n`.repeat(count);

function check({ failures = 3, successes = 0, at = 61, control = 40, dialled = 0, entry = ["a"], ...stage }) {
  const begun = { service: "s", away: ["s-1"], fault: "kill", isReachable: false, bound: 60e9, recovered: 0 };
  const { events } = parseHistory(`0s nemesis invoke await-majority
    0s nemesis ok await-majority ${JSON.stringify({ ...begun, entry, ...stage })}
    ${calls(at, failures, false)}${calls(at, successes, true)}70s nemesis invoke end-minority
    70s nemesis ok end-minority {"dialled": ${dialled}}
    ${calls(71, control, true)}`);
  const history = new History(events.map((event) => ({ ...event, node: "a" })));
  const { validity, checked } = minority([]).check(history, new Budget(0));
  return checked === 0 ? "undecided" : validity;
}

it.each([
  ["fails after the bound, and works once the member is back", {}, "invalid"],
  ["always fails beside a reachable member", { isReachable: true, failures: 10 }, "invalid"],
  ["succeeds within the bound", { at: 59, successes: 20 }, "valid"],
  ["was not tried after the bound", { at: 59 }, "undecided"],
  ["sometimes fails beside a reachable member", { isReachable: true, successes: 1 }, "valid"],
  ["is unreliable without the fault too", { control: 39 }, "undecided"],
  ["is not served by another replica either, as by a standby", { entry: ["a", "b"] }, "undecided"],
  ["dials the member itself", { dialled: 1 }, "undecided"],
  ["has no majority to use", { recovered: null }, "undecided"],
])("an operation that %s", (_name, stage, verdict) => {
  expect(check(stage)).toBe(verdict);
});

/** Each turn cuts a node of a store off, and `!` marks one in which the others do not serve, and `+` a repeated one. */
function checkStore(turns, { undeclared, servesAgain = true }) {
  const events = turns.flatMap((turn) => {
    const away = turn[0];
    const entry = ["a", "b", "c"].filter((node) => node !== away);
    const call = (f, value) => ["invoke", "ok"].map((type) => ({ process: -1, type, f, value }));
    const write = (node, isServed) =>
      [{ type: "invoke" }, isServed ? { type: "ok" } : { type: "fail", error: "PUT /a: 503" }].map(
        (outcome) => ({
          process: 0,
          f: "write",
          value: 1,
          node,
          ...outcome,
        }),
      );
    const role = undeclared && { undeclared: away === "c" ? "leader" : "followers" };
    return [
      ...call("await-majority", {
        away: [away],
        entry,
        fault: "partition",
        bound: 60e9,
        isOwn: true,
        isRepeated: turn.includes("+"),
        ...role,
      }),
      ...entry.flatMap((node) => write(node, !turn.includes("!"))),
      ...call("end-minority", { dialled: 0 }),
      ...write("a", servesAgain),
    ];
  });
  const history = new History(events.map((event, index) => ({ ...event, index, time: index })));
  const { validity, checked, notCompared } = minority([]).check(history, new Budget(0));
  return checked > 0 ? validity : notCompared ? "not compared" : "undecided";
}

it.each([
  ["serves without each node", ["a", "b", "c"], {}, "valid"],
  ["promises a majority, and needs one node", ["a", "b!"], {}, "invalid"],
  ["needs one node only until another has rejoined", ["a", "b!", "a+", "b+", "c+"], {}, "valid"],
  ["still needs it after a wait", ["a", "b!", "a+", "b+!"], {}, "invalid"],
  ["does not serve with that node either", ["a", "b!"], { servesAgain: false }, "undecided"],
  ["promises nothing, and needs one follower", ["a!", "b"], { undeclared: true }, "unknown"],
  ["promises nothing, and needs all nodes", ["a!", "b!"], { undeclared: true }, "not compared"],
  ["promises nothing, and needs its leader", ["a", "b", "c!"], { undeclared: true }, "not compared"],
])("a store that %s", (_name, turns, store, verdict) => {
  expect(checkStore(turns, store)).toBe(verdict);
});
