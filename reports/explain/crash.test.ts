import { expect, it } from "vitest";
import { logsVerdict } from "../../cluster/services/log-patterns.ts";
import type { ClusterEvent } from "../../core/cluster.ts";
import { parseHistory } from "../../core/history/notation.ts";
import { parsePlan } from "../../systems/plan.ts";
import { event } from "../testdata/trace.ts";
import { NO_FAULT } from "./needs.ts";
import { storyOf } from "./story.ts";

const powerLoss = (seconds: number, node: string, files: string[]): ClusterEvent[] => [
  event(seconds, node, "power-lost", { lostPages: files.length, files, gone: [] }),
  event(seconds + 1, node, "process-started"),
];

function headline(trace: ClusterEvent[], seconds: number, reason = "SyntaxError"): string | undefined {
  const nodeEnds = [{ kind: "crash", node: "n2", time: seconds * 1e9, reason }];
  const result = { verdicts: [], nodeEnds };
  return storyOf({ history: parseHistory(""), trace, messages: [], result } as never)?.headline;
}

it("names the file that the crashed node lost, and not those of others", () => {
  const trace = [...powerLoss(1, "n1", ["a"]), ...powerLoss(1, "n2", ["b"]), ...powerLoss(1, "n3", ["c"])];
  expect(headline(trace, 2.1)).toMatch(/n2 .*SyntaxError.*its b lost a page/);
  expect(headline(powerLoss(1, "n1", ["a"]), 2.1)).not.toMatch(/lost/);
});

it.each([
  ["processes", ["b"], true],
  ["processes", [], false],
  ["simulated", ["b"], false],
])("says which syncs the disk cannot see, on %s after a loss of %j", (place, files, isSaid) => {
  const result = {
    verdicts: [],
    nodeEnds: [{ kind: "crash", node: "n2", time: 2.1e9, reason: "SyntaxError" }],
  };
  const run = { history: parseHistory(""), trace: powerLoss(1, "n2", files), messages: [], result };
  expect(storyOf({ ...run, plan: parsePlan({ place }) } as never)?.note.includes("syncfs")).toBe(isSaid);
});

it("prefers the file that the error names", () => {
  const trace = powerLoss(1, "n2", ["data/a", "data/b", "data/wal.0"]);
  expect(headline(trace, 2.1, "cannot open /srv/data/wal.0: bad checksum")).toMatch(/its data\/wal\.0 lost/);
});

it("names no file with which the node has since started well", () => {
  const twice = (again: number) => [...powerLoss(1, "n2", ["b"]), ...powerLoss(again, "n2", [])];
  expect(headline(twice(9), 10.1)).not.toMatch(/lost/);
  expect(headline(twice(2.05), 3.15)).toMatch(/its b lost/);
});

it("gives the crash a step if a wrong result is the finding", () => {
  const anomalies = [{ name: "x", guarantee: "g", explanation: "it broke", witness: [], time: 3e9 }];
  const result = {
    verdicts: [{ checker: "c", validity: "invalid", anomalies }],
    nodeEnds: [{ kind: "crash", node: "n2", time: 2.1e9, reason: "SyntaxError" }],
  };
  const run = { history: parseHistory(""), trace: powerLoss(1, "n2", ["b"]), messages: [], result };
  expect(storyOf(run as never)?.steps.map(({ text }) => text)).toContainEqual(
    expect.stringMatching(/n2 crashes .* its b lost/),
  );
});

it.each([
  ["SIGSEGV", ["decode", "main"], "Crash: n2 got SIGSEGV in decode"],
  ["SIGSEGV", [], "Crash: n2 got SIGSEGV"],
  ["SIGABRT", ["decode"], 'Crash: n2 ended with "last words" in decode'],
])("quotes the last words only of an abort: %s in %j", (signal, functions, expected) => {
  const nodeEnds = [{ kind: "crash", node: "n2", time: 1e9, reason: "last words", signal, functions }];
  const run = { history: parseHistory(""), trace: [], messages: [], result: { verdicts: [], nodeEnds } };
  expect(storyOf(run as never)?.headline).toBe(expected);
});

it.each([
  [undefined, "Detected on n1.", false],
  [0, "Detected on n1 at the start of the run.", true],
  [2e9, "Detected on n1 at 2.000 s.", false],
])("places a fatal log entry of the time %s before or after a fault only if it can", (time, step, isSaid) => {
  const verdicts = [logsVerdict([{ node: "n1", lines: 1, fatal: ["panic: closed twice"], times: [time] }])];
  const run = { history: parseHistory(""), trace: powerLoss(1, "n1", []), messages: [], plan: parsePlan({}) };
  const story = storyOf({ ...run, result: { verdicts, nodeEnds: [] } } as never);
  expect(story?.steps.map(({ text }) => text)).toContain(step);
  expect(story?.note.includes(NO_FAULT)).toBe(isSaid);
});

const EXITED =
  "ended by itself (exit code 1): Caused by: the store has an invalid checksum on its second page";

it("quotes only the words of a program, and not how it has ended", () => {
  expect(headline([], 1, EXITED)).toBe(
    'Crash: n2 ended with exit code 1: "Caused by: the store has an invalid checksum on its second page"',
  );
});

it.each([
  [[1], true],
  [[1, 3], false],
  [[], false],
])("names durableBoot for a crash after the power losses at %j: %s", (times, isSaid) => {
  const trace = times.flatMap((time) => powerLoss(time, "n2", ["b"]));
  const time = ((times.at(-1) ?? 0) + 2.1) * 1e9;
  const result = { verdicts: [], nodeEnds: [{ kind: "crash", node: "n2", time, reason: EXITED }] };
  const story = storyOf({ history: parseHistory(""), trace, messages: [], result } as never);
  expect(story?.note.includes("durableBoot")).toBe(isSaid);
});
