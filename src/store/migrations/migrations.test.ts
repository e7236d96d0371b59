/** The old data of which tests/stored/testdata has no sample. */
import { expect, it } from "vitest";
import { declaredIn } from "../../../core/history/declared.ts";
import { NEMESIS } from "../../../core/history/op.ts";
import { outagesOf } from "../../../core/timeline/node-outages.ts";
import { nightFrom1, trialFrom1 } from "./nights.ts";
import { trackedFrom1 } from "./outcomes.ts";
import { currentEvent, currentTrace } from "./runs.ts";
import { studyFrom1, studyFrom2 } from "./studies.ts";

it.each([
  ["mine", { wholeNodes: true, cut: ["n1>n2"] }, { effect: "cut" }],
  ["mine", { wholeNodes: true }, { effect: "down" }],
  ["pause", { wholeNodes: true }, { effect: "paused" }],
  ["kill", { wholeNodes: false }, {}],
])("the start of %s with %j declares %j", (fault, value, declaration) => {
  const event = currentEvent({ index: 0, time: 0, process: NEMESIS, type: "ok", f: `start-${fault}`, value });
  expect(declaredIn(fault, event.value)).toEqual(declaration);
});

it("leaves the values of clients alone", () => {
  const event = { index: 0, time: 0, process: 0, type: "ok", f: "read", value: { bites: 1 } };
  expect(currentEvent(event)).toBe(event);
});

it("a pause is an outage only in a trace that says when pauses end", () => {
  const [pause, resume] = ["pause", "resume"].map((kind, time) => ({ time, node: "n1", kind, detail: {} }));
  expect(outagesOf({ trace: currentTrace([pause]) })).toEqual([]);
  expect(outagesOf({ trace: currentTrace([pause, resume]) })).toMatchObject([{ from: 0, until: 1 }]);
});

it("all lost time of a starved machine counts as stalled, unless the trace tells the two apart", () => {
  const trace = [{ lost: 5 }, { lost: 5, stalled: 1 }].map((detail) => ({ kind: "starved", detail }));
  expect(currentTrace(trace).map(({ detail }) => detail.stalled)).toEqual([5, 1]);
});

it("a trial counts the injections of a fault, and names the kind of its disk fault", () => {
  const scope = { checked: [{ kind: "fault", what: "bit-flip", count: 75 }], notCompared: [], notTried: [] };
  const faults = [{ fault: "bit-flip", starts: 2, bites: 75 }];
  const seen = [{ violations: [], traits: { faults: ["disk", "kill"] } }];
  expect(trialFrom1({ status: "invalid", scope, faults, seen })).toMatchObject({
    scope: { checked: [{ count: 2, unit: "injections" }] },
    faults: [{ hits: 75 }],
    injections: 2,
    seen: [{ traits: { faults: ["disk-damage", "kill"] } }],
  });
});

it("a night claims nothing for a test without a verdict, and keeps its doubt about the build", () => {
  const tested = { kind: "plan", faults: ["kill"], checkers: ["set"] };
  const notTried = [{ what: "kill in test a", why: "never took effect" }];
  const stored = {
    cells: [{ id: "a", valid: 0, invalid: 0, tested }],
    scope: { checked: [], notCompared: [], notTried },
    unbuilt: ["dist/server.js"],
  };
  expect(nightFrom1(stored)).toMatchObject({
    cells: [{ tested: { faults: [], checkers: [], guarantees: [] } }],
    scope: { notCompared: [{ detail: "dist/server.js" }], notTried: [{ what: 'kill in the test "a"' }] },
  });
});

it("a finding keeps what only one release has said of it", () => {
  const stored = {
    needs: "a kill",
    acceptanceGaps: ["a gap"],
    evidence: { neighbours: { tried: 3, all: 4 } },
  };
  expect(trackedFrom1(stored)).toMatchObject({
    conditions: { needed: "", untested: "a kill" },
    caveat: expect.stringMatching(/a gap.*3 of 4/),
  });
});

it("a study says by its own ratings which configurations keep its limits", () => {
  const rated = [
    ["best", "valid"],
    ["bad", "valid"],
    ["bad", "invalid"],
    ["doubtful", "valid"],
  ].map(([standing, validity]) => ({ standing, readings: [{ validity }] }));
  const stored = { study: { margin: 5, limits: { latency: 9 } }, rated };
  const keep = (study: object) => studyFrom1(study).rated.map(({ keepsLimits }) => keepsLimits);
  expect(keep(stored)).toEqual([true, false, undefined, undefined]);
  // This release has stored `keepsLimits` wherever its runs had decided that.
  expect(keep({ ...stored, times: [] })).toEqual(Array(4).fill(undefined));
});

it("a study keeps as remarks the figures that it has no field for", () => {
  const outages = [
    { fault: "pause", injections: 4, interruptions: 1, unobserved: 2, typical: 1, longest: 1 },
  ];
  const own = {
    setting: "ticks=5",
    network: "lan",
    upperBounds: { outage: 5.6812 },
    load: { misdirected: 0.25 },
    outages,
  };
  const { rated, remarks } = studyFrom2({ study: { goal: "outage" }, rated: [own] });
  expect(remarks).toEqual([
    "With ticks=5 on lan, outage was at most 5.68.",
    "With ticks=5 on lan, 25% of the requests went to a node that was down.",
    "With ticks=5 on lan, pause showed an outage in 1 of 4 cases, and gave no data in 2.",
  ]);
  expect(rated[0].outages).toEqual([
    { fault: "pause", injections: 4, typical: 1, longest: 1, isLowerBound: true, isTypicalLowerBound: true },
  ]);
});
