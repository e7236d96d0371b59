import { describe, expect, it, vi } from "vitest";
import { parse as parseYaml } from "yaml";
import { z } from "zod";
import { anomalyKinds } from "../../checkers/transactions/anomalies.ts";
import { models } from "../../checkers/transactions/models.ts";
import { run } from "../../core/runner/run.ts";
import { faults } from "../../nemesis/index.ts";
import { targets } from "../../nemesis/targets.ts";
import { wordingOf } from "../../reports/explain/glossary.ts";
import { definitionOf } from "../../reports/explain/guarantees.ts";
import { Plan, parsePlan } from "../../systems/plan.ts";
import { anomalies as observed } from "../../systems/raftkv/explain/glossary.ts";
import { serverWorkloads, workloads } from "../../workloads/index.ts";
import { parseOptions } from "../../workloads/options.ts";
import { listCheckers } from "../catalogue.ts";
import { lookUp } from "../registry.ts";
import { assemble } from "../run/assemble.ts";
import { scenarios } from "../scenarios/index.ts";
import { scenarioSection } from "../scenarios/testing/section.ts";

import { blocks, firsts, headings, names, read, rows, section } from "./testing/pages.ts";

it.each(["docs/reference/scenarios.md", "docs/reference/checkers.md"])(
  "%s links to each section from its overview",
  (page) => {
    const [overview] = read(page).split("\n## ");
    expect(headings(read(page)).filter((name) => !overview?.includes(`](#${name})`))).toEqual([]);
  },
);

describe("docs/reference/scenarios.md", () => {
  const text = read("docs/reference/scenarios.md");

  it("has every scenario, and no other", () => {
    expect(headings(text)).toEqual(names(scenarios));
  });

  it.each(scenarios)("describes $name as the library does", (scenario) => {
    expect(section(text, scenario.name).trim()).toBe(scenarioSection(scenario));
  });
});

describe("docs/reference/plans.md", () => {
  const text = read("docs/reference/plans.md");
  const fields = new Map(rows(text, "Field").map((row) => [row[0] as string, row]));

  interface Schema {
    readonly type?: string;
    readonly properties?: { readonly [field: string]: Schema };
    readonly default?: unknown;
    readonly const?: unknown;
    readonly minimum?: number;
    readonly maximum?: number;
    readonly exclusiveMinimum?: number;
    readonly enum?: readonly string[];
  }
  const leaves: [string, Schema][] = [];
  const collect = (schema: Schema, prefix: string): void => {
    for (const [name, field] of Object.entries(schema.properties ?? {})) {
      if (field.properties === undefined) leaves.push([prefix + name, field]);
      else collect(field, `${prefix}${name}.`);
    }
  };
  collect(z.toJSONSchema(Plan, { io: "input" }) as Schema, "");

  it("has every field of a plan, and no other", () => {
    expect([...fields.keys()].sort()).toEqual(leaves.map(([name]) => name).sort());
  });

  it.each(leaves)("gives bounds and default of %s", (name, schema) => {
    const [, type, bounds, fallback] = fields.get(name) as string[];
    const shown = (fallback as string).replaceAll("`", "");
    if (schema.default === undefined) expect(shown).toBe("");
    else expect([String(schema.default), JSON.stringify(schema.default)]).toContain(shown);
    if (schema.const !== undefined) expect(bounds).toBe(String(schema.const));
    else if (schema.type === "integer" || schema.type === "number") {
      expect(type).toMatch(new RegExp(`^${schema.type}`));
      const { minimum, exclusiveMinimum } = schema;
      // Integers have a bound of their own, which nobody needs to be told.
      const maximum =
        schema.maximum === Number.MAX_SAFE_INTEGER && !/seed|budget/.test(name) ? undefined : schema.maximum;
      const expected =
        exclusiveMinimum !== undefined
          ? `more than ${exclusiveMinimum}, at most ${maximum}`
          : maximum === undefined
            ? `at least ${minimum}`
            : `${minimum} to ${maximum}`;
      expect(bounds).toBe(expected);
    }
    for (const choice of schema.enum ?? []) expect(type).toContain(`\`${choice}\``);
  });

  it("has plans that are plans", () => {
    const plans = blocks(text, /^yaml plan$/);
    expect(plans.length).toBeGreaterThan(0);
    for (const { body } of plans) assemble(parsePlan(parseYaml(body)));
  });
});

// To see which options each workload declares.
vi.mock("../../workloads/options.ts", { spy: true });

