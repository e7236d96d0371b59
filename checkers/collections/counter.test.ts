import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { Budget, type Verdict } from "../../core/checker.ts";
import { parseHistory } from "../../core/history/notation.ts";
import { type Action, histories, someOrder } from "../testdata/brute-force.ts";
import { type CounterSignature, counterChecker } from "./counter.ts";

function check(text: string): Verdict {
  return counter.check(parseHistory<CounterSignature>(text), new Budget(0));
}

function found(verdict: Verdict): readonly (readonly [string, readonly number[]])[] {
  return verdict.anomalies.map(({ name, witness }) => [name, witness]);
}

const counter = counterChecker({ linearizable: true });

describe("counter checker", () => {
  it("accepts reads with and without what is under way", () => {
    const verdict = check(`
      0 invoke add 1
      0 ok     add
      0 invoke add 2
      1 invoke read
      1 ok     read 1
      1 invoke read
      1 ok     read 3
      0 ok     add`);
    expect(verdict).toMatchObject({ validity: "valid", checked: 2, evidence: { widestInterval: 2 } });
  });

  it("names a value that lacks an acknowledged add", () => {
    const verdict = check(`
      0 invoke add 1
      0 ok     add
      1@n2 invoke read
      1@n2 ok     read 0`);
    expect(found(verdict)).toEqual([["value below the bounds", [2, 3]]]);
    expect(verdict.anomalies[0]?.explanation).toBe(
      "client 1 on n2 read 0, but adds acknowledged before it began make at least 1.",
    );
  });

  it("accepts the same value if the read began before the acknowledgement", () => {
    const verdict = check(`
      0 invoke add 1
      1 invoke read
      0 ok     add
      1 ok     read 0`);
    expect(verdict.validity).toBe("valid");
  });

  it("names a value that counts a failed add, or one that had not begun", () => {
    const verdict = check(`
      0 invoke add 1
      0 fail   add 1 ! changed
      1 invoke add 1
      1 ok     add
      2 invoke read
      2 ok     read 2
      1 invoke add 1
      1 ok     add`);
    expect(found(verdict)).toEqual([["value above the bounds", [4, 5]]]);
  });

  it("accepts an add of unknown outcome at any later time, or never", () => {
    const verdict = check(`
      0 invoke add 1
      0 info   add 1 ! timeout
      1 invoke add 2
      1 ok     add
      1 invoke read
      1 ok     read 2
      1 invoke read
      1 ok     read 3`);
    expect(verdict.validity).toBe("valid");
  });

  it.each([100_000, 12.5])(
    "says that it has checked only the bounds beside an unknown add of %d",
    (amount) => {
      const unknown = `1 invoke add ${amount}\n1 info add ${amount} ! timeout`;
      expect(check(`0 invoke add 10\n0 ok add\n${unknown}\n2 invoke read\n2 ok read 12`)).toMatchObject({
        validity: "valid",
        notCompared: [{ what: "the exact values of some reads" }],
      });
    },
  );

  const back = (amount: number): string => `
      0 invoke add 2
      0 ok     add
      0 invoke add ${amount}
      1 invoke read
      1 ok     read ${2 + amount}
      1 invoke read
      1 ok     read 2
      0 ok     add`;

  it("names a counter that only rises and went back, although each read is within its bounds", () => {
    expect(found(check(back(5)))).toEqual([["counter went back", [4, 5, 6]]]);
  });

  it("names a subtraction that a read showed and a later read did not", () => {
    expect(found(check(back(-1)))).toEqual([["counter went back", [4, 5, 6]]]);
  });

  it("lets a counter fall only by the subtractions that may lie between the reads", () => {
    const subtracted = "2 invoke add -5\n2 ok add";
    expect(found(check(`${back(5)}\n${subtracted}`))).toEqual([["counter went back", [4, 5, 6]]]);
    expect(check(`2 invoke add -5${back(5)}\n2 ok add`).validity).toBe("valid");
    expect(check(`2 invoke add -4${back(5)}\n2 ok add`).anomalies[0]?.explanation).toContain(
      "lower the counter by at most 4",
    );
  });

  it.each([
    ["no read succeeded", "0 invoke add 1\n0 ok add\n1 invoke read\n1 fail read ! down"],
    ["no add succeeded", "0 invoke read\n0 ok read 0"],
  ])("does not know when %s", (_, text) => {
    expect(check(text).validity).toBe("unknown");
  });
});

