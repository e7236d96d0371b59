import { expect, it } from "vitest";
import { Budget } from "../../core/checker.ts";
import type { Json } from "../../core/history/op.ts";
import { type Random, seededRandom } from "../../core/runtime/random.ts";
import { draws } from "../../core/testing/thorough.ts";
import { type RegisterCall, register } from "../models/register.ts";
import { decideObject } from "./decision.ts";
import { type Action, PENDING } from "./model.ts";
import { listed } from "./object-history.ts";
import { isLinearizable } from "./testing/exhaustive.ts";

type Act = Action<RegisterCall, Json>;

/** A linearizable history, in which about `overlap` operations run at once. Values are unique, and null is a delete. */
function correct(random: Random, length: number, overlap: number): Act[] {
  let state: Json = null;
  const timed = Array.from({ length }, (_, i) => {
    const expected = random.chance(0.6) ? state : random.pick([null, i - 1, i - 2]);
    const input = random.pick<RegisterCall>([
      { f: "read", value: null },
      { f: "read", value: null },
      { f: "write", value: i },
      { f: "write", value: null },
      { f: "cas", value: [expected, i] },
    ]);
    const output = input.f === "read" ? state : input.f === "cas" ? state === expected : null;
    state = register().step(state, input, output) as Json;
    return { input, output, from: i - random.next() * overlap, to: i + random.next() * overlap };
  });
  const times = timed.flatMap(({ from, to }) => [from, to]).sort((a, b) => a - b);
  return timed
    .map(({ input, output, from, to }, process): Act => {
      const ending =
        input.f !== "read" && random.chance(0.15)
          ? { output: undefined, completed: PENDING }
          : { output, completed: times.indexOf(to) };
      return { input, invoked: times.indexOf(from), process, node: undefined, ...ending };
    })
    .sort((a, b) => a.invoked - b.invoked);
}

const decided = (actions: readonly Act[], steps: number) =>
  decideObject(register(), listed(register(), actions), new Budget(steps));

it("agrees with the definition on small histories with deletes", () => {
  const random = seededRandom(1);
  let byValues = 0;
  for (let round = 0; round < draws(4_000); round++) {
    const actions = correct(random, 8, random.next() * 2).map((action) => {
      if (action.completed === PENDING || action.input.f === "write" || !random.chance(0.25)) return action;
      const output = action.input.f === "cas" ? !action.output : random.pick([null, random.below(8)]);
      return { ...action, output };
    });
    const decision = decided(actions, 100_000);
    const expected = isLinearizable(register(), actions) ? "linearizable" : "violation";
    expect(decision.kind, JSON.stringify(actions)).toBe(expected);
    const hasDelete = actions.some(({ input }) => input.f === "write" && input.value === null);
    if (hasDelete && decision.kind === "violation" && decision.by === "values") byValues++;
  }
  expect(byValues).toBeGreaterThan(80);
});

it("needs few steps to linearize the operations of ten clients on one key", () => {
  expect(decided(correct(seededRandom(2), 200, 10), 5_000).kind).toBe("linearizable");
});

it("needs no step to prove that a key came back or vanished, even among sixty clients", () => {
  const actions = correct(seededRandom(2), 600, 60);
  const step = (at: number, input: RegisterCall, output: Json): Act => ({
    ...{ input, output, process: 0, node: undefined },
    ...{ invoked: 2_000 + 2 * at, completed: 2_001 + 2 * at },
  });
  const [write, read] = [step(0, { f: "write", value: -9 }, null), { f: "read", value: null } as const];
  const returned = [...actions, write, step(1, { f: "write", value: null }, null), step(2, read, -9)];
  expect(decided(returned, 0)).toMatchObject({ kind: "violation", by: "values" });
  const ended = actions.map((each) => ({
    ...each,
    completed: Math.min(each.completed, 1_300 + each.process),
  }));
  const known = ended.map((each, i) =>
    actions[i]?.input.f === "write" ? { ...each, output: null } : actions[i],
  );
  expect(decided([...(known as Act[]), write, step(1, read, null)], 0)).toMatchObject({ by: "values" });
});
