/** A stall finds a race between two callbacks of a Node guest. */
import { expect, it } from "vitest";
import { projectsOf } from "./testing/cases.ts";
import { plant } from "./testing/styled.ts";

const open = projectsOf("late-callbacks");
const STALL = { fault: "stall", target: "n1", value: { call: "end of readFile", in: "read" } };
const HEAL = { heal: "stall" };
/** The first read has the old value when the second write overtakes it. */
const SCRIPT = [
  { f: "write", key: "x", value: 1 },
  STALL,
  { f: "read", key: "x" },
  { f: "write", key: "x", value: 2 },
  HEAL,
  { wait: 1 },
  { f: "read", key: "x" },
];

async function run(script: readonly object[], { hasRace = true } = {}) {
  const project = open().write("plan.json", { script });
  if (hasRace) plant(project.path(), [["server.mjs", "if (version === before) ", ""]]);
  const { code, out, err } = await project.run({ args: "run --plan plan.json --seed 1 --shrink-budget 0" });
  return { code, out: out + err, history: project.read("store/latest/history.jsonl") };
}

it("finds a read that fills the cache with an overwritten value, in the same way each time", async () => {
  const [first, second] = [await run(SCRIPT), await run(SCRIPT)];
  expect([first.code, first.out]).toEqual([1, expect.stringContaining("write of 2 to x is gone")]);
  expect(first.history).toContain('"source":"server.mjs:14"');
  expect(second.history).toBe(first.history);
});

it("misses that race without the stall", async () => {
  expect(await run(SCRIPT.filter((step) => step !== STALL && step !== HEAL))).toMatchObject({ code: 0 });
});

it("passes the fixed store under the stall", async () => {
  const { code, history } = await run(SCRIPT, { hasRace: false });
  expect([code, history]).toEqual([0, expect.stringContaining('"held":')]);
});
