/** Which commits the fault holds by default, and which of them count as overtaken, against invented calls. */
import { expect, it } from "vitest";
import { seededRandom } from "../../core/runtime/random.ts";
import { MILLISECOND } from "../../core/runtime/runtime.ts";
import { overtakenCommitsIn, slowCommit } from "./slow-commit.ts";

const INSERT = "insert into t values (?)";
const SELECT = "select * from t";

/** Sends each `[ms, operation, reply, previousOperation]`. The server replies at once, or at the end of a hold. */
async function play(calls, seed = 1) {
  let now = 0;
  let listener = (_call) => {};
  const [timers, trace] = [new Set(), []];
  const runtime = {
    random: seededRandom(seed),
    clock: { monotonic: () => now },
    trace: (kind, detail) => trace.push({ kind, detail }),
    timer(delay, fire) {
      const timer = { at: now + delay, fire };
      timers.add(timer);
      return { cancel: () => timers.delete(timer) };
    },
  };
  const subscribe = (given) => {
    listener = given;
  };
  const cluster = { nodes: ["db", "api"], leaders: async () => [], can: { traffic: { subscribe } } };
  await slowCommit.open(cluster, runtime).invoke("start-slow-commit", { target: "db" });
  for (const [ms, operation, text = "INSERT 0 1", previousOperation] of calls)
    runtime.timer(ms * MILLISECOND, () => {
      const [since, listeners] = [now, []];
      const reply = () => {
        for (const each of listeners) each({ text, isError: text.startsWith("ERROR") });
      };
      let [isHeld, waited] = [false, undefined];
      const holdCommit = () => {
        isHeld = true;
        return () => {
          if (waited === undefined) runtime.timer(1, reply);
          waited ??= now - since;
          return waited;
        };
      };
      const call = {
        from: "api",
        to: "db",
        operation,
        previousOperation,
        onReply: (each) => listeners.push(each),
      };
      listener(operation === SELECT ? call : { ...call, holdCommit });
      if (!isHeld) reply();
    });
  while (timers.size > 0) {
    const [next] = [...timers].sort((a, b) => a.at - b.at);
    timers.delete(next);
    now = next.at;
    next.fire();
  }
  const hits = trace.flatMap(({ kind, detail }) => (kind === "fault-call" ? detail : []));
  return { hits, held: hits.map(({ nth }) => nth).sort(), overtaken: overtakenCommitsIn(trace) };
}

const writeAt = (ms, reply = undefined) => [ms, INSERT, reply];
const readAt = (ms) => [ms, SELECT, "SELECT 1"];

it("lets a late write and a read pass a held commit, whatever delay is drawn", async () => {
  for (let seed = 0; seed < 50; seed++) {
    const { hits, held, overtaken } = await play([writeAt(0), writeAt(450), readAt(540)], seed);
    expect({ held, overtaken }).toEqual({ held: [1], overtaken: 1 });
    expect(hits[0].delayMs).toBe(hits[0].heldMs);
    expect(hits[0].heldMs).toBeLessThanOrEqual(1_500);
  }
});

it.each([
  ["no read", [writeAt(10)]],
  ["a read before the write", [readAt(10), writeAt(20)]],
  ["a read after the hold", [writeAt(10), readAt(1_600)]],
  ["a write of no rows", [writeAt(10, "INSERT 0 0"), readAt(20)]],
  ["a write that fails", [writeAt(10, "ERROR 23505"), readAt(20)]],
])("does not count a commit as overtaken with %s", async (_, calls) => {
  expect(await play([writeAt(0), ...calls])).toMatchObject({ held: [1], overtaken: 0 });
});

it("holds each statement and each kind of transaction, and holds a statement again later", async () => {
  const commitAt = (ms, last) => [ms, "commit", "COMMIT", last];
  const calls = [
    writeAt(0),
    writeAt(1),
    commitAt(2, "update a"),
    commitAt(3, "update a"),
    commitAt(4, "update b"),
  ];
  expect((await play([...calls, writeAt(2_000)])).held).toEqual([1, 3, 5, 6]);
});

it("lets writes pass even if no two statements are alike", async () => {
  const calls = Array.from({ length: 9 }, (_, i) => [i, `insert into t${i} values (?)`]);
  expect(await play([...calls, readAt(20)])).toMatchObject({ held: [1, 2, 3, 4], overtaken: 4 });
});
