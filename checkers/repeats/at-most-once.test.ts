import { expect, it } from "vitest";
import { Budget, type Checker } from "../../core/checker.ts";
import { History } from "../../core/history/history.ts";
import type { Json, Op } from "../../core/history/op.ts";
import { type Random, seededRandom } from "../../core/runtime/random.ts";
import { draws } from "../../core/testing/thorough.ts";
import { totalQueue } from "../collections/total-queue.ts";
import { asCalled, linearizable } from "../linearizable/checker.ts";
import { type CounterCall, counter } from "../models/counter.ts";
import { atMostOnce } from "./at-most-once.ts";

interface Attempt {
  /** The amount, which is unique to its request; 0 for a read. */
  readonly amount: number;
  readonly type: "ok" | "fail" | "info";
  readonly output: Json;
  readonly from: number;
  readonly to: number;
}

function attemptsOf(random: Random): Attempt[] {
  const times = Array.from({ length: 12 }, (_, i) => i + 4 * random.next());
  const places = times.map((each) => times.filter((other) => other < each).length);
  return Array.from({ length: 6 }, (_, i): Attempt => {
    const [from = 0, to = 0] = places.slice(2 * i, 2 * i + 2).sort((a, b) => a - b);
    const amount = random.pick([0, 1, 1, 2]);
    const type = amount === 0 ? "ok" : random.pick(["ok", "ok", "fail", "info"] as const);
    return { amount, type, output: amount === 0 ? random.below(5) : null, from, to };
  }).sort((a, b) => a.from - b.from);
}

function historyOf(attempts: readonly Attempt[]): History {
  const events = attempts.flatMap(({ amount, type, output, from, to }, process) => {
    const isRepeat = amount > 0 && attempts.findIndex((each) => each.amount === amount) < process;
    const [f, value] = isRepeat
      ? ["repeat", { f: "add", value: amount }]
      : amount > 0
        ? ["add", amount]
        : ["read", null];
    const ending = type === "ok" ? { value: output } : { value, error: "lost" };
    return [
      { index: from, time: from, process, type: "invoke", f, value },
      { index: to, time: to, process, type, f, ...ending },
    ] as Op[];
  });
  return new History(events.sort((a, b) => a.index - b.index));
}

/** Tries every order of the attempts on a counter that ignores an id which it has seen. */
function isPossible(left: readonly Attempt[], seen: ReadonlySet<number> = new Set()): boolean {
  if (left.every(({ type }) => type !== "ok")) return true;
  const sum = [...seen].reduce((a, b) => a + b, 0);
  return left.some(
    (next) =>
      next.type !== "fail" &&
      !left.some(({ type, to }) => type === "ok" && to < next.from) &&
      (next.amount > 0 || next.output === sum) &&
      isPossible(
        left.filter((each) => each !== next),
        new Set([...seen, next.amount]),
      ),
  );
}

it("accepts exactly the histories that a store which remembers ids can have", () => {
  const random = seededRandom(1);
  const checker = atMostOnce(linearizable(counter, asCalled<CounterCall>) as Checker, Infinity);
  const counts = { valid: 0, invalid: 0, unknown: 0 };
  for (let round = 0; round < draws(2_400); round++) {
    const attempts = attemptsOf(random);
    const { validity } = checker.check(historyOf(attempts), new Budget(10_000));
    expect(validity !== "invalid", JSON.stringify(attempts)).toBe(isPossible(attempts));
    counts[validity]++;
  }
  expect(Math.min(counts.valid, counts.invalid)).toBeGreaterThan(100);
});

it("lets an attempt of unknown outcome arrive after its id is forgotten, but not before", () => {
  const history = historyOf([
    { amount: 1, type: "info", output: null, from: 0, to: 1 },
    { amount: 1, type: "ok", output: null, from: 2, to: 3 },
    { amount: 0, type: "ok", output: 2, from: 4, to: 5 },
  ]);
  const validityWith = (remembered: number) =>
    atMostOnce(linearizable(counter, asCalled<CounterCall>) as Checker, remembered).check(
      history,
      new Budget(1_000),
    ).validity;
  expect([4, 6].map(validityWith)).toEqual(["valid", "invalid"]);
});

/** "+1" enqueues 1, "=1" repeats that, "-1" dequeues it and "-" nothing. "d12" drains 1 and 2, and "b12" browses them. */
function queueHistory(words: string): History {
  const events = words.split(" ").flatMap(([sign = "", ...digits]) => {
    const items = digits.map(Number);
    const [item = null] = items;
    const calls: Record<string, Json[]> = {
      "+": ["enqueue", item, null],
      "=": ["repeat", { f: "enqueue", value: item }, null],
      "-": ["dequeue", null, item],
      d: ["drain", null, items],
      b: ["browse", null, items],
    };
    const [f, input, output] = calls[sign] ?? [];
    return [
      { type: "invoke", f, value: input },
      { type: "ok", f, value: output },
    ];
  });
  return new History(events.map((event, index) => ({ ...event, index, time: index, process: 0 }) as Op));
}

it.each([
  ["+1 =1 -1 -1", true],
  ["+1 =1 -1 - -1", false],
  ["+1 -1 - =1 -1", true],
  ["+1 =1 -1 d -1", false],
  ["+1 =1 -1 b1 -1", true],
  ["+1 =1 -1 b -1", false],
  ["+1 =1 +2 -1 -1 -2", true],
  ["+1 =1 +2 -1 -2 -1", false],
  ["+1 =1 +2 -1 d21", false],
  ["+1 +2 =1 -1 d21", true],
  ["+1 +2 =1 -1 -1 -2", false],
  ["+1 +2 =1 -1 d12", false],
])("blames a repetition only if the queue may have had its second copy: %s", (words, isBlamed) => {
  const checker = atMostOnce(totalQueue as Checker, Infinity);
  const { anomalies } = checker.check(queueHistory(words), new Budget(1_000));
  expect(anomalies.map(({ name, explanation }) => [name, explanation.includes("applied twice")])).toEqual([
    ["duplicated element", isBlamed],
  ]);
});
