import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { Budget } from "../../core/checker.ts";
import type { History } from "../../core/history/history.ts";
import { inProcess, satisfies } from "./testdata/commit-orders.ts";
import { scripted } from "./testdata/scripted.ts";
import type { TransactionSignature } from "./transaction.ts";
import { weakIsolationChecker } from "./weak-isolation.ts";

const levels = ["read-committed", "read-atomic", "causal"] as const;
type Level = (typeof levels)[number];

function verdictOf(text: string, level: Level = "causal") {
  return weakIsolationChecker({ level }).check(scripted(text), new Budget(0));
}

/** Each anomaly, the strongest level that allows it, a textbook history, and one that looks alike and is right. */
const cases: readonly (readonly [name: string, allowed: Level | null, history: string, nearMiss: string])[] =
  [
    ["cyclic reads", null, "0 x:=1 y==2 \n 1 y:=2 x==1", "0 x:=1 y==- \n 1 y:=2 x==1"],
    ["non-monotonic read", null, "0 x:=1 \n 0 x:=2 \n 1 x==2 x==1", "0 x:=1 \n 0 x:=2 \n 1 x==2 x==2"],
    ["fractured read", "read-committed", "0 x:=1 y:=1 \n 1 x==- y==1", "0 x:=1 y:=1 \n 1 x==1 y==1"],
    ["fractured read", "read-committed", "0 x:=1 \n 0 x==-", "0 x:=1 \n 1 x==-"],
    [
      "causality violation",
      "read-atomic",
      "0 x:=1 \n 1 x==1 y:=2 \n 2 y==2 x==-",
      "0 x:=1 \n 1 x==1 y:=2 \n 2 y==2 x==1",
    ],
    ["G1a", null, "fail x:=1 \n x==1", "info x:=1 \n x==1"],
    ["G1b", null, "0 x:=1 x:=2 \n 1 x==1", "0 x:=1 x:=2 \n 1 x==2"],
    ["garbage-read", null, "0 x:=1 \n 1 x==7", "0 x:=1 \n 1 x==1"],
    ["future-read", null, "0 x==1 x:=1", "0 x==- x:=1"],
    ["internal", null, "0 x:=1 \n 1 x:=2 x==1", "0 x:=1 \n 1 x==1 x:=2"],
  ];

describe("weak isolation", () => {
  it.each(cases)("names: %s, which %s allows", (name, allowed, history, nearMiss) => {
    const { validity, anomalies } = verdictOf(history);
    expect([validity, anomalies[0]?.name]).toEqual(["invalid", name]);
    expect(anomalies[0]?.witness.length).toBeGreaterThan(0);
    expect(verdictOf(nearMiss)).toMatchObject({ validity: "valid", anomalies: [] });
    const weaker = levels.slice(0, levels.indexOf(allowed as Level) + 1);
    for (const level of levels)
      expect(verdictOf(history, level).validity).toBe(weaker.includes(level) ? "valid" : "invalid");
  });

  it("tells why no order of commits is possible", () => {
    expect(verdictOf("0 x:=1 y:=1 \n 1 x==- y==1").anomalies[0]?.explanation).toBe(
      "No order of commits is possible: the transaction of client 0, events 0 and 1 must come before the beginning, as the transaction of client 1, events 2 and 3 follows the former and read x as the latter had left it; the transaction of client 0, events 0 and 1 comes after the beginning.",
    );
  });

  it("says nothing of values that were written twice, nor of no transactions", () => {
    expect(verdictOf("0 x:=1 \n 1 x:=1").validity).toBe("unknown");
    expect(verdictOf("fail x:=1").validity).toBe("unknown");
  });

  it("names the levels when asked for another", () => {
    expect(() => weakIsolationChecker({ level: "causl" })).toThrow("read-committed, read-atomic, causal");
  });

  it("says what the definition says", async () => {
    let broken = 0;
    await fc.assert(
      fc.property(transactions, (lines) => {
        const history = scripted(lines.join("\n"));
        for (const level of levels) {
          const { validity, anomalies } = weakIsolationChecker({ level }).check(history, new Budget(0));
          const holds = someOrder(history, level);
          expect([level, validity, anomalies.map(({ explanation }) => explanation)]).toEqual([
            level,
            holds ? "valid" : "invalid",
            holds ? [] : expect.anything(),
          ]);
          if (!holds) broken++;
        }
      }),
      { numRuns: 400 },
    );
    expect(broken).toBeGreaterThan(100);
  });
});

/** Up to five transactions of three processes on two keys; all values are different. */
const transactions = fc
  .array(
    fc.tuple(
      fc.nat(2),
      fc.array(fc.tuple(fc.boolean(), fc.constantFrom("x", "y"), fc.nat(9)), { minLength: 1, maxLength: 3 }),
    ),
    { minLength: 2, maxLength: 5 },
  )
  .map((drawn) => {
    const written: { readonly [key: string]: string[] } = { x: ["-"], y: ["-"] };
    let value = 0;
    const plan = drawn.map(([process, steps]) => {
      const seen = new Set<string>();
      // A transaction that writes does so once per key, and reads before it does.
      const kept = steps.filter(([writes, key]) => {
        if (seen.has(key)) return false;
        if (writes) seen.add(key);
        return true;
      });
      return { process, steps: kept.map(([writes, key, draw]) => ({ writes, key, draw, value: ++value })) };
    });
    for (const { steps } of plan)
      for (const { writes, key, value: own } of steps) if (writes) written[key]?.push(String(own));
    return plan.map(({ process, steps }) => {
      const ops = steps.map(({ writes, key, draw, value: own }) => {
        if (writes) return `${key}:=${own}`;
        const mine = new Set(steps.filter((step) => step.writes).map((step) => String(step.value)));
        const others = (written[key] as string[]).filter((other) => !mine.has(other));
        return `${key}==${others[draw % others.length]}`;
      });
      return `${process} ${ops.join(" ")}`;
    });
  });

const SEES = { "read-committed": "earlier reads", "read-atomic": "direct causes", causal: "causes" } as const;

/** The definition: some order of commits, in which each process keeps its own order, has what the level asks for. */
function someOrder({ client }: History<TransactionSignature>, level: Level): boolean {
  const all = client.map((each) => ({ ...each, ops: each.output }));
  return satisfies(all, { sees: SEES[level], before: inProcess });
}