describe("counter checker on small histories", () => {
  type Counter = Action<CounterSignature>;
  const fate = fc.constantFrom<Counter["fate"]>("ok", "ok", "ok", "fail", "late", "lost");
  const add = (least: number): fc.Arbitrary<Counter> =>
    fc.record({
      call: fc.record({ f: fc.constant("add" as const), value: fc.integer({ min: least, max: 2 }) }),
      fate,
    });
  const read: fc.Arbitrary<Counter> = fc.constant({ call: { f: "read", value: null }, fate: "ok" });
  const lying = fc.nat(4).map((lie): Counter => ({ call: { f: "read", value: null }, fate: "ok", lie }));

  const system = () => {
    let sum = 0;
    return (call: Counter["call"]) => {
      if (call.f === "read") return sum;
      sum += call.value;
      return null;
    };
  };
  const explained = (history: ReturnType<typeof parseHistory<CounterSignature>>): boolean =>
    someOrder(history, 0, (sum, operation) => {
      if (operation.f === "add") return sum + operation.input;
      return operation.type !== "ok" || operation.output === sum ? sum : undefined;
    });

  it("finds nothing wrong with a counter that works", async () => {
    await fc.assert(
      fc.property(histories(fc.array(fc.oneof(add(-2), read), { maxLength: 12 }), system), (history) => {
        expect(counter.check(history, new Budget(0)).anomalies).toEqual([]);
      }),
      { seed: 1 },
    );
  });

  it("only rejects what no order explains", async () => {
    let rejected = 0;
    await fc.assert(
      fc.property(
        histories(fc.array(fc.oneof(add(-1), read, lying), { maxLength: 7 }), system),
        (history) => {
          if (counter.check(history, new Budget(0)).validity !== "invalid") return;
          rejected++;
          expect(explained(history)).toBe(false);
        },
      ),
      { seed: 2, numRuns: 300 },
    );
    expect(rejected).toBeGreaterThan(30);
  });

  it("misses nothing that a single read of a rising counter of ones can show", async () => {
    const one: fc.Arbitrary<Counter> = fate.map((fate) => ({ call: { f: "add", value: 1 }, fate }));
    let wrong = 0;
    await fc.assert(
      fc.property(histories(fc.array(fc.oneof(one, one, lying), { maxLength: 7 }), system), (history) => {
        fc.pre(history.byFunction("read").length === 1);
        const rejected = counter.check(history, new Budget(0)).validity === "invalid";
        if (rejected) wrong++;
        expect(rejected).toBe(!explained(history));
      }),
      { seed: 3 },
    );
    expect(wrong).toBeGreaterThan(10);
  });
});

describe("counter checker where reads may lag behind", () => {
  const adds = `
    0 invoke add 5
    0 ok     add
    1 invoke read
    1 ok     read 0
    0 invoke add -2
    0 info   add -2 ! timeout
    1 invoke read
    1 ok     read 0`;
  const last = (value: number) => {
    const text = `${adds}\n1 invoke read\n1 ok read ${value}`;
    const history = parseHistory<CounterSignature>(text);
    return counterChecker({ linearizable: false }).check(history, new Budget(0));
  };

  it("asks for every add in the last reads, and in no others", () => {
    expect(last(5)).toMatchObject({ validity: "valid", checked: 1 });
    expect(last(3)).toMatchObject({ validity: "valid", checked: 1 });
    expect(found(last(4))).toEqual([["impossible sum", [8, 9]]]);
    expect(found(last(2))).toEqual([["value below the bounds", [8, 9]]]);
    expect(found(last(6))).toEqual([["value above the bounds", [8, 9]]]);
  });

  it.each([
    [0, undefined],
    [-2, undefined],
    [3, undefined],
    [5, undefined],
    [4, "impossible sum"],
    [-7, "impossible sum"],
    [100, "value above the bounds"],
  ])("finds in an earlier read of %d: %s", (value, name) => {
    const text = `${adds}\n1 invoke read\n1 ok read ${value}\n2 invoke add 95\n2 ok add\n1 invoke read\n1 ok read 100`;
    const exact = counterChecker({ linearizable: false, isExact: true });
    const verdict = exact.check(parseHistory<CounterSignature>(text), new Budget(0));
    expect(verdict.anomalies.map((each) => each.name)).toEqual(name ? [name] : []);
  });

  it("cannot tell which reads are the last where the end is missing", () => {
    const beginning = parseHistory<CounterSignature>(adds).unfinished();
    expect(counterChecker({ linearizable: false }).check(beginning, new Budget(0))).toMatchObject({
      validity: "unknown",
      reason: "there were no last reads to check",
    });
  });
});
