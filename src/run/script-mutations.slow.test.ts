/** Scripts that were changed at random are refused, or leave the correct Raft KV unconvicted. */
import { describe, expect, it } from "vitest";
import { writersIn } from "../../checkers/properties/repeated-writes.ts";
import { failuresOf } from "../../core/result/failure.ts";
import { seededRandom } from "../../core/runtime/random.ts";
import { scripted, scriptOf } from "../../core/script/recorded.ts";
import { inline } from "../../core/script/steps.ts";
import { draws, oneIn } from "../../core/testing/thorough.ts";
import { UsageError } from "../../core/usage-error.ts";
import { workloads } from "../../workloads/index.ts";
import { builtins } from "../registry.ts";
import { assemble } from "./assemble.ts";
import { resolve } from "./resolve.ts";
import { runInMemory } from "./stored-run.ts";

const SCRIPTS = draws(32);
const ODD = [
  null,
  true,
  0,
  -1,
  1.5,
  1e21,
  "",
  "x",
  "1",
  "é\u{1F600}",
  "__proto__",
  [],
  {},
  [1, 2],
  { from: 1 },
];
const FIELDS = {
  key: ["x", "y/z"],
  value: [1],
  on: ["all", "leader", "follower"],
  times: [3],
  target: ["n1"],
};
const INSERTED = [
  [{ fault: "kill", target: "leader", duration: 0 }],
  [{ fault: "partition", target: "leader" }],
  [{ fault: "pause", target: "follower", duration: 1 }],
  [{ wait: 8 }],
  [{ load: true }, { wait: 0.3 }, { load: false }],
];

/** The value with one part of another type or size, left out or repeated. */
function changed(value, random) {
  const names = Object(value) === value ? Object.keys(value) : [];
  if (random.chance(names.length > 0 ? 0.05 : 0.25)) return random.pick(ODD);
  if (typeof value === "number")
    return random.pick([String(value), value + 1, value - 1, value + 100, -value]);
  if (typeof value === "string")
    return random.pick([`${value}0`, `${value}/a`, `${value}\u{1F600}`, value.slice(0, -1)]);
  if (names.length === 0) return !value;
  const name = random.pick(names);
  const parts = random.pick([
    [],
    [value[name], value[name]],
    ...Array(6).fill([changed(value[name], random)]),
  ]);
  return Array.isArray(value) ? value.toSpliced(Number(name), 1, ...parts) : { ...value, [name]: parts[0] };
}

function mutated(script, random) {
  const [i, j] = [random.below(script.length), random.below(script.length + 1)];
  const [field, values] = random.pick(Object.entries(FIELDS));
  return random.pick([
    () => script.with(i, changed(script[i], random)),
    () => script.with(i, { ...script[i], value: changed(script[i]?.value, random) }),
    () => script.with(i, { ...script[i], [field]: random.pick(values) }),
    () => script.toSpliced(i, script.length > 1 ? 1 : 0),
    () => script.toSpliced(j, 0, script[i]),
    () => script.toSpliced(j, 0, ...random.pick(INSERTED)),
    () => random.shuffle(script),
  ])();
}

function timed(script, random) {
  const calls = script
    .filter((step) => step?.f)
    .map((step, i) => ({ ...step, at: 3 + i / 4, thread: random.below(2) }));
  return [...calls, { at: 4 + calls.length, f: "conclude" }];
}

describe.each(
  oneIn(
    3,
    workloads.map(({ name }) => name).filter((name) => name !== "none"),
  ),
)("workload %s", (workload) => {
  const base = { workload, nodes: 3, concurrency: 3, seed: 1 };
  const examples = (serial) =>
    Object.entries(assemble(resolve(base)).workload.functions()).map(([f, form], i) => ({
      f,
      key: form.key,
      value: form.example ?? form.draw?.(serial + i, seededRandom(0)),
    }));

  it("takes the calls of its own load, as the shrinker makes them", async () => {
    const plan = resolve({ ...base, faults: ["kill"], faultInterval: 1, duration: draws(8) });
    const { history } = await runInMemory(plan, builtins);
    const script = scriptOf(history, plan.concurrency, Infinity);
    expect(script.length).toBeGreaterThan(5);
    const test = assemble(scripted(plan, script));
    expect(test.remarks).toEqual([]);
    const repeated = [...writersIn(history, test.workload.functions())].filter(
      ([, { length }]) => length > 1,
    );
    expect(repeated.map(([value]) => value)).toEqual([]);
  });

  it("runs the examples of its functions, and is not convicted by any change of them", async () => {
    const valid = examples(1);
    expect(failuresOf((await runInMemory({ ...base, script: valid }, builtins)).result)).toEqual([]);
    const longer = [
      ...valid,
      ...examples(20).filter((step, i) => step.value === undefined || inline(step) !== inline(valid[i])),
    ];
    const wrong = new Map();
    let runs = 0;
    for (let seed = 0; seed < SCRIPTS; seed++) {
      const random = seededRandom(seed).fork(workload);
      let script = random.pick([valid, longer]);
      for (let left = random.between(1, 3); left > 0; left--) script = mutated(script, random);
      script = JSON.parse(JSON.stringify(random.chance(0.2) ? timed(script, random) : script));
      try {
        assemble(resolve({ ...base, script }));
      } catch (error) {
        if (!(error instanceof UsageError)) wrong.set(String(error), inline(script));
        continue;
      }
      runs++;
      const { result } = await runInMemory({ ...base, seed, script }, builtins).catch((cause) => {
        throw new Error(inline(script), { cause });
      });
      // That checker applies only if a change has given a read a value.
      const [failure] = failuresOf(result).filter(({ checker }) => checker !== "expectations");
      if (failure) wrong.set(inline(failure), `${result.summary} in ${inline(script)}`);
    }
    expect([...wrong.values()]).toEqual([]);
    expect(runs).toBeGreaterThan(0);
  });
});
