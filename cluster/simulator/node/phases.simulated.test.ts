/**
 * Generated programs run their callbacks in the same order as guests and under plain Node. They have no races: either
 * only their first callback takes time to come, or each blocks until all timers are due and all I/O is ready. The order
 * of descriptors within one poll is open, so each program has one source of I/O.
 */
import * as fc from "fast-check";
import { expect, it } from "vitest";
import { asGuest, plain, testdata } from "./testing/conformance.ts";

/** `LOOP_SEED=N` explores further. */
const SEED = Number(process.env.LOOP_SEED ?? 1);
/** Milliseconds for which callbacks block. A busy machine may need the longer ones. */
const BLOCKS = { guest: 50, plain: 2, again: [5, 20, 100, 500] };
const INSTANT = ["tick", "promise", "immediate", "promisedImmediate", "close", "shutdown"];
const TIMED = [...INSTANT, "timer", "interval"];

/** How a callback is scheduled, followed by the calls that it makes. */
function call(first: string[], later: string[], depth = 3): fc.Arbitrary<unknown[]> {
  const calls =
    depth === 0
      ? fc.constant([])
      : fc.array(call(later, later, depth - 1), { minLength: depth - 1, maxLength: 3 });
  return fc.tuple(fc.constantFrom(...first), calls).map(([kind, rest]) => [kind, ...rest]);
}

const source = fc.constantFrom("file", "stream", "connection", "datagram", "port");
const program = fc.oneof(
  fc.record({ source, root: call([...INSTANT, "timer", "io", "io"], INSTANT) }),
  fc.record({
    source,
    blocks: fc.constant(true),
    root: call([...TIMED, "io"], [...TIMED, "io", "io", "io"]),
  }),
  fc.record({ source, blocks: fc.constant(true), root: call(["lastData"], TIMED, 2) }),
);

it("orders callbacks as plain Node does", async () => {
  const play = async (run: typeof plain, ms: number, programs: object[]): Promise<string[]> =>
    (await run([testdata("loop-calls.cjs"), String(ms), JSON.stringify(programs)])).trim().split("\n");
  const programs = await fc.sample(program, { seed: SEED, numRuns: 150, plugins: [fc.unbiased()] });
  const real = await play(plain, BLOCKS.plain, programs);
  const guest = await play(asGuest, BLOCKS.guest, programs);
  expect(real).toHaveLength(programs.length);
  for (const [i, each] of programs.entries()) {
    const orders = [real[i]];
    // Code that runs for the first time may take longer than a timer.
    for (const ms of BLOCKS.again)
      if (!orders.includes(guest[i])) orders.push(...(await play(plain, ms, [each, each, each])));
    expect(orders, JSON.stringify(each)).toContain(guest[i]);
  }
});
