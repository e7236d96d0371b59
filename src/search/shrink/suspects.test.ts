import { expect, it } from "vitest";
import type { Run } from "../../../core/runner/run.ts";
import { Neighbours } from "./suspects.ts";

const failure = { checker: "set", anomaly: "lost element" };
const blocks = Array.from({ length: 10 }, (_, line) => ({
  file: "a.js",
  line,
  column: 0,
  endLine: line,
  endColumn: 9,
}));
let made = 0;

function runOf(validity: string, lines: readonly number[], functions = ["add", "read"], starts = 1): Run {
  const anomalies = [{ name: failure.anomaly }];
  return {
    result: {
      validity,
      faults: [{ fault: "kill", starts }],
      traceHash: `${made++}`,
      verdicts: [{ checker: "set", validity, anomalies }],
    },
    history: { client: functions.map((f) => ({ f })) },
    coverage: [{ blocks, counts: Uint32Array.from(blocks, ({ line }) => Number(lines.includes(line))) }],
  } as unknown as Run;
}

/** The lines that are suspect among `times` runs of each kind. */
function suspects(times: number, ...kinds: Parameters<typeof runOf>[]): number[] | undefined {
  const neighbours = new Neighbours();
  for (let i = 0; i < times; i++) for (const kind of kinds) neighbours.add(runOf(...kind));
  return neighbours
    .suspects(runOf(...(kinds[0] as Parameters<typeof runOf>)), failure)
    ?.blocks.map(({ block }) => block.line);
}

it("names the lines that ran in all failing runs and in few passing ones", () => {
  expect(suspects(5, ["invalid", [0, 1, 2]], ["invalid", [0, 2]], ["valid", [0]])).toEqual([2]);
  expect(suspects(8, ["invalid", [1, 2]], ["valid", [1]], ["valid", []], ["valid", []])).toEqual([2, 1]);
});

it("names none for few runs, many lines, or passing runs that prove nothing", () => {
  expect(suspects(9, ["invalid", [0, 1]], ["valid", [0], undefined, 0])).toBeUndefined();
  expect(suspects(2, ["invalid", [0, 1]], ["valid", [0]])).toBeUndefined();
  expect(suspects(9, ["invalid", [0, 1, 2, 3, 4, 5, 6, 7]], ["valid", [0]])).toBeUndefined();
  expect(suspects(9, ["invalid", [0, 1]], ["valid", [0], ["add"]], ["unknown", [0]])).toBeUndefined();
});
