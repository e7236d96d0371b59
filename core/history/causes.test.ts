import { expect, it } from "vitest";
import { causesIn, type Question } from "./causes.ts";
import { declaredIn, declaring } from "./declared.ts";
import { History } from "./history.ts";
import { type Json, NEMESIS, type Op } from "./op.ts";

function historyOf(...calls: [time: number, f: string, value: Json, error?: string][]): History {
  const events = calls.flatMap(([time, f, value, error]) => [
    { time, type: "invoke", f, value: null },
    { time, f, value, ...(error ? { type: "info", error } : { type: "ok" }) },
  ]);
  return new History(events.map((event, index) => ({ ...event, index, process: NEMESIS }) as Op));
}

it("finds the faults of a time, a node, a link and an effect", () => {
  const causes = causesIn(
    historyOf(
      [10, "start-crash", { nodes: ["n1"], declared: { effect: "down" } }],
      [12, "start-partition", { cut: ["n2>n3"] }],
      [14, "heal-partition", null],
      [20, "heal-crash", null],
      [30, "start-gremlin", null, "exit 1"],
      [40, "heal-all", null],
    ),
  );
  const names = (question: Question) => causes(question).map(({ fault }) => fault);
  expect(names({ from: 0, until: 9 })).toEqual([]);
  expect(names({ from: 15, until: 25 })).toEqual(["crash"]);
  expect(names({ from: 0, until: 25, node: "n3" })).toEqual(["partition"]);
  expect(names({ from: 0, until: 25, link: ["n3", "n2"] })).toEqual(["partition"]);
  expect(names({ from: 0, until: 25, link: ["n1", "n2"] })).toEqual(["crash"]);
  expect(names({ from: 0, until: 25, effects: ["down", "paused"] })).toEqual(["crash"]);
  // A start that has failed names no victims, and lasts until a heal.
  expect(names({ from: 35, until: 36, node: "n3", effects: ["cut"] })).toEqual(["gremlin"]);
  expect(names({ from: 41, until: 50 })).toEqual([]);
});

it("reads back any declaration under any name, from any evidence", () => {
  for (const name of ["kill", "clock", "mine"])
    for (const effect of [undefined, "down", "degraded"] as const)
      for (const needs of [[], ["clocks"]] as const)
        for (const evidence of [null, "done", [1], { nodes: ["n1"] }])
          expect(declaredIn(name, declaring({ name, effect, needs }, evidence))).toEqual({
            effect,
            needs: needs.length > 0 ? needs : undefined,
          });
});

it("gives a start without a declaration that of the stock fault", () => {
  expect(declaredIn("pause", {})).toEqual({ effect: "paused" });
});
