import * as fc from "fast-check";
import { expect, it } from "vitest";
import { Budget } from "../../core/checker.ts";
import { History, type Operation } from "../../core/history/history.ts";
import { parseHistory } from "../../core/history/notation.ts";
import type { Json, Signature } from "../../core/history/op.ts";
import { SECOND } from "../../core/runtime/runtime.ts";
import { USUAL_PATIENCE } from "../convergence/replicas.ts";
import { durability } from "../durability/checker.ts";
import { registerLedger, swap } from "../durability/ledger.ts";
import { type Action, histories, inRealTime, someOrder } from "../testdata/brute-force.ts";
import { orderedReads } from "./ordered-reads.ts";
import { orderOfRegister } from "./register-order.ts";

const ledger = registerLedger<Signature>(({ f, input, output }) => {
  if (f === "cas") return swap(input as [Json, Json], output as boolean | undefined);
  return f === "read" ? { reads: output } : { writes: input };
});
const checker = (level: "sequential" | "eventual") =>
  orderedReads(level, durability(ledger, "eventual", USUAL_PATIENCE));
const write = (value: number): string => `0 invoke write(x) ${value}\n0 ok write(x)\n`;
const read = (value: number | null): string => `1 invoke read(x)\n1 ok read(x) ${value}\n`;

/** The history ends with a read of `value`, so many seconds after the writes. */
function endingWith(text: string, value: number, seconds: number): History {
  const { events } = parseHistory(text + read(value));
  const isFinal = (index: number): boolean => index >= events.length - 2;
  return new History(events.map((each, i) => ({ ...each, time: isFinal(i) ? seconds * SECOND + i : i })));
}

it.each(["sequential", "eventual"] as const)("finds a write that a cas has hidden, under %s", (level) => {
  const race = `${write(2)}2 invoke cas(x) [2,6]\n${write(11)}2 ok cas(x) true\n`;
  const outcome = (value: number, seconds: number) => {
    const history = endingWith(race, value, seconds);
    return [checker(level).check(history, new Budget(1_000)).validity, checker(level).stale(history)];
  };
  expect(outcome(11, 5)).toEqual(["valid", []]);
  expect(outcome(6, 5)).toEqual(["unknown", ["x"]]);
  expect(outcome(6, 40)).toEqual(["invalid", ["x"]]);
});

it.each([
  [
    "a cas of unknown outcome that cannot have succeeded",
    `${write(1) + write(2)}2 invoke cas(x) [1,3]\n2 info cas(x) ! timeout\n${read(3)}`,
    "read 3",
  ],
  [
    "one delete twice",
    `2 invoke delete(x)\n2 info delete(x) ! timeout\n${write(1) + read(1) + read(null) + write(2) + read(2) + read(null)}`,
    "read null",
  ],
])("convicts a process that sees %s", (_name, text, operation) => {
  const { anomalies } = checker("sequential").check(endingWith(text + write(9), 9, 40), new Budget(1_000));
  expect(anomalies).toMatchObject([{ name: "nonlinearizable history", facts: { process: 1, operation } }]);
});

function step(
  value: Json,
  { f, input, output }: Pick<Operation, "f" | "input" | "output">,
): Json | undefined {
  if (f === "read") return output === value ? value : undefined;
  if (f !== "cas") return input;
  const [from, to] = input as [Json, Json];
  if (output !== undefined && output !== (from === value)) return undefined;
  return from === value ? to : value;
}

it("refutes exactly the histories that no order explains", async () => {
  const value = fc.constantFrom(null, 1, 2, 3, 4);
  const change = fc.record({
    call: fc.oneof(
      fc.record({ f: fc.constant("write"), value }),
      fc.record({ f: fc.constant("cas"), value: fc.tuple(value, value) }),
    ),
    fate: fc.constantFrom("ok", "ok", "late", "lost"),
  });
  const look = fc.constant({ call: { f: "read", value: null }, fate: "ok" });
  const lie = fc.tuple(look, value).map(([action, lie]) => ({ ...action, lie }));
  const actions = fc.array(fc.oneof(change, change, change, look, lie), { minLength: 5, maxLength: 10 });
  const start = () => {
    let held: Json = null;
    return ({ f, value }: Action<Signature>["call"]) => {
      const old = held;
      if (f !== "read") held = step(held, { f, input: value, output: undefined }) as Json;
      return f === "cas" ? (value as Json[])[0] === old : old;
    };
  };
  const played = histories(actions as fc.Arbitrary<Action<Signature>[]>, start);
  await fc.assert(
    fc.property(played, fc.boolean(), (history, hasSessions) => {
      // Each operation joins one of two processes, unless it overlaps the operation before it in that process.
      const client: Operation[] = [];
      for (const each of history.client) {
        const last = client.findLast(({ process }) => process === each.process % 2);
        client.push(last && !inRealTime(last, each) ? each : { ...each, process: each.process % 2 });
      }
      const [reads, writes] = [
        client.filter(({ f }) => f === "read"),
        client.filter(({ f }) => f !== "read"),
      ];
      const fresh = reads.slice(-1);
      const precedes = (a: Operation, b: Operation): boolean =>
        inRealTime(a, b) && (b.f !== "read" || fresh.includes(b) || (hasSessions && a.process === b.process));
      const { kind } = orderOfRegister(writes, { reads, fresh, hasSessions }, new Budget(1e6));
      expect(kind).toBe(someOrder({ client }, null, step, precedes) ? "ordered" : "refuted");
    }),
    { seed: 1, numRuns: 1_500 },
  );
});
