import { expect, it } from "vitest";

import { parseHistory } from "../history/notation.ts";
import { seededRandom } from "../runtime/random.ts";
import { SECOND } from "../runtime/runtime.ts";
import { brokenMinority, drawMinorityFaults } from "./minority.ts";
import { endOfBackoff } from "./patience.ts";

const store = { name: "s", nodes: ["s-1", "s-2", "s-3"], dependsOn: [] };
const services = [store, { name: "api", nodes: ["api-1"], dependsOn: ["s"] }];
const call = (at, f, value = null) =>
  `${at}s nemesis invoke ${f}\n${at}s nemesis ok ${f} ${JSON.stringify(value)}`;
const faults = [
  { name: "kill", effect: "down", needs: [] },
  { name: "partition", effect: "cut", needs: [] },
];
const kill = (...nodes) => call(1, "start-kill", { nodes });
const cut = (node, ...others) =>
  call(1, "start-partition", { cut: others.flatMap((other) => [`${node}>${other}`, `${other}>${node}`]) });

it.each([
  ["a dead member", [kill("s-2")], { away: ["s-2"], isReachable: false, others: [] }],
  ["one that is cut off from its peers", [cut("s-1", "s-2", "s-3")], { away: ["s-1"], isReachable: true }],
  ["a silent one", [cut("s-1", "s-2", "s-3", "api-1")], { away: ["s-1"], isReachable: false }],
  [
    "one beside another fault",
    [kill("api-1"), cut("s-1", "s-2", "s-3")],
    { fault: "partition", others: ["kill"] },
  ],
])("finds %s", (_name, calls, minority) => {
  expect(brokenMinority(parseHistory(calls.join("\n")), faults, [store], services)).toMatchObject(minority);
});

it.each([
  ["a majority", [kill("s-1", "s-2")]],
  ["a member and a caller", [kill("s-1", "api-1")]],
  ["a bridge", [cut("s-1", "s-2")]],
  ["a member that only a caller cannot reach", [cut("s-1", "api-1")]],
  ["a healed member", [kill("s-1"), call(2, "heal-kill")]],
  ["one after a recovery", [kill("s-1"), call(2, "heal-all")]],
])("takes %s for no broken minority", (_name, calls) => {
  expect(brokenMinority(parseHistory(calls.join("\n")), faults, [store], services)).toBeUndefined();
});

it.each([
  [31, 0],
  [101, 201],
  [1_001, 1_151],
])("allows for the backoff after an outage from 1 s to %i s", (until, end) => {
  expect(endOfBackoff(parseHistory(`${kill("s-1")}\n${call(until, "heal-kill")}`), faults)).toBe(
    end * SECOND,
  );
});

it("cuts each member off from its peers, and one from everyone", () => {
  const all = [...store.nodes, "api-1"];
  const shapes = drawMinorityFaults({ plan: {}, faults: faults.slice(1) }, [store], all, seededRandom(1)).map(
    ({ value }) => value.shape,
  );
  expect(shapes.filter((shape) => !shape.includes("api")).sort()).toEqual([
    "s-1|s-2,s-3",
    "s-2|s-1,s-3",
    "s-3|s-1,s-2",
  ]);
  expect(shapes.slice(0, 2).filter((shape) => shape.includes("api"))).toHaveLength(1);
});

it.each([
  ["down", true, 201],
  ["degraded", false, 0],
  [undefined, false, 201],
])("goes by the effect %s that a user's fault declares", (effect, isMinority, backoff) => {
  const own = [{ name: "own", effect, needs: [] }];
  const start = call(1, "start-own", { nodes: ["s-1"] });
  expect(brokenMinority(parseHistory(start), own, [store], services) !== undefined).toBe(isMinority);
  expect(endOfBackoff(parseHistory(`${start}\n${call(101, "heal-own")}`), own)).toBe(backoff * SECOND);
  const calls = drawMinorityFaults({ plan: {}, faults: own }, [store], store.nodes, seededRandom(1));
  expect(calls.map(({ f }) => f)).toEqual(isMinority ? ["start-own"] : []);
});
