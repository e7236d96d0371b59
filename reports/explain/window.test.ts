import { describe, expect, it } from "vitest";
import { counterChecker } from "../../checkers/collections/counter.ts";
import { setChecker } from "../../checkers/collections/set.ts";
import { asCalled, linearizable } from "../../checkers/linearizable/checker.ts";
import { register } from "../../checkers/models/register.ts";
import { invariantCheckers } from "../../checkers/properties/invariant.ts";
import { type Anomaly, Budget, type Checker } from "../../core/checker.ts";
import { parseHistory } from "../../core/history/notation.ts";
import type { FinishedRun } from "../../core/result/finished-run.ts";
import { event } from "../testdata/trace.ts";
import { storyOf } from "./story.ts";

type Script = readonly (readonly string[])[];
const set = setChecker({ linearizable: true });

/** An operation that takes a tenth of a second. */
const op = (seconds: number, node: string, f: string, input: unknown, output: unknown = null): string[] => [
  `${seconds}s 0@${node} invoke ${f} ${JSON.stringify(input)}`,
  `${seconds}100ms 0@${node} ok ${f} ${JSON.stringify(output)}`,
];
/** A fault that lasts half a second. */
const fault = (seconds: number, name: string, node = "n1"): string[] => [
  `${seconds}s nemesis invoke start-${name} {}`,
  `${seconds}s nemesis ok start-${name} {"nodes":["${node}"]}`,
  `${seconds}500ms nemesis invoke heal-${name} {}`,
  `${seconds}500ms nemesis ok heal-${name} {"hits":1}`,
];
const outage = (seconds: number, kind: string, detail = {}) => [
  event(seconds, "n1", kind, detail),
  event(seconds + 0.5, "n1", kind === "pause" ? "resume" : "start"),
];

function runOf(checker: object, script: Script, more: Partial<FinishedRun> = {}, result = {}): FinishedRun {
  const history = parseHistory(script.flat().join("\n"));
  const verdicts = [(checker as Checker).check(history, new Budget(1e6))];
  return {
    plan: {},
    history,
    trace: [],
    messages: [],
    result: { verdicts, nodeEnds: [], ...result },
    ...more,
  } as never;
}
const stepsOf = (run: FinishedRun): string[] => storyOf(run)?.steps.map(({ text }) => text) ?? [];
const finds = (anomaly: Partial<Anomaly>) => ({
  check: () => ({
    checker: "c",
    validity: "invalid",
    anomalies: [{ guarantee: "g", explanation: "", ...anomaly }],
  }),
});

