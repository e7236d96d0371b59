import { describe, expect, it } from "vitest";
import { guess } from "../../checkers/catalogue/recognition.ts";
import { ServiceFields } from "../../cluster/docker/compose/fields.ts";
import { Budget } from "../../core/checker.ts";
import { History } from "../../core/history/history.ts";
import type { Op } from "../../core/history/op.ts";
import { readAssertions } from "../../core/result/assertions/antithesis.ts";
import { AssertionLog } from "../../core/runtime/assertions.ts";
import { runTally } from "../../examples/run-tally.ts";
import { checkJournals } from "../../protocols/raft/journal/journals.ts";
import { builtins } from "../../src/registry.ts";
import { maelstromWorkloads } from "../../workloads/maelstrom/index.ts";
import { blocks, firsts, names, read, rows } from "./testing/pages.ts";

describe("docs/reference/formats.md", () => {
  const text = read("docs/reference/formats.md");

  it("has every format", () => {
    const named = [...read("core/history/formats/format.ts").matchAll(/^ +name: "([^"]+)"/gm)];
    expect(firsts(rows(text, "Format"))).toEqual(named.map(([, name]) => name));
  });
});

it("docs/reference/formats.md has watches that can be checked", () => {
  const [example] = blocks(read("docs/reference/formats.md"), /^json watch history$/);
  const check = (corrupt: (text: string) => string) => {
    const lines = corrupt(example?.body ?? "")
      .trim()
      .split("\n");
    const history = new History(lines.map((line) => JSON.parse(line) as Op));
    return guess(history)?.checker({ nilIsUnknown: false, init: null }).check(history, new Budget(0));
  };
  expect(check((text) => text)).toMatchObject({
    checker: "watch",
    validity: "valid",
    evidence: { events: 3 },
  });
  expect(check((text) => text.replace('"start":2', '"start":3'))?.validity).toBe("invalid");
});

describe("docs/reference/faults.md", () => {
  const text = read("docs/reference/faults.md");
  const listed = (head: string): string[] => firsts(rows(text, head)).flatMap((cell) => cell.split(", "));

  it("has every ability that a fault needs", () => {
    const needed = new Set(builtins.faults.flatMap(({ needs }) => needs));
    expect(listed("Ability").sort()).toEqual([...needed].sort());
  });

  it("has every key of a compose service", () => {
    const keys = ["extends", ...Object.keys(ServiceFields.out.shape)];
    expect(listed("Keys of a service").sort()).toEqual(keys.sort());
  });
});

it("docs/guides/maelstrom.md has every workload", () => {
  const listed = firsts(rows(read("docs/guides/maelstrom.md"), "Workload"));
  expect(listed.flatMap((cell) => cell.split(", ")).sort()).toEqual(names(maelstromWorkloads).sort());
});

it("docs/guides/raft.md has a line that fails an assertion", () => {
  const [example] = blocks(read("docs/guides/raft.md"), /^json assertion$/);
  const log = new AssertionLog();
  readAssertions(log, "n1", undefined, example.body);
  expect(log.failures).toMatchObject([{ kind: "always", details: { term: 7 } }]);
});

it("docs/guides/journals.md has a valid journal", () => {
  const [{ body: text }] = blocks(read("docs/guides/journals.md"), /^json journal$/);
  const { verdicts } = checkJournals({ stretches: new Map([["kv1", [{ text }]]]), began: 0, duration: 1 });
  expect(verdicts).toMatchObject([{ validity: "valid", checked: 6 }]);
});

describe("the examples", () => {
  it("hold on the clean build, under a fault that takes effect", async () => {
    const { result } = await runTally({ nodes: 3, duration: 20, seed: 2 });
    expect(result).toMatchObject({ validity: "valid", vacuous: false });
    expect(result.faults[0]?.hits).toBeGreaterThan(0);
  });

  it("catch a client that repeats its writes", async () => {
    const { result } = await runTally({ nodes: 3, duration: 20, seed: 2, bug: "client-retries-writes" });
    expect(result.verdicts.find(({ checker }) => checker === "tally")?.anomalies[0]?.name).toBe(
      "touched twice",
    );
  });
});
