import { expect, it } from "vitest";
import { Budget, type Checker } from "../../core/checker.ts";
import { History } from "../../core/history/history.ts";
import { type Json, NEMESIS, type Op } from "../../core/history/op.ts";
import { SECOND } from "../../core/runtime/runtime.ts";
import { watchChecker } from "./checker.ts";
import { copyChecker } from "./copies.ts";

function op(second: number, process: number, node: string | undefined, f: string, input: Json, output: Json) {
  return [
    { time: second * SECOND, process, node, f, type: "invoke", value: input },
    { time: second * SECOND + 1_000, process, node, f, type: "ok", value: output },
  ];
}

function fault(from: number, until: number, evidence: object, effect?: string) {
  const declared = effect === undefined ? {} : { effect };
  return [
    ...op(from, NEMESIS, undefined, "start-mine", null, { ...evidence, declared }),
    ...op(until, NEMESIS, undefined, "heal-mine", null, {}),
  ];
}

const put = (second: number, node: string, revision: number) =>
  op(second, revision, node, "put", { key: "k", value: `v${revision}` }, { revision });

function look(second: number, continues: boolean, responses: Json[], ended = "", more = {}) {
  const request = {
    key: "k",
    end: "",
    start: 0,
    previous: false,
    progress: false,
    fragment: false,
    filters: [],
  };
  const input = { watches: [request], lifetime: 0, ask: [], until: 0, continues, keep: true };
  return op(second, 0, "n1", "watch", input, { watches: [{ responses, ended, ...more }] });
}

const response = (kind: string, revision: number, events: Json[] = []) => ({
  ...{ kind, at: 0, revision, events, fragment: false, compactRevision: 0 },
});
const event = { type: "put", key: "k", value: "v2", created: 2, revision: 2, version: 1 };

/** A watch on n1 is opened at 10 s and delivers a write at 12 s. It lacks the write that n1 acknowledges at 20 s. */
const WATCH = [
  ...look(10, false, [response("created", 1)]),
  ...put(11, "n2", 2),
  ...look(12, true, [response("events", 2, [event])]),
  ...put(20, "n1", 3),
];
/** The same for a copy. */
const copy = (second: number, revision: number) =>
  op(second, 0, "n1", "look", null, { revision, entries: [] });
const COPY = [...copy(10, 1), ...put(11, "n2", 2), ...copy(12, 2), ...put(20, "n1", 3)];

function outcomeOf(checker: object, events: readonly { time: number }[]): string {
  const sorted = events.toSorted((a, b) => a.time - b.time).map((each, index) => ({ ...each, index }) as Op);
  const { anomalies, excused } = (checker as Checker).check(new History(sorted), new Budget(0));
  return anomalies[0]?.name ?? (excused?.[0]?.checked === 0 ? "excused" : "fine");
}

it.each<[string, string, { time: number }[]]>([
  ["no fault", "stalled watch", []],
  ["a crash of its node", "excused", fault(14, 15, { nodes: ["n1"] }, "down")],
  ["a crash of its node before it was opened", "stalled watch", fault(4, 5, { nodes: ["n1"] }, "down")],
  ["a crash of another node", "stalled watch", fault(14, 15, { nodes: ["n2"] }, "down")],
  ["a peer that stays down", "stalled watch", fault(14, 70, { nodes: ["n2"] }, "down")],
  ["a service that stays down", "excused", fault(14, 70, { nodes: ["broker"] }, "down")],
  ["a short pause of its node", "stalled watch", fault(14, 25, { nodes: ["n1"] }, "paused")],
  ["a long pause of its node", "excused", fault(21, 45, { nodes: ["n1"] }, "paused")],
  ["a short cut between nodes", "stalled watch", fault(14, 25, { cut: ["n1>n2"] }, "cut")],
  ["a short cut from the clients", "excused", fault(14, 15, { cut: ["n1>clients"] }, "cut")],
  ["a short delay", "stalled watch", fault(14, 15, { nodes: ["n1"] }, "degraded")],
  ["a fault on its node that declares no effect", "excused", fault(14, 15, { nodes: ["n1"] })],
  ["an operator's action that names no node", "stalled watch", fault(14, 15, { instant: true })],
])("a silence of 40 s with %s: %s", (_, outcome, faults) => {
  expect(outcomeOf(watchChecker, [...WATCH, ...faults, ...look(60, true, [])])).toBe(outcome);
  expect(outcomeOf(copyChecker, [...COPY, ...faults, ...copy(60, 2)])).toBe(outcome);
});

it.each<[string, string, { time: number }[]]>([
  ["no fault", "stalled watch", []],
  ["a crash of that node", "excused", fault(14, 15, { nodes: ["n2"] }, "down")],
  ["a long pause of that node", "excused", fault(21, 45, { nodes: ["n2"] }, "paused")],
  ["a crash of a third node", "stalled watch", fault(14, 15, { nodes: ["n3"] }, "down")],
])("a silence after a redirect to another node, with %s: %s", (_, outcome, faults) => {
  const last = look(60, true, [], "", { redirectedTo: ["n2"] });
  expect(outcomeOf(watchChecker, [...WATCH, ...faults, ...last])).toBe(outcome);
});

it("a cut lasts until its heal has completed", () => {
  const events = fault(19, 20, { cut: ["n2>n1"] }, "cut");
  const slowHeal = events.map((each, i) => (i === 3 ? { ...each, time: 55 * SECOND } : each));
  expect(outcomeOf(watchChecker, [...WATCH, ...slowHeal, ...look(60, true, [])])).toBe("excused");
});

it("a watch may be silent for less than the limit, also before its end, or without writes", () => {
  expect(outcomeOf(watchChecker, [...WATCH, ...look(49, true, [])])).toBe("fine");
  expect(outcomeOf(watchChecker, [...WATCH.slice(0, -2), ...look(60, true, [])])).toBe("fine");
  expect(outcomeOf(watchChecker, [...WATCH, ...look(49, true, [], "reset")])).toBe("fine");
});

it("the silence before the end of a watch counts, and is excused only if the time of that end is unknown", () => {
  const outcome = (...last: Parameters<typeof look>) => outcomeOf(watchChecker, [...WATCH, ...look(...last)]);
  const canceled = (second: number) => [{ ...response("canceled", 3), at: (second - 60) * SECOND }];
  expect(outcome(60, true, [], "stopped")).toBe("stalled watch");
  expect(outcome(60, true, canceled(59), "no leader")).toBe("stalled watch");
  expect(outcome(60, true, canceled(30), "no leader")).toBe("fine");
  expect(outcome(60, true, [], "reset")).toBe("excused");
});

it("a stall stays a violation if the event arrives later, since a prefix of the history has shown it", () => {
  const late = response("events", 3, [{ ...event, value: "v3", revision: 3, version: 2 }]);
  expect(outcomeOf(watchChecker, [...WATCH, ...look(60, true, [late])])).toBe("stalled watch");
});