describe("a lost element", () => {
  const added = [op(1, "n1", "add", 1), op(2, "n1", "add", 2)];
  const gone = [op(9, "n1", "read", null, [1]), fault(10, "pause"), op(11, "n1", "read", null, [1])];

  it("gives the times of several suspect faults, and singles out none of their outages", () => {
    const restart = (seconds: number) =>
      fault(seconds, "restart").map((line) =>
        line.replace('{"nodes":["n1"]}', "{}").replace('{"hits":1}', '{"hits":2,"struck":["n1","n1"]}'),
      );
    const kills = [3, 4, 5].flatMap((at) => [at + 0.1, at + 0.3]);
    const trace = kills.flatMap((at) => [event(at, "n1", "kill"), event(at + 0.01, "n1", "start")]);
    expect(stepsOf(runOf(set, [...added, ...[3, 4, 5].map(restart), gone[0]], { trace }))).toEqual([
      expect.stringContaining("add 2"),
      expect.stringContaining("3 faults were active at different times from 3.000 s to 5.500 s"),
      expect.stringContaining("read → [1]"),
    ]);
  });

  it("is lost between the last read that has it and the first that lacks it", () => {
    const script = [
      ...added,
      fault(3, "kill"),
      op(4, "n1", "read", null, [1, 2]),
      fault(5, "pause"),
      fault(6, "kill"),
      ...gone,
    ];
    const trace = [outage(3, "kill"), outage(5, "pause"), outage(6, "kill"), outage(10, "pause")].flat();
    const run = runOf(set, script, { trace });
    expect(storyOf(run)).toMatchObject({
      headline: expect.stringContaining("(1 of 2 lost)"),
      until: 9.1e9,
    });
    expect(stepsOf(run)).toEqual([
      expect.stringContaining("add 2"),
      expect.stringContaining("read → [1 2]"),
      "Fault at 6.000 s: kill on n1 (1 other fault near it).",
      expect.stringContaining("read → [1]"),
    ]);
  });

  it.each([
    [3, "No fault took effect in between."],
    [6, "Fault at 6.000 s: io-hunt (kill) on n1, right after its rename of db.json."],
  ])("names a fault that waited by what it did at %d s", (seconds, step) => {
    const after = [{ node: "n1", name: "rename", target: "/data/db.json" }];
    const script = [
      ...added,
      ["2500ms nemesis invoke start-io-hunt {}", "2500ms nemesis ok start-io-hunt {}"],
      op(5, "n1", "read", null, [1, 2]),
      ["8s nemesis invoke heal-io-hunt {}"],
      [`8s nemesis ok heal-io-hunt ${JSON.stringify({ struck: ["n1"], after, hits: 1 })}`],
      ...gone,
    ];
    expect(stepsOf(runOf(set, script, { trace: outage(seconds, "kill") }))).toContain(step);
  });

  it("says what a power loss took, though the run ends before its fault is healed", () => {
    const start = ["invoke", "ok"].map((type) => `3s nemesis ${type} start-ack-hunt {"holdMs":500}`);
    const trace = outage(4, "power-lost", { lostPages: 1, files: ["db.json"] });
    expect(stepsOf(runOf(set, [...added, start, ...gone], { trace }))).toContainEqual(
      expect.stringMatching(/^Fault at 4.000 s: ack-hunt \(power loss\) on n1; db.json lost a page/),
    );
  });

  it("names every file that a repeated fault damaged, also before the window, and the worst damage first", () => {
    const script = [
      ...added,
      ["invoke", "ok"].map((type) => `3s nemesis ${type} start-restart {}`),
      op(5, "n1", "read", null, [1, 2]),
      ["8s nemesis invoke heal-restart {}", '8s nemesis ok heal-restart {"struck":["n1"]}'],
      ...gone,
    ];
    const trace = [
      outage(3, "power-lost", { lostPages: 1, files: ["lock"] }),
      outage(4, "power-lost", { lostPages: 6, files: ["zone", "lock", "pid"] }),
      outage(6, "power-lost", { lostPages: 1, files: ["lock"] }),
    ].flat();
    expect(stepsOf(runOf(set, script, { trace })).join()).toContain("; zone, lock and pid lost 8 pages");
  });

  it("says so if all is lost", () => {
    const run = runOf(set, [...added, op(3, "n1", "read", null, [1, 2]), op(4, "n1", "read", null, [])]);
    expect(storyOf(run)?.headline).toContain("(all 2 lost)");
  });

  it("blames none of several faults with equal evidence", () => {
    const script = [...added, fault(3, "kill"), fault(4, "kill"), fault(5, "kill"), ...gone];
    const trace = [3, 4, 5].flatMap((seconds) => outage(seconds, "kill"));
    expect(stepsOf(runOf(set, script, { trace }))[1]).toMatch(
      /^3 faults .* kill on n1 ×3.* does not show which/,
    );
  });

  it("blames only the power loss that took something, with the line that wrote it", () => {
    const script = [...added, fault(3, "power"), fault(4, "power"), fault(5, "power"), ...gone];
    const trace = [3, 4, 5].flatMap((seconds) =>
      outage(seconds, "power-lost", seconds === 4 ? { lostPages: 1, files: ["db.json"] } : {}),
    );
    const files = [
      {
        time: 2.01e9,
        node: "n1",
        call: "write",
        path: "db.new",
        site: { file: "src/db.js", line: 7, text: "" },
      },
      { time: 2.02e9, node: "n1", call: "rename", path: "db.json", from: "db.new" },
    ];
    const run = runOf(set, script, { trace, files });
    expect(stepsOf(run)[1]).toMatch(/at 4.000 s: power loss on n1; db.json lost a page.* db.js:7/);
  });

  it("tells a lost name from lost contents", () => {
    const trace = outage(3, "power-lost", { lostNames: 1, gone: ["db.json"] });
    const site = { file: "db.js", line: 9, text: "" };
    const files = [{ time: 2.02e9, node: "n1", call: "rename", path: "db.json", from: "db.new", site }];
    expect(stepsOf(runOf(set, [...added, fault(3, "power"), ...gone], { trace, files }))[1]).toContain(
      "db.json vanished, renamed at db.js:9 without fsync of its directory",
    );
  });

  it("says what experiments have shown only of the run that they were made on", () => {
    const script = [...added, fault(3, "slowdown"), fault(4, "reset"), ...gone];
    const failure = { checker: "set", anomaly: "lost element" };
    const cause = { failure, faults: [{ fault: "reset", isNeeded: true }], removed: ["slowdown"] };
    expect(stepsOf(runOf(set, script, {}, { cause })).join()).toMatch(/: connection reset on n1 \(needed/);
    for (const faults of [cause.faults, []]) {
      const original = runOf(set, script, {}, { cause: { ...cause, faults, isOfAnotherRun: true } });
      expect(stepsOf(original)).toEqual(stepsOf(runOf(set, script)));
      expect(storyOf(original)?.faults).toHaveLength(2);
    }
  });

  it("is not cleared by a read on a node that never loses it", () => {
    const script = [...added, fault(3, "kill"), op(4, "n2", "read", null, [1, 2]), ...gone];
    expect(stepsOf(runOf(set, script, { trace: outage(3, "kill") }))[1]).toContain("kill on n1");
  });
});

it.each([
  ["a counter", counterChecker({ linearizable: true })],
  ["an invariant", invariantCheckers([{ f: "read", name: "small", where: "", check: (n) => n !== 5 }])[0]],
])("has the operations since %s was last right", (_, checker) => {
  const before = [op(1, "n1", "add", 1), fault(2, "kill"), op(3, "n1", "read", null, 1)];
  const run = runOf(checker as object, [...before, op(4, "n1", "add", 2), op(5, "n1", "read", null, 5)]);
  expect(stepsOf(run).join(" ")).toMatch(
    /^[^.]*read → 1, still right\. [^.]*add 2 → ok\. No fault [^.]*\. [^.]*read → 5\.$/,
  );
});

it("has the few operations that a counter's first read counted", () => {
  const run = runOf(counterChecker({ linearizable: true }), [
    op(1, "n1", "add", 1),
    op(2, "n1", "read", null, 2),
  ]);
  expect(stepsOf(run)[0]).toContain("add 1 → ok");
});

it("is the first stale read, not the last", () => {
  const reads = [2, 3, 4].map((seconds) => op(seconds, "n1", "read", null, null));
  const run = runOf(linearizable(register(), asCalled), [op(1, "n1", "write", 1), ...reads]);
  expect(storyOf(run)?.operations.map(({ operation }) => operation.invokeIndex)).toEqual([2, 0]);
});

it("has the write of the value that a compare-and-set should not have found", () => {
  const script = [op(1, "n1", "write", 140), op(2, "n1", "write", 141), op(3, "n1", "cas", [140, 142], true)];
  const facts = { against: 2, culprit: 4, value: 140, newerValue: 141 };
  const run = runOf(finds({ name: "cas that should have failed", witness: [2, 4], facts }), script);
  expect(stepsOf(run)[0]).toContain("write 140");
});

it("is between the two deliveries of a duplicate", () => {
  const script = [
    op(1, "n1", "submit", "id-1"),
    fault(2, "kill"),
    fault(4, "pause"),
    op(9, "n1", "final", null, {}),
  ];
  const send = (seconds: number, id: string) => ({
    from: "n1",
    to: "mail",
    what: `POST /send/${id}`,
    sent: seconds * 1e9,
    arrived: seconds * 1e9 + 1,
  });
  const facts = { id: "id-1", count: 2, against: 0, culprit: 11 };
  const messages = [send(1.5, "id-1"), send(3, "id-1"), send(5, "id-10")];
  const steps = stepsOf(
    runOf(finds({ name: "duplicate effect", witness: [0, 11], facts }), script, { messages }),
  );
  expect(steps.join(" ")).toMatch(/kill on n1\. mail receives POST \/send\/id-1 twice/);
});

it("does not take the polls of the final state for deliveries", () => {
  const script = [
    op(1, "n1", "deposit", { id: "id-1" }),
    op(8, "n1", "final", null, 2),
    op(9, "n1", "final", null, 2),
  ];
  const messages = [8.01e9, 9.01e9].map((sent) => ({
    from: "db",
    to: "n1",
    what: "id-1",
    sent,
    arrived: sent + 1,
  }));
  const anomaly = { name: "wrong final state", witness: [0, 5], facts: { culprit: 5 } };
  expect(stepsOf(runOf(finds(anomaly), script, { messages })).join(" ")).not.toContain("twice");
  const earlier = messages.map((message) => ({
    ...message,
    sent: message.sent - 5e9,
    arrived: message.arrived - 5e9,
  }));
  expect(stepsOf(runOf(finds(anomaly), script, { messages: earlier })).join(" ")).toContain("twice");
});

it("states a checker's inference as one explanation", () => {
  const run = runOf(finds({ name: "lost element", witness: [0], facts: { element: 1, inferred: true } }), [
    op(1, "n1", "add", 1),
  ]);
  expect(storyOf(run)?.headline).toMatch(/^Wrong response: one explanation is that/);
});

it.each([
  ["a probe", event(1.5, "n2", "seen-leading", { term: 2 }), false],
  ["a logged promotion", event(1.5, "n2", "logged", { event: "become-leader" }), true],
])("knows whether %s is an election", (_, second, isElection) => {
  const trace = [event(0, "n1", "seen-leading", { term: 1 }), second];
  const steps = stepsOf(runOf(set, [op(1, "n1", "add", 1), op(2, "n2", "read", null, [])], { trace }));
  expect(steps.some((text) => text.includes("leader"))).toBe(isElection);
});
