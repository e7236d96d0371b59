import { expect, it } from "vitest";
import type { ClusterEvent } from "../../../core/cluster.ts";
import { spanOf } from "../../../core/history/fault-spans.ts";
import { whileHeld } from "../../../core/timeline/holds.ts";
import { describeStalls } from "./stalls.ts";

const PLACE = { call: "fsync", in: "main.save" };
const TRACE: ClusterEvent[] = [
  { time: 1e9, node: "n2", kind: "thread-held", detail: { hold: 0, ...PLACE, source: "log.go:7" } },
  { time: 2e9, node: "n3", kind: "thread-held", detail: { hold: 1, ...PLACE, isCallback: true } },
  { time: 3.1e9, node: "n2", kind: "thread-released", detail: { hold: 0 } },
];

it("says where each thread stood still, and for how long", () => {
  expect(describeStalls(TRACE)).toEqual([
    "n2's thread stood still for 2.1 s before fsync in main.save, log.go:7",
    "n3's callback was held back until the run ended at fsync in main.save",
  ]);
});

it("narrows a stall to the node and the time of its hold", () => {
  const span = { ...spanOf("stall", { time: 0, index: 0, value: null }, 9e9), nodes: ["n1", "n2"] };
  expect(whileHeld(span, TRACE)).toMatchObject({ nodes: ["n2"], from: 1e9, until: 3.1e9 });
});
