import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { afterAll, describe, expect, it } from "vitest";
import type { PlanInput } from "../../core/plan.ts";
import { Pattern } from "../findings/pattern.ts";
import { builtins } from "../registry.ts";
import { Gate } from "../run/gate/gate.ts";
import { resolve } from "../run/resolve.ts";
import { parseSettings } from "../settings/text.ts";
import { readScenarioFile, scenarioFiles, writeScenarioFile } from "../store/scenario-files.ts";
import { savedScenario } from "./saved.ts";
import { formsOf, parseScenario, planOf } from "./scenario.ts";

const read = (text: string) => parseScenario(Object(parseSettings(text, "a.yaml")), "a.yaml");

describe("a scenario file", () => {
  it("is a plan at its least, in any spelling", () => {
    const scenario = read("{ script: [{ wait: 250ms }], network.loss: 0.1, version: '1', summary: }");
    expect(formsOf(scenario)).toEqual(["right"]);
    expect(planOf(scenario, "right")).toEqual({ script: [{ wait: 0.25 }], network: { loss: 0.1 } });
  });

  it("is no saved bug", () => {
    expect(() => read("{ id: F-de80fd, scripts: [], patterns: [] }")).toThrow(
      /run npx faultline repro F-de80fd$/,
    );
  });

  it("has forms that differ by their settings", () => {
    const scenario = read(
      "{ raftkv: { checkQuorum: false }, broken: { settings: { raftkv.preVote: false } } }",
    );
    expect(formsOf(scenario).map((form) => planOf(scenario, form))).toEqual([
      { raftkv: { checkQuorum: false, preVote: false }, failFast: true },
      { raftkv: { checkQuorum: false }, failFast: false },
    ]);
  });

  it("may have a story of several lines, and a rate with a slash", () => {
    expect(read("nodes: 3\nfailed: 3/4\nstory: |\n  One.\n  Two.\n")).toMatchObject({
      story: "One. Two.",
      rate: { failed: 3, runs: 4 },
    });
  });

  it.each([
    ["{ version: 2, nodes: 3 }", /format version 2.*upgrade/],
    ["{ summary: a }", /has no plan/],
    ["{ nodes: 3, sumary: a }", /did you mean summary\?/],
    ["{ nodse: 3 }", /did you mean nodes\?/],
    ["{ nodes: 3, failed: 0.5 }", /failed: .*19 of 20|is not a string/],
    ["{ nodes: 3, failed: 21 of 20 }", /no rate of failures/],
    ["{ nodes: 3, failed: 0 of 20 }", /no rate of failures/],
    ["{ nodes: 3, right: {} }", /no broken one/],
    ["{ nodes: 3, broken: { bug: a } }", /broken: there is no "bug"/],
    ["{ script: [{ fault: kill, until: leader }] }", /script.0: it has both/],
  ])("%s is refused", (text, message) => {
    expect(() => planOf(read(text), "right")).toThrow(message);
    expect(() => planOf(read(text), "right")).toThrow(/^a\.yaml: /);
  });
});

describe("a folder", () => {
  const home = mkdtempSync(join(tmpdir(), "faultline-scenarios-"));
  afterAll(() => rmSync(home, { recursive: true }));
  const write = (file: string): void => {
    mkdirSync(dirname(join(home, file)), { recursive: true });
    writeFileSync(join(home, file), "nodes: 3");
  };

  it("has the YAML and JSON files below it, once and in order", () => {
    for (const file of ["b.yml", "a/z.JSON", "README.md", "._b.yml", "a.yaml"]) write(`all/${file}`);
    symlinkSync(join(home, "all"), join(home, "all/a/loop"), "junction");
    const names = scenarioFiles(join(home, "all")).map((path) => path.split("all/")[1]);
    expect(names).toEqual(["a/z.JSON", "a.yaml", "b.yml"]);
  });

  it("without a scenario is refused, and so is a stored plan, which is data", () => {
    for (const file of ["none/README.md", "run/plan.json", "run/history.jsonl"]) write(file);
    expect(() => scenarioFiles(join(home, "none"))).toThrow("has no scenario");
    expect(() => readScenarioFile(join(home, "run/plan.json"))).toThrow("run --plan");
  });

  it("is made for a new file, and no file is replaced", () => {
    const path = join(home, "new/a.yaml");
    writeScenarioFile(path, "first");
    expect(() => writeScenarioFile(path, "second")).toThrow("exists");
    expect(readFileSync(path, "utf8")).toBe("first");
  });
});

