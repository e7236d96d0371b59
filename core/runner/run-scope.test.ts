import { expect, it } from "vitest";
import { parseHistory } from "../history/notation.ts";
import { mergeScopes, type Scope } from "../scope.ts";
import { withUnexposedSyncErrors, withUntestedDurability } from "./run-scope.ts";

const KILL = `nemesis invoke start-kill
nemesis ok start-kill {"nodes": ["n1"]}
nemesis invoke heal-kill
nemesis ok heal-kill {"hits": 1}`;
const [READ, WRITE] = ["0 invoke read\n0 ok read []", "0 invoke add 1\n0 ok add"];
const DECLARED: Record<string, boolean> = { get: false, add: true };

function scopeOf(...parts: string[]): Scope {
  const scope: Scope = {
    checked: [{ kind: "fault", what: "kill", count: 1 }],
    notCompared: [],
    notTried: [],
  };
  return withUntestedDurability(scope, parseHistory(parts.join("\n")), (f) => DECLARED[f]);
}

it("says that durability was not tested if every kill came before the first write", () => {
  expect(scopeOf(READ, KILL, WRITE).notTried).toMatchObject([{ what: "durability of writes" }]);
  expect(scopeOf(KILL, WRITE, KILL).notTried).toEqual([]);
});

it("says so of a campaign only if none of its runs had a kill after a write", () => {
  const [early, late] = [scopeOf(KILL, WRITE), scopeOf(WRITE, KILL)];
  expect(mergeScopes([early, {}, early]).notTried).toHaveLength(1);
  expect(mergeScopes([mergeScopes([early, late]), early]).notTried).toEqual([]);
});

it("takes no function for a write that the workload declares as a read", () => {
  const get = "0 invoke get\n0 ok get 1";
  expect(scopeOf(get, KILL, WRITE).notTried).toHaveLength(1);
  expect(scopeOf(KILL, get).notTried).toEqual([]);
});

it("says that a failed sync was not exposed unless its node lost power afterwards", () => {
  const history = parseHistory(KILL.replaceAll("kill", "sync-error").replace(/^/gm, "1s "));
  const scope = mergeScopes([{ checked: [{ kind: "fault", what: "sync-error", count: 1 }] }]);
  const after = (node: string, time: number) =>
    withUnexposedSyncErrors(scope, history, [{ node, time, kind: "power-lost", detail: {} }]).notTried.length;
  expect([after("n1", 2e9), after("n2", 2e9), after("n1", 0)]).toEqual([0, 1, 1]);
});
