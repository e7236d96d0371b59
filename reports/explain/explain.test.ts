import { describe, expect, it } from "vitest";
import { setChecker } from "../../checkers/collections/set.ts";
import { asCalled, linearizable } from "../../checkers/linearizable/checker.ts";
import { mutex } from "../../checkers/models/mutex.ts";
import { register } from "../../checkers/models/register.ts";
import { listAppendChecker } from "../../checkers/transactions/checker.ts";
import { weakIsolationChecker } from "../../checkers/transactions/weak-isolation.ts";
import { type Anomaly, Budget, type Checker } from "../../core/checker.ts";
import type { ClusterEvent } from "../../core/cluster.ts";
import { parseHistory } from "../../core/history/notation.ts";
import type { FinishedRun } from "../../core/result/finished-run.ts";
import { event } from "../testdata/trace.ts";
import type { Explainer } from "./explainer.ts";
import { statementOf } from "./headline.ts";
import { eventsIn } from "./row.ts";
import { sceneOf } from "./scene.ts";
import { storyOf, storyOfHistory } from "./story.ts";
import { filled } from "./values.ts";

const op = (invokeIndex: number) => ({ operation: { invokeIndex } });

function checked(checker: Checker<never>, text: string) {
  const history = parseHistory(text);
  return storyOfHistory(history, [checker.check(history as never, new Budget(1e6))]);
}

function runOf(text: string, anomaly: Partial<Anomaly>, trace: ClusterEvent[] = []): FinishedRun {
  const anomalies = [{ name: "x", guarantee: "g", explanation: "it broke", witness: [], ...anomaly }];
  const verdicts = [{ checker: "c", validity: "invalid", reason: "", checked: 1, anomalies }];
  return { history: parseHistory(text), trace, messages: [], result: { verdicts, nodeEnds: [] } } as never;
}

describe("the finding of a history without a plan", () => {
  it("points from the write that was lost to the read that lacks it", () => {
    const finding = checked(
      setChecker({ linearizable: true }) as never,
      "0 invoke add 42\n0 ok add null\n1 invoke read null\n1 ok read []",
    );
    expect(finding).toMatchObject({
      title: "Lost write",
      headline: expect.stringContaining("42"),
      operations: [op(2), op(0)],
      edges: [{ from: op(0), to: op(2), kind: "missed" }],
      steps: [{ marks: [op(0)] }, { marks: [op(2)] }],
      faults: [],
    });
  });

  it("calls an element that another node still has diverged, and not lost", () => {
    const { headline } = checked(
      setChecker({ linearizable: false }) as never,
      `0@n1 invoke add 1\n0@n1 ok add\n1@n2 invoke add 2\n1@n2 ok add
       0@n1 invoke read\n0@n1 ok read [1]\n1@n2 invoke read\n1@n2 ok read [2]`,
    );
    expect(headline).toBe(
      "Replica divergence: in the end, n2 has element 2 and n1 does not (all 2 affected)",
    );
  });

  it("points from the update that left a state to the operation that does not fit it", () => {
    const finding = checked(
      linearizable(mutex, asCalled) as never,
      "0 invoke acquire\n0 ok acquire\n1 invoke acquire\n2 invoke acquire\n1 ok acquire\n2 ok acquire",
    );
    expect(finding).toMatchObject({
      title: "Mutual exclusion violated",
      headline: expect.stringContaining("client 1"),
      edges: [{ from: op(0), to: op(2), label: expect.stringContaining("held") }],
    });
  });

  it("shows both transactions of a read that changed midway, and the steps up to that read", () => {
    const before = [101, 102, 103, 104, 105];
    const steps = (read: boolean) => [
      ["r", "k10", read ? before : null],
      ["append", "k10", 107],
      ["append", "k10", 108],
      ["r", "k10", read ? [...before, 106, 107, 108] : null],
    ];
    const write = (process: number, list: number[]) =>
      ["invoke", "ok"].map(
        (type) => `${process} ${type} txn ${JSON.stringify(list.map((n) => ["append", "k10", n]))}`,
      );
    const text = [
      ...write(0, before),
      `1 invoke txn ${JSON.stringify(steps(false))}`,
      ...write(2, [106]),
      `1 ok txn ${JSON.stringify(steps(true))}`,
    ].join("\n");
    const finding = checked(listAppendChecker({ model: "snapshot-isolation" }) as never, text);
    expect(finding).toMatchObject({ title: "Internal inconsistency", edges: [{ from: op(3), to: op(2) }] });
    expect(finding?.steps.map(({ text }) => text)).toEqual([
      expect.stringContaining("append k10 106"),
      expect.stringMatching(/105\], append k10 107.*106 107 108\]/),
    ]);
  });

  it("has each dependency of a cycle as an edge and a step", () => {
    const finding = checked(
      listAppendChecker() as never,
      `0 invoke txn [["r","x",null],["append","y",1]]
       1 invoke txn [["r","y",null],["append","x",1]]
       0 ok txn [["r","x",[]],["append","y",1]]
       1 ok txn [["r","y",[]],["append","x",1]]`,
    );
    expect(finding).toMatchObject({
      title: "Write skew (G2-item)",
      form: "ring",
      operations: [{ name: "T1" }, { name: "T2" }],
    });
    expect(finding?.edges.map(({ kind }) => kind)).toEqual(["rw", "rw"]);
    expect(finding?.steps.map(({ marks }) => marks)).toEqual(
      finding?.edges.map(({ from, to }) => [from, to]),
    );
  });

  it("draws what weak isolation forbids as a cycle, or as a missed write if an initial value was read", () => {
    const inTurn = (...steps: string[]) =>
      steps.map((each, process) => `${process} invoke txn ${each}\n${process} ok txn ${each}`).join("\n");
    const write = (value: number) => `[["w","x",${value}],["w","y",${value}]]`;
    const fractured = (...steps: string[]) => checked(weakIsolationChecker() as never, inTurn(...steps));
    expect(fractured(write(1), write(2), '[["r","x",1],["r","y",2]]')).toMatchObject({
      title: "Fractured read",
      form: "ring",
      edges: [{ kind: "ww" }, { kind: "ww" }],
    });
    expect(fractured(write(1), '[["r","x",null],["r","y",1]]')).toMatchObject({
      title: "Fractured read",
      edges: [{ from: op(0), to: op(2) }],
    });
  });

  it("gives a fault no time that the history does not have", () => {
    const events = parseHistory("nemesis invoke start-kill\n0 invoke read null\n0 ok read 1");
    const { steps } = storyOfHistory(events, [
      linearizable(register(), asCalled).check(events, new Budget(1e3)),
    ]);
    expect(steps.filter(({ marks }) => "fault" in marks[0])).toMatchObject([
      { text: "Fault: kill.", marks: [{ fault: { index: 0 } }] },
    ]);
  });

  it("is missing if nothing is invalid", () => {
    expect(
      checked(
        setChecker({ linearizable: true }) as never,
        "0 invoke add 1\n0 ok add null\n1 invoke read null\n1 ok read [1]",
      ),
    ).toBeUndefined();
  });
});

