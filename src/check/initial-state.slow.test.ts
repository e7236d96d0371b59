/** The law of initial values, on random concurrent histories of correct registers. */
import * as fc from "fast-check";
import { expect, it } from "vitest";
import { faultline, fileWith, jsonLines } from "../cli/testing/history-commands.ts";

type Value = number | null;

const VALUES = [0, 1, 2, 3];
const value = fc.constantFrom(...VALUES);
const initial = fc.constantFrom<Value>(...VALUES, null, 9);

/** The call number i takes effect at the time 10 i, unless it is lost. */
const call = fc.record({
  f: fc.constantFrom("read", "read", "write", "cas"),
  register: fc.constantFrom("x", "y"),
  from: initial,
  to: value,
  before: fc.integer({ min: 1, max: 25 }),
  after: fc.integer({ min: 1, max: 25 }),
  fate: fc.constantFrom("ok", "ok", "ok", "ok", "fail", "info", "lost"),
});
type Call = typeof call extends fc.Arbitrary<infer T> ? T : never;

/** The last two operations are a write of 4 and a read, which returns `last`. */
function historyOf(model: string, init: Record<string, Value>, calls: readonly Call[], last: number) {
  const state = { ...init };
  const alone = { register: "x", from: null, to: 4, before: 1, after: 1, fate: "ok" } as const;
  const all = [...calls, { ...alone, f: "write" }, { ...alone, f: "read" }];
  const events = all.flatMap(({ register, from, to, before, after, fate, ...rest }, process) => {
    const f = model === "multi-register" && rest.f === "cas" ? "write" : rest.f;
    const at = 10 * process + (process < calls.length ? 100 : 200);
    const found = process === all.length - 1 ? last : state[register];
    const swaps = state[register] === from;
    if (["ok", "info"].includes(fate) && (f === "write" || (f === "cas" && swaps))) state[register] = to;
    const [input, output] = { read: [null, found], write: [to, to], cas: [[from, to], swaps] }[
      f
    ] as unknown[];
    const written = (each: unknown) =>
      model === "multi-register"
        ? { process, f: "txn", value: [[f, register, each]] }
        : { process, f, key: register, value: each };
    return [
      { ...written(input), type: "invoke", time: at - before },
      { ...written(fate === "ok" ? output : input), type: fate === "lost" ? "info" : fate, time: at + after },
    ];
  });
  return fileWith(jsonLines(events.sort((a, b) => a.time - b.time)));
}

it.each(["cas-register", "multi-register"])(
  "a correct history of %s is never invalid for its initial values, and a corrupted history is",
  async (model) => {
    let open = 0;
    const law = fc.property(initial, initial, fc.array(call, { maxLength: 10 }), async (x, y, calls) => {
      const check = (last: number, ...flags: string[]) =>
        faultline("check", historyOf(model, { x, y }, calls, last), "-m", model, "--nil", "empty", ...flags);
      const undeclared = await check(4);
      expect([0, 2]).toContain(undeclared.code);
      if (undeclared.code === 2) {
        open++;
        const [, named] = /initial value \(--init '?(.*?)'?\)/.exec(undeclared.text) ?? [];
        if (named === undefined)
          expect([x === y, undeclared.text]).toEqual([false, expect.stringMatching(/ held /)]);
        else expect((await check(4, "--init", named)).code).toBe(0);
      }
      // The value 9 is never written, so only a stale read of an initial value returns it.
      expect((await check(9)).code).toBe(1);
      if (model === "cas-register" && x !== y) return;
      const declared = ["--init", JSON.stringify(model === "cas-register" ? x : { x, y })];
      expect([(await check(4, ...declared)).code, (await check(9, ...declared)).code]).toEqual([0, 1]);
    });
    await fc.assert(law, { seed: 1, numRuns: 40 });
    expect(open).toBeGreaterThan(10);
  },
);