describe("docs/reference/workloads.md", () => {
  const text = read("docs/reference/workloads.md");

  it("has every workload, and no other", () => {
    const simulated = headings(text).filter((name) => !names(serverWorkloads).includes(name));
    expect(simulated).toEqual(names(workloads));
  });

  it.each(serverWorkloads)("says of $name its options, and that the simulator refuses it", ({ name }) => {
    expect(() => assemble(parsePlan({ workload: name }))).toThrow(/add --place processes/);
    lookUp("workload", name, serverWorkloads).create({ ...contextOf(), options: {} });
    const { calls, results } = vi.mocked(parseOptions).mock;
    const parsed = results[calls.findLastIndex(([workload]) => workload === name)]?.value;
    const documented = rows(section(text, name), "Option").map(([option, value = ""]) => [
      option,
      JSON.parse(value.replaceAll("`", "")),
    ]);
    expect(Object.fromEntries(documented)).toEqual(parsed);
  });

  it.each(workloads)("says of $name its functions, options and checkers", async ({ name }) => {
    const part = section(text, name);
    const options = rows(part, "Option");
    const workloadOptions = Object.fromEntries(
      options.map(([option, value]) => [option, JSON.parse((value as string).replaceAll("`", ""))]),
    );
    // Told once more what it does anyway, a run does the same: the defaults are true.
    const plan = parsePlan({ workload: name, faults: [], duration: 3, rate: 100, nodes: 3, seed: 1 });
    const [plain, told] = await Promise.all(
      [{}, workloadOptions].map(async (given) =>
        run(assemble({ ...plan, workloadOptions: given }), { record: () => {}, messages: false }),
      ),
    );
    expect(told?.result.traceHash).toBe(plain?.result.traceHash);
    expect(told?.history.events).toEqual(plain?.history.events);

    const [, schema] = vi.mocked(parseOptions).mock.calls.findLast(([workload]) => workload === name) ?? [];
    expect(firsts(options).sort()).toEqual(Object.keys(Object(schema).shape).sort());

    const used = new Set(plain?.history.client.map(({ f }) => f as string));
    expect(firsts(rows(part, "Function")).sort()).toEqual([...used].sort());

    const checkers = lookUp("workload", name, workloads)
      .create({ ...contextOf(), options: {} })
      .checkers.map((checker) => `\`${checker.name}\``);
    expect(part).toContain(`Checkers: ${checkers.join(", ") || "none"}.`);
  });
});

function contextOf() {
  const { workload: _, ...test } = assemble(parsePlan({}));
  return { nodes: ["n1"], concurrency: test.plan.concurrency, timeout: 5e9, random: unused };
}
const unused = new Proxy({} as never, {
  get: () => {
    throw new Error("a workload is made without chance here");
  },
});

describe("docs/reference/faults.md", () => {
  const text = read("docs/reference/faults.md");

  it("has every fault, with what it needs", () => {
    const table = rows(section(text, "Every fault"), "Name");
    expect(table).toEqual(
      faults.map(({ name, summary, needs, leastNodes }) => [
        name,
        summary,
        needs.join(", "),
        String(leastNodes),
      ]),
    );
  });

  it("has every target", () => {
    const named = firsts(rows(section(text, "Targets"), "Name")).filter((name) => !/^(n1|api)/.test(name));
    expect(named).toEqual([...targets]);
  });

  it("has every shape of a partition", () => {
    const source = read("nemesis/network/partition.ts");
    const shapes = source.slice(source.indexOf("const shapes = {"), source.indexOf("} as const satisfies"));
    const named = [...shapes.matchAll(/^ {2}"?([\w-]+)"?: \(/gm)].map(([, name]) => name as string);
    expect(firsts(rows(section(text, "Shapes of a partition"), "Name"))).toEqual(named);
  });

  it("has every triggered fault with its events", () => {
    const source = read("nemesis/consensus/triggered.ts");
    const declared = [...source.matchAll(/name: "([\w-]+)"[\s\S]*?on: \[([^\]]*)\]/g)].map(([, name, on]) => [
      name,
      (on as string).replaceAll('"', "`"),
    ]);
    expect(rows(section(text, "Triggered faults"), "Name")).toEqual(declared);
  });
});

/** The members of a union of strings, one a line. */
const members = (source: string): string[] =>
  [...source.matchAll(/^ {2}\| "([\w-]+)"/gm)].map(([, name]) => name as string);

