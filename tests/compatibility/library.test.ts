/** Programs written against a release keep working with the sources; package.simulated.test.ts checks the packed package. */
import { readFileSync } from "node:fs";
import * as faultline from "faultline";
import * as checkers from "faultline/checkers";
import * as arbitraries from "faultline/fast-check";
import { describe, expect, it } from "vitest";
import { judge, judgeHighWater } from "./testdata/0.1.0/programs/judge.ts";
import { builtIn, input, isRefused, runAssembled, typedFields } from "./testdata/0.1.0/programs/plans.ts";
import { runTally } from "./testdata/0.1.0/programs/run-tally.ts";
import { fieldsOf } from "./testing/fields.ts";
import { everIn, missing, surfaces } from "./testing/surface.ts";

const json = (path: string) => JSON.parse(readFileSync(new URL(path, import.meta.url), "utf8"));

describe("exports", () => {
  it.each([
    ["faultline", faultline],
    ["faultline/checkers", checkers],
    ["faultline/fast-check", arbitraries],
  ])("of %s are all there", (entry, exported) => {
    const kinds = Object.fromEntries(Object.entries(exported).map(([name, value]) => [name, typeof value]));
    for (const { exports } of surfaces) expect(kinds).toMatchObject(exports[entry]!);
    expect(json("../../package.json").exports).toHaveProperty([entry.replace("faultline", ".")]);
  });
});

it("etcd() of faultline is still the model, and also a service", () => {
  const put = { f: "put", value: { key: "k", value: "v" } } as const;
  const [now, released] = [faultline.etcd(), checkers.etcd()];
  expect(now.key(now.step(now.init, put, undefined)!)).toBe(
    released.key(released.step(released.init, put, undefined)!),
  );
  expect(Object.keys(now)).toEqual(Object.keys(faultline.etcd({})));
  expect(now).toHaveProperty("ports");
});

it("no version of a user's library blocks the install", () => {
  const { peerDependencies, peerDependenciesMeta } = json("../../package.json");
  for (const [name, range] of Object.entries(peerDependencies))
    expect([name, range, peerDependenciesMeta[name]]).toEqual([name, "*", { optional: true }]);
});

it.each(everIn("fields"))("a file of the kind %s keeps its fields", (kind, fields) => {
  expect(missing(fields, fieldsOf(json(`../../schemas/${kind}.json`)))).toEqual([]);
});

describe("plans", () => {
  it("keep their defaults", () => {
    for (const { defaults } of surfaces) expect(faultline.parsePlan({})).toMatchObject(defaults);
  });

  it("keep every field", () => {
    const plan = json("testdata/0.1.0/every-field.json");
    expect(faultline.parsePlan(plan)).toMatchObject(plan);
  });

  it("have typed fields, and name what is built in", () => {
    const plan = faultline.parsePlan(input);
    expect(typedFields(plan)).toEqual([50, "safe", 100, undefined, 1]);
    expect(builtIn(plan)).toMatchObject([{ name: "simulated" }, { name: "set" }, ["kill"]]);
  });

  it("are refused with a UsageError", () => {
    const wrong = [
      { nodes: 0 },
      { workload: "nothing" },
      { raftkv: { tickMs: -1 } },
      { raftkv: { tick: 1 } },
    ];
    expect([input, ...wrong].map(isRefused)).toEqual([false, true, true, true, true]);
  });
});

describe("programs", () => {
  it("assemble a test and run it into a sink", async () => {
    const { result, recorded, events } = await runAssembled();
    expect(result).toMatchObject({ validity: "valid", vacuous: false, faults: [{ fault: "kill" }] });
    expect(recorded).toHaveLength(events);
    expect(events).toBeGreaterThan(20);
  });

  it("run a workload, a checker and a fault of their own", async () => {
    const { result } = await runTally({ nodes: 3, duration: 5, rate: 10, faultInterval: 1 });
    expect(result).toMatchObject({ validity: "valid", faults: [{ fault: "suspend" }] });
    expect(result.verdicts).toContainEqual(expect.objectContaining({ checker: "tally", validity: "valid" }));
  });

  it("check histories against their own models and known ones", () => {
    const history = (f: string, seen: number) => `
      {:process 0 :type :invoke :f :${f} :value 2} {:process 0 :type :ok :f :${f} :value 2}
      {:process 0 :type :invoke :f :read :value nil} {:process 0 :type :ok :f :read :value ${seen}}`;
    expect([2, 1].map((seen) => judgeHighWater(history("raise", seen)).validity)).toEqual([
      "valid",
      "invalid",
    ]);
    expect([2, 1].map((seen) => judge(history("write", seen))?.validity)).toEqual(["valid", "invalid"]);
  });
});
