import * as fc from "fast-check";
import { expect, it } from "vitest";
import { Budget } from "../../core/checker.ts";
import type { History, Operation } from "../../core/history/history.ts";
import { parseHistory } from "../../core/history/notation.ts";
import type { Signature } from "../../core/history/op.ts";
import { type Action, histories, someOrder } from "../testdata/brute-force.ts";
import { setChecker } from "./set.ts";

const check = (history: History) =>
  setChecker({ linearizable: true }).check(history as never, new Budget(10_000));

it.each([
  [
    "lacks an element that another read had shown before a later add began",
    `0 invoke add 1
     0 info add ! timeout
     1 invoke read
     2 invoke read
     2 ok read [1]
     3 invoke add 2
     3 ok add
     1 ok read [2]`,
  ],
  [
    "has a deleted element together with one that was added after the delete",
    `0 invoke add 1
     0 ok add
     1 invoke read
     0 invoke delete 1
     0 ok delete
     0 invoke add 2
     0 ok add
     1 ok read [1,2]`,
  ],
  [
    "orders two adds otherwise than another read does",
    `0 invoke add 1
     3 invoke add 2
     1 invoke read
     2 invoke read
     2 ok read [1]
     1 ok read [2]
     0 ok add
     3 ok add`,
  ],
])("convicts a read that %s", (_name, text) => {
  const history = parseHistory(
    `${text}\n4 invoke read\n4 ok read ${text.includes("delete") ? "[2]" : "[1,2]"}`,
  );
  expect(check(history).anomalies).toMatchObject([
    { name: "nonlinearizable history", facts: { process: 1 } },
  ]);
});

function after(elements: number[], { f, input }: Pick<Operation, "f" | "input">): number[] {
  const others = elements.filter((each) => each !== input);
  return f === "add" ? [...others, Number(input)].sort() : others;
}

it("convicts exactly the histories that no order explains", async () => {
  const element = fc.nat(2);
  const write = fc.record({
    call: fc.record({ f: fc.constantFrom("add", "add", "delete"), value: element }),
    fate: fc.constantFrom("ok", "ok", "late", "lost"),
  });
  const read = fc.constant({ call: { f: "read", value: null }, fate: "ok" });
  const lie = fc.tuple(read, fc.subarray([0, 1, 2])).map(([action, lie]) => ({ ...action, lie }));
  const actions = fc.array(fc.oneof(write, write, write, read, read, lie), { minLength: 5, maxLength: 10 });
  const start = () => {
    let elements: number[] = [];
    return ({ f, value }: Action<Signature>["call"]) => {
      elements = after(elements, { f, input: value });
      return f === "read" ? elements : null;
    };
  };
  const step = (elements: number[], operation: Operation): number[] | undefined =>
    operation.f === "read" && `${operation.output}` !== `${elements}`
      ? undefined
      : after(elements, operation);
  await fc.assert(
    fc.property(histories(actions as fc.Arbitrary<Action<Signature>[]>, start), (history) => {
      expect(check(history).validity !== "invalid").toBe(someOrder(history, [], step));
    }),
    { seed: 1, numRuns: 1_500 },
  );
});