/** First arguments of `add`, the values of `name`, and what a variable `name` may hold. */
function anomaliesIn(source: string): string[] {
  const places = [
    ...source.matchAll(/\badd\(\s*((?:[^,"]*"[^"]*")+)[^,"]*,/g),
    ...source.matchAll(/\bname: ("[^"]* [^"]*")/g),
    ...source.matchAll(/\b(?:found|findings\.tell)\(\s*("[^"]*")/g),
    ...source.matchAll(/\bconst name =\s([^;]*);/g),
  ];
  return places
    .flatMap(([, place]) => [...(place as string).matchAll(/"([^"]*)"/g)].map(([, name]) => name as string))
    .filter((name) => name.includes(" "));
}

describe("docs/reference/checkers.md", () => {
  const text = read("docs/reference/checkers.md");

  it("has every checker, and no other", () => {
    expect(headings(text).sort()).toEqual(names(listCheckers()).sort());
  });

  /** Where each checker's anomalies are named. */
  const sources: { readonly [checker: string]: readonly string[] } = {
    linearizable: ["checkers/linearizable/explanation.ts", "checkers/models/mutex.ts"],
    revisions: ["checkers/etcd/revisions.ts"],
    etcd: ["order", "mismatch", "execution", "leases", "replay", "compaction", "refused"].map(
      (file) => `checkers/etcd/${file}.ts`,
    ),
    watch: ["checkers/watch/comparison.ts", "checkers/watch/log.ts"],
    "mutual-exclusion": ["checkers/coordination/mutual-exclusion.ts"],
    lease: ["checkers/coordination/lease.ts"],
    registry: ["checkers/coordination/registry.ts"],
    api: ["checker", "observation"].map((file) => `workloads/etcd/conformance/${file}.ts`),
    authorization: ["checkers/etcd/authorization.ts"],
    set: ["checkers/collections/set.ts"],
    "causal-reverse": ["checkers/ordering/causal-reverse.ts"],
    bank: ["checkers/transactions/bank.ts"],
    counter: ["checkers/collections/counter.ts"],
    "unique-ids": ["checkers/collections/unique-ids.ts"],
    "total-queue": ["checkers/collections/total-queue.ts"],
    queue: ["checkers/collections/queue.ts"],
    kafka: ["checkers/collections/kafka.ts"],
    replica: ["checkers/etcd/replica.ts"],
    snapshot: ["checkers/etcd/snapshot.ts"],
    config: ["checkers/coordination/config.ts"],
    election: ["checkers/coordination/election.ts"],
    "long-fork": ["checkers/transactions/long-fork.ts"],
    g2: ["checkers/transactions/g2.ts"],
    monotonic: ["checkers/ordering/monotonic.ts"],
    sequential: ["checkers/ordering/sequential.ts"],
    "session-guarantees": ["checkers/ordering/session.ts"],
    causal: ["checkers/ordering/causal.ts"],
    lapse: ["checkers/progress/lapse.ts"],
    availability: ["checkers/progress/availability.ts"],
    liveness: ["checkers/progress/liveness.ts", "core/runner/run.ts"],
    "raft-invariants": ["systems/raftkv/raft/violation.ts"],
    "ground-truth": ["systems/raftkv/observers/ground-truth.ts"],
    logs: ["cluster/real/log-patterns.ts"],
  };

  it.each(Object.entries(sources))("has the anomalies of %s, and no others", (checker, paths) => {
    const source = paths.map(read).join("\n");
    const named = checker === "raft-invariants" ? members(source) : anomaliesIn(source);
    const documented = firsts(rows(section(text, checker), "Anomaly"));
    expect([...new Set(documented)].sort()).toEqual([...new Set(named)].sort());
  });
});

describe("reports", () => {
  const tables = rows(read("docs/reference/checkers.md"), "Anomaly");

  it("have words for every anomaly, but for those that Adya and Elle have named", () => {
    const named = new Set(anomalyKinds.map(({ name }) => name));
    const unexplained = firsts(tables).filter(
      (name) => !named.has(name) && (wordingOf(name) ?? observed[name]) === undefined,
    );
    expect(unexplained).toEqual([]);
  });

  it("say what each guarantee promises", () => {
    const guarantees = tables.filter((row) => row.length === 3).map(([, guarantee]) => guarantee as string);
    expect(guarantees.filter((guarantee) => definitionOf(guarantee) === undefined)).toEqual([]);
  });
});

describe("docs/reference/checkers.md, transactions", () => {
  const part = section(read("docs/reference/checkers.md"), "list-append");

  it("has every anomaly, and no other", () => {
    const names = anomalyKinds.map(({ name }) => name.replace(/-(item|process|realtime)\b/g, ""));
    expect(firsts(rows(part, "Anomaly"))).toEqual([...new Set(names)]);
  });

  it("has every model as it is", () => {
    const list = (names: readonly string[]): string => names.map((name) => `\`${name}\``).join(", ");
    expect(rows(part, "Model")).toEqual(
      models.map(({ name, level = "", forbids, includes, source }) => [
        name,
        level,
        list(forbids),
        list(includes),
        source,
      ]),
    );
  });
});