describe("two writes with one revision on a real cluster", () => {
  const history = (second: string) => `
    1s nemesis invoke start-mine {}
    1s nemesis ok     start-mine {"cut":["n1>n3","n3>n1","n2>n3","n3>n2"]}
    4s 0@n2 invoke write 1
    4s 0@n2 ok     write {"revision":101}
    5s 1@${second} invoke write 2
    5s 1@${second} ok     write {"revision":101}`;
  const anomaly = {
    name: "two writes share a revision",
    witness: [3, 5],
    facts: { revision: 101, against: 3, culprit: 5 },
  };
  const role = (seconds: number, node: string, leads: boolean, term: number) =>
    event(seconds, node, "role", { leads, term });
  const two = [role(0, "n1", true, 2), role(3, "n3", true, 3)];

  it("are a split brain if a leader served each side", () => {
    const finding = storyOf(runOf(history("n3"), anomaly, two));
    expect(finding).toMatchObject({
      title: "Split brain",
      headline: expect.stringContaining("101"),
      faults: [{ fault: { index: 0 } }],
    });
    expect(finding.steps[0].text).toContain("mine {n1,n2} | {n3}");
    expect(eventsIn(finding.steps)).toMatchObject([
      { node: "n3", kind: "elected" },
      { node: "n1", kind: "elected" },
    ]);
  });

  it("are one also if a third node leads in the newer term", () => {
    const three = [...two, role(4.5, "n2", true, 3)];
    expect(storyOf(runOf(history("n3").replaceAll("0@n2", "0@n1"), anomaly, three))?.title).toBe(
      "Split brain",
    );
  });

  it.each([
    ["no leader is known", "n3", []],
    ["both were served on one side", "n1", two],
    [
      "the old leader had stepped down",
      "n3",
      [role(0, "n1", true, 2), role(2, "n1", false, 2), role(3, "n3", true, 3)],
    ],
    [
      "the old leader had been killed",
      "n3",
      [role(0, "n1", true, 2), event(2, "n1", "kill"), role(3, "n3", true, 3)],
    ],
  ])("are none if %s", (_, second, trace) => {
    expect(storyOf(runOf(history(second), anomaly, trace))?.title).toBe("Duplicate revision");
  });
});

