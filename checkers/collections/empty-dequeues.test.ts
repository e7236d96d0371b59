import { expect, it } from "vitest";
import { Budget } from "../../core/checker.ts";
import { parseHistory } from "../../core/history/notation.ts";
import { withEmptyDequeues } from "./empty-dequeues.ts";
import { queue } from "./queue.ts";
import { unorderedQueue } from "./total-queue.ts";

const check = (text: string, fifo = true) =>
  withEmptyDequeues(fifo ? queue : unorderedQueue, fifo).check(parseHistory(text), new Budget(0));
const enqueue = (value: number) => `0 invoke enqueue ${value}\n0 ok enqueue\n`;
const dequeue = (value: number | null) => `1 invoke dequeue\n1 ok dequeue ${value}\n`;
const browse = (...values: number[]) => `2 invoke browse\n2 ok browse [${values}]\n`;
const [EMPTY, OTHER] = [dequeue(null), "3 invoke dequeue\n"];
const [UNKNOWN, FAILED] = ["3 info dequeue ! timeout\n", "3 fail dequeue ! aborted\n"];

it.each([
  ["before the enqueue", EMPTY + enqueue(1) + dequeue(1), false],
  ["during the enqueue", `0 invoke enqueue 1\n${EMPTY}0 ok enqueue\n${dequeue(1)}`, false],
  ["while another takes the element", `${enqueue(1) + OTHER + EMPTY}3 ok dequeue 1`, false],
  ["after a loss", enqueue(1) + EMPTY + browse(), false],
  ["while one that fails may hide the element", enqueue(1) + OTHER + EMPTY + FAILED + browse(1), false],
  ["after one of unknown outcome", enqueue(1) + OTHER + UNKNOWN + EMPTY + browse(1), false],
  ["after one that failed", enqueue(1) + OTHER + FAILED + EMPTY + browse(1), true],
  [
    "with more elements than are hidden",
    enqueue(1) + enqueue(2) + OTHER + UNKNOWN + EMPTY + browse(1, 2),
    true,
  ],
  ["before the element is taken", enqueue(1) + EMPTY + dequeue(1), true],
])("checks an empty dequeue %s", (_, text, isWrong) => {
  expect(check(text).anomalies.map(({ name }) => name)).toEqual(isWrong ? ["false empty dequeue"] : []);
});

it("names the empty dequeues of an unordered queue, which must deliver something to pass", () => {
  expect(check(enqueue(1) + EMPTY + dequeue(1) + browse(), false)).toMatchObject({
    validity: "valid",
    notCompared: [{ what: "empty dequeues" }],
  });
  expect(check(enqueue(1) + EMPTY + browse(1), false).validity).toBe("unknown");
});