describe("a saved finding", () => {
  const script = [
    { f: "write", key: "true", value: "1" },
    { fault: "partition", target: "leader|rest", as: "old" },
    { until: "new-leader" },
  ];
  const save = (
    plan: PlanInput,
    { settings = [] as string[], headline = "Stale read: x", gate = new Gate(builtins) } = {},
  ) =>
    savedScenario(
      {
        id: "F-3fa9c1",
        headline,
        patterns: [Pattern.parse({ signature: "linearizable: stale read", settings })],
        reproducers: [{ plan: resolve(plan), failed: 19, runs: 20 }],
      },
      { project: builtins, gate, path: "a.yaml", schema: "scenario.json" },
    );

  it("has only what differs from the defaults, and a step a line", () => {
    const plan = { nodes: 3, raftkv: { checkQuorum: false }, seed: 7, script };
    const { text } = save(plan);
    expect(text).toBe(`# yaml-language-server: $schema=scenario.json
# The script of the finding F-3fa9c1.

version: 1
summary: "Stale read: x"
anomaly: "linearizable: stale read"
failed: 19 of 20
varyTimings: true
nodes: 3
seed: 7
raftkv: { checkQuorum: false }
scriptTiming: varied
script:
  - { f: write, key: "true", value: "1" }
  - { fault: partition, target: leader|rest, as: old }
  - { until: new-leader }
`);
    expect(resolve(planOf(read(text), "right"))).toEqual(resolve(plan));
  });

  it.each<PlanInput>([
    {},
    { workload: "watch", workloadOptions: { compactions: 0 }, faults: [], duration: 3 },
    { swarm: true, seed: 11 },
    { script: [{ at: 1, thread: 0, f: "read", key: "r0" }] },
    { system: "circuit-breaker", workload: "unique-ids" },
  ])("of %j is the same plan", (plan) => {
    expect(resolve(planOf(read(save(plan).text), "right"))).toEqual(resolve(plan));
  });

  it.each([
    ["before its fix", { bug: "vote-twice", script }],
    ["after its fix", { script }],
  ])("has a planted bug as its broken form %s", (_, plan) => {
    const scenario = read(save(plan, { settings: ["bug=vote-twice"] }).text);
    expect(formsOf(scenario).map((form) => planOf(scenario, form).bug)).toEqual(["vote-twice", undefined]);
  });

  it("keeps the exact timing of a script that Faultline has generated, also if the file does not state it", () => {
    const { text } = save({ scriptSteps: script });
    for (const file of [text, text.replace("scriptTiming: exact\n", "")])
      expect(resolve(planOf(read(file), "right")).scriptTiming).toBe("exact");
  });

  it("keeps a headline as text", () => {
    const { text } = save({ script }, { headline: "a\netcd: { binary: /bin/evil }\n---\n# b" });
    expect(Object.keys(read(text).settings)).toEqual(["scriptTiming", "script"]);
  });

  it("names a program only if that is allowed", () => {
    const plan = { script, etcd: { binary: "/opt/other" } };
    expect(() => save(plan)).toThrow("--allow etcd.binary=/opt/other");
    expect(save(plan, { gate: new Gate(builtins, [["etcd.binary", "/opt/other"]]) }).text).toContain(
      "/opt/other",
    );
  });

  it("holds no secret", () => {
    const plan = { script, workloadOptions: { password: "correct-horse-battery" } };
    expect(() => save(plan)).toThrow(/has a secret \(PASSWORD\)/);
  });
});