it("takes leaders from probes, and outages from the trace", () => {
  const seen = [1, 3].map((seconds) => event(seconds, "n1", "seen-leading", { term: 2 }));
  const faults = ["pause", "resume", "kill", "power off", "start"].map((kind, i) => event(4 + i, "n2", kind));
  expect(sceneOf(runOf("", {}, [...seen, ...faults]))).toMatchObject({
    leaderships: [{ node: "n1", term: 2, from: 1e9, until: 3e9 }],
    outages: [
      { node: "n2", kind: "paused", from: 4e9, until: 5e9 },
      { node: "n2", kind: "down", from: 6e9, until: 8e9 },
    ],
  });
});

describe("the choice among anomalies", () => {
  const history = parseHistory("0 invoke read\n0 ok read 1\n1 invoke read\n1 ok read 2");
  const headline = (...all) => {
    const verdicts = all.map((each) => ({
      ...{ checker: "c", validity: "invalid", reason: "", checked: 1 },
      anomalies: [{ guarantee: "revision order", explanation: "", witness: [0, 1], ...each }],
    }));
    return storyOfHistory(history, verdicts).headline;
  };
  const byValue = {
    guarantee: "linearizability",
    witness: [0, 1, 2, 3],
    facts: { value: 65, newerValue: 68 },
  };
  const facts = { revision: 38, earlierRevision: 39 };

  it("takes a wrong value before a shorter and earlier proof that has only revisions", () => {
    expect(headline({ name: "stale read", facts }, { ...byValue, name: "stale read" })).toContain("65");
    expect(headline({ name: "lost write", facts }, { ...byValue, name: "lost write" })).toContain("68");
    expect(headline({ name: "stale read", facts })).toContain("38");
  });

  it("does not hide a more severe anomaly behind a wrong value", () => {
    for (const name of ["lost write", "two writes share a revision"])
      expect(headline({ name, facts }, { ...byValue, name: "stale read" })).toContain("38");
  });
});

describe("the anomaly of a user's checker", () => {
  const anomaly = {
    name: "overbooked",
    explanation: "seat 7 has two owners.",
    time: 2e9,
    facts: { seat: 7 },
  };
  const headline = (explainer?: Explainer, changes = {}) =>
    storyOf(runOf("", { ...anomaly, ...changes }), explainer)?.headline;

  it("is stated in its own words, or by its system's glossary", () => {
    expect(headline()).toBe("Overbooked: seat 7 has two owners");
    expect(headline({ anomalies: { overbooked: { known: "double sale", what: "{seat} went twice" } } })).toBe(
      "Double sale: 7 went twice",
    );
    expect(headline({ violation: () => ({ headline: "Mine." }) })).toBe("Mine.");
  });

  it("is treated by its standard name, whatever its title", () => {
    const history = "0 invoke write 1\n0 ok write\n1 invoke read\n1 ok read null";
    const edgeIf = (name: string, explainer?: Explainer, more = {}) =>
      storyOf(
        runOf(history, { name, witness: [0, 2], facts: { against: 0, culprit: 2, ...more } }),
        explainer,
      )?.edges[0].kind;
    expect(edgeIf("stale value", { anomalies: { "stale value": { what: "it is old" } } })).toBe("missed");
    expect(edgeIf("old", { anomalies: { old: { known: "Stale read", what: "it is old" } } })).toBe("missed");
    expect(edgeIf("stale value", {}, { assertion: "always" })).toBe("conflict");
  });

  it("stays short, however long its explanation", () => {
    const finding = storyOf(runOf("", { ...anomaly, explanation: "word ".repeat(5_000) }));
    expect(
      [finding?.headline, ...(finding?.steps ?? []).map(({ text }) => text)].join(" ").split(" ").length,
    ).toBeLessThan(80);
  });

  it("is marked on its node", () => {
    const finding = storyOf(runOf("", { ...anomaly, facts: { node: "n2" } }));
    expect(finding).toMatchObject({
      steps: [{ marks: [{ node: "n2", time: 2e9, kind: "violation" }] }],
    });
  });
});

it.each([
  ["{a}[ of {b}]", { a: 1, b: "k" }, "1 of k"],
  ["{a}[ of {b}]", { a: null }, "null"],
  ["{a}[ of {b}]", { b: "k" }, undefined],
  ["a {f} and a {request}", { f: "acquire", request: "put" }, "an acquire and a put"],
  ["{a} {keys} {leftNs}", { a: "{keys}", keys: [1, 2], leftNs: 2e9 }, "{keys} 1 and 2 2.0 s"],
])("fills %s with %j", (clause, facts, expected) => {
  expect(filled(clause, facts)).toBe(expected);
});

it.each([
  [["compare"], "its compare"],
  [["key", "value"], "its key and value"],
])("names the fields %j of a request that the log has altered", (fields, words) => {
  const name = "acknowledged, not carried out as sent";
  const anomaly = { name, guarantee: "g", explanation: "", witness: [], facts: { request: "txn", fields } };
  expect(statementOf(anomaly).clause).toBe(`the log holds an acknowledged txn with a change to ${words}`);
});
