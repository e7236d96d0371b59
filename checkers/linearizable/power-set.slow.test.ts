/** Nondeterministic models, against a search that tries every order and every outcome. */
import { expect, it } from "vitest";
import { Budget, type Checker } from "../../core/checker.ts";
import type { History } from "../../core/history/history.ts";
import { parseHistory } from "../../core/history/notation.ts";
import type { Json } from "../../core/history/op.ts";
import { type Random, seededRandom } from "../../core/runtime/random.ts";
import { modelChecker } from "../properties/sequential-model.ts";
import { asCalled, linearizable } from "./checker.ts";
import { powerSet } from "./power-set.ts";

/** A pool in which `take` returns any free slot, `drop` removes any without saying which, and `peek` shows any. */
function outcomes(free: readonly number[], f: string, id?: Json): { state: number[]; result: Json }[] {
  if (f === "give") return [{ state: [...new Set([...free, id as number])].sort(), result: null }];
  if (free.length === 0) return [{ state: [], result: null }];
  return free.map((slot) => ({
    state: free.filter((other) => f === "peek" || other !== slot),
    result: f === "drop" ? null : slot,
  }));
}

const FUNCTIONS = ["give", "take", "drop", "peek"];
const fitting = (free, f, id, output) =>
  outcomes(free, f, id).filter(({ result }) => output === undefined || result === output);

function defined(stepOf, more = {}): Checker {
  const step = { ...Object.fromEntries(FUNCTIONS.map((f) => [f, stepOf(f)])), ...more };
  const functions = { all: FUNCTIONS, writes: ["give", "take", "drop"], retried: [] };
  return modelChecker({ where: "model", init: [], key: undefined, step }, functions);
}

const listing = (f: string) => (free, id) => outcomes(free, f, id);
const checkers: [string, () => Checker][] = [
  [
    "powerSet",
    () =>
      linearizable(
        powerSet<number[], { f: string; value: Json }, Json>({
          name: "pool",
          summary: "a pool",
          init: [[]],
          key: String,
          observes: ({ f }) => f === "peek",
          steps: (free, { f, value }, output) => fitting(free, f, value, output).map(({ state }) => state),
        }),
        asCalled,
      ),
  ],
  ["steps that list their outcomes", () => defined(listing)],
  [
    "steps that see the result",
    () => defined((f) => (free, id, result) => fitting(free, f, id, result).map(({ state }) => ({ state }))),
  ],
];

function isLegal({ client }: History): boolean {
  const extend = (free: readonly number[], left: typeof client): boolean =>
    left.every(({ type }) => type !== "ok") ||
    left.some(
      (next) =>
        !left.some(({ type, completeIndex }) => type === "ok" && completeIndex < next.invokeIndex) &&
        fitting(free, next.f, next.input, next.output).some(({ state }) =>
          extend(
            state,
            left.filter((other) => other !== next),
          ),
        ),
    );
  return extend(
    [],
    client.filter(({ type }) => type !== "fail"),
  );
}

/** Operations take effect when they begin. Some results are then replaced, and some are lost. */
function drawn(random: Random): string {
  const lines: string[] = [];
  const open: string[] = [];
  let free: number[] = [];
  for (let process = 0; process < 8; process++) {
    const f = process < 2 ? "give" : process === 7 ? "peek" : random.pick(FUNCTIONS);
    const id = f === "give" ? random.below(3) : null;
    const { state, result } = random.pick(outcomes(free, f, id));
    free = state;
    lines.push(`${process} invoke ${f} ${id}`);
    const shown =
      (f === "take" || f === "peek") && random.chance(0.3) ? random.pick([0, 1, 2, null]) : result;
    if (process === 7 || random.chance(0.8)) open.push(`${process} ok ${f} ${shown}`);
    while (open.length > 0 && random.chance(0.7)) lines.push(...open.splice(random.below(open.length), 1));
  }
  return [...lines, ...open].join("\n");
}

it.each(checkers)("agrees with brute force: %s", (_, make) => {
  const random = seededRandom(1);
  const counts = { valid: 0, invalid: 0 };
  for (let i = 0; i < 400; i++) {
    const text = drawn(random);
    const history = parseHistory(text);
    const expected = isLegal(history) ? "valid" : "invalid";
    const { validity, reason } = make().check(history, new Budget(1_000_000));
    // A history in which every result is null says nothing about a step that returns slots.
    if (validity === "unknown" && history.client.every(({ output }) => typeof output !== "number")) continue;
    if (validity === "unknown" && /never returned|returned no/.test(reason)) continue;
    expect(validity, `${reason}\n${text}`).toBe(expected);
    counts[expected]++;
  }
  expect(Math.min(counts.valid, counts.invalid)).toBeGreaterThan(30);
});

const gives = (count: number) => Array.from({ length: count }, (_, id) => `0 invoke give ${id}\n0 ok give`);
const lostTakes = (count: number) => Array.from({ length: count }, (_, i) => `${i + 1} invoke take`);

it.each(checkers)("gives up within its budget if unknown outcomes make too many states: %s", (_, make) => {
  const history = parseHistory(
    [...gives(30), ...lostTakes(30), "0 invoke peek\n0 ok peek 3\n0 invoke take\n0 ok take"].join("\n"),
  );
  expect(make().check(history, new Budget(100_000)).validity).toBe("unknown");
});

it("does not convict by a step that cannot say what an operation of unknown outcome did", () => {
  const take = (free, _, slot) =>
    free.includes(slot) ? { state: free.filter((other) => other !== slot) } : [];
  const history = parseHistory(
    [...gives(2), "0 invoke take\n0 ok take 0", ...lostTakes(1), "0 invoke peek\n0 ok peek"].join("\n"),
  );
  const verdict = defined(listing, {
    take,
    peek: (free, _, slot) => (slot === (free[0] ?? null) ? { state: free } : []),
  }).check(history, new Budget(100_000));
  expect(verdict).toMatchObject({ validity: "unknown", reason: expect.stringContaining("model.step.take") });
});
