import { describe, expect, it } from "vitest";
import { limit } from "../core/generator/combinators.ts";
import { simulate } from "../core/generator/simulate.ts";
import { nemesis } from "../core/generator/threads.ts";
import { seededRandom } from "../core/runtime/random.ts";
import { SECOND } from "../core/runtime/runtime.ts";
import { UsageError } from "../core/usage-error.ts";
import { projectOf } from "../src/project/config.ts";
import { runInMemory } from "../src/run/stored-run.ts";
import { faults } from "./index.ts";
import { spanFault } from "./spans.ts";
import { resolveTarget } from "./targets.ts";
import { requireValue } from "./values.ts";

const services = [
  { name: "db", nodes: ["db-1", "db-2", "db-3"], dependsOn: [] },
  { name: "api", nodes: ["api-1"], dependsOn: ["db"] },
];
const names = { faults: [], nodes: services.flatMap(({ nodes }) => nodes), services, regions: ["eu"] };

function drawn(fault) {
  return [undefined, services].flatMap((each) => {
    const options = { ...names, services: each, interval: SECOND, span: SECOND / 2, hasSystemCalls: true };
    const schedule = nemesis(limit(60, fault.schedule({ ...options, random: seededRandom(1) })));
    return simulate(schedule)
      .filter(({ type, f }) => type === "invoke" && f === `start-${fault.name}`)
      .map(({ value }) => value ?? null);
  });
}

it.each(faults.map((fault) => [fault.name, fault]))(
  "%s takes what it draws, and no other kind of value",
  (name, fault) => {
    const values = drawn(fault);
    expect(values.length).toBeGreaterThan(0);
    for (const value of values) expect(requireValue(name, value, names)).toEqual([]);
    for (const field of new Set(values.flatMap((value) => Object.keys(value ?? {}))))
      expect(() => requireValue(name, { ...values[0], [field]: [-1] }, names), field).toThrow(UsageError);
  },
);

it.each([
  ["cut-reply", { byte: 0 }, "byte is 0; give a number from 1"],
  ["error-reply", { error: 404 }, "error is 404; give one of 429, 503"],
  ["lost-reply", { nth: [1, 0] }, "nth is [1,0]; give a number from 1, or a list"],
  ["lost-reply", { from: "web" }, 'from is "web"; give one of one,'],
  ["kill", null, "target is missing"],
  ["kill", "db", '"db" has no fields'],
  ["kill", { target: "db:some" }, 'target is "db:some"'],
  ["kill", { target: "db", after: { event: "call-begun", node: "n9" } }, 'after.node is "n9"'],
  ["partition", { shape: "db|web" }, "db|web is not a partition"],
  ["clock", { target: "all", kind: "drift", byMs: 5 }, "rate is missing"],
  ["loss", { target: "all", loss: 20 }, "loss is 20; give a probability from 0 to 1"],
  [
    "at-call",
    { calls: [{ action: "error", from: "api", to: "db", operation: "x" }] },
    "calls.0.error is missing",
  ],
])("refuses %s with %j", (fault, value, message) => {
  expect(() => requireValue(fault, value, names)).toThrow(message);
});

describe("a wrong value in a script", () => {
  const own = spanFault({
    name: "own",
    summary: "",
    needs: [],
    colour: "#000",
    draw: () => ({}),
    async begin(cluster, { target, level }, random) {
      if (level === 0) throw new UsageError("level is 0; give a number from 1");
      const nodes = await resolveTarget(String(target), cluster, random);
      return { evidence: { nodes }, heal: async () => ({ evidence: {}, hits: 1 }) };
    },
  });

  it.each([
    ["lost-reply", { target: "all", nth: 0 }, "script.0.value: nth is 0; give a number from 1"],
    ["kill", { target: "n9" }, 'script.0.value: target is "n9"; give one of'],
    ["own", { target: "all", level: 0 }, "start-own: level is 0; give a number from 1"],
    ["own", { target: "n9" }, "start-own: no node and no target is called n9; use one,"],
  ])("of %s with %j is refused, and no vacuous run", async (fault, value, message) => {
    const plan = { nodes: 3, faults: [fault], script: [{ at: 1, f: `start-${fault}`, value }] };
    const play = async () => runInMemory(plan, projectOf({ faults: [own] }));
    const error = await play().catch((thrown) => thrown);
    expect(error).toBeInstanceOf(UsageError);
    expect(error.message).toContain(message);
  });
});

it("names each field that a fault does not take", () => {
  const value = { target: "all", shape: "halves", after: { event: "call-begun", on: "db-1" } };
  expect(requireValue("compact", { compacts: true }, names)).toEqual([]);
  expect(requireValue("kill", value, names)).toEqual([
    expect.stringContaining('ignores the field "shape"; its fields are target,'),
    expect.stringContaining('ignores the field "after.on"'),
  ]);
});
