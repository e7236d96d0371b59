import { expect, it } from "vitest";
import { isSameGuarantee } from "./guarantee.ts";

const project = { checkers: [{ name: "quota", check: () => ({}) as never }] };

it.each([
  ["register", "durability: lost write", "linearizable: stale read", true],
  ["register", "linearizable: stale read", "raft-invariants: read-linearizable", true],
  ["register", "liveness: no recovery", "conditions: no failover", true],
  ["register", "crash: SyntaxError in recover", "logs: fatal", true],
  ["register", "linearizable: stale read", "liveness: no recovery", false],
  ["register", "linearizable: stale read", "crash: TypeError in apply", false],
  ["register", "linearizable: stale read", "quota: exceeded", false],
  ["shop", "serial runs: race condition", "final: wrong final state", true],
  ["shop", "invariant of stock: invariant violated", "final: wrong final state", false],
  ["shop", "serial runs: race condition", "errors: 5xx", false],
])("under %s, %s and %s: %s", (workload, a, b, isSame) => {
  expect([isSameGuarantee(a, b, workload, project), isSameGuarantee(b, a, workload, project)]).toEqual([
    isSame,
    isSame,
  ]);
});
