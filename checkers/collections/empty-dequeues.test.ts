import { expect, it } from "vitest";
import { Budget } from "../../core/checker.ts";
import { parseHistory } from "../../core/history/notation.ts";
import { seededRandom } from "../../core/runtime/random.ts";
import { specifications } from "../catalogue/catalogue.ts";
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

const checkModel = (model: string, text: string) =>
  specifications
    .find(({ name }) => name === model)
    ?.checker({ nilIsUnknown: false, init: null })
    .check(parseHistory(text), new Budget(10_000));

it.each([
  ["before the element is taken", enqueue(1) + EMPTY + dequeue(1), true],
  ["although the element never comes out", enqueue(1) + EMPTY, true],
  ["as a drain", `${enqueue(1)}1 invoke drain\n1 ok drain []\n${dequeue(1)}`, true],
  [
    "while one element replaces another",
    `${enqueue(1) + OTHER + enqueue(2) + dequeue(1)}3 ok dequeue null\n${dequeue(2)}`,
    true,
  ],
  [
    "between two elements",
    `${enqueue(1) + OTHER + dequeue(1) + enqueue(2)}3 ok dequeue null\n${dequeue(2)}`,
    false,
  ],
  ["after one of unknown outcome", enqueue(1) + OTHER + UNKNOWN + EMPTY, false],
  [
    "after a drain of unknown outcome",
    `${enqueue(1) + enqueue(2)}3 invoke drain\n3 info drain ! timeout\n${EMPTY}`,
    false,
  ],
])("checks an empty dequeue %s under the model queue", (_, text, isWrong) => {
  expect(checkModel("queue", text)?.anomalies.map(({ name }) => name)).toEqual(
    isWrong ? ["false empty dequeue"] : [],
  );
});

it.each([
  ["queue", enqueue(1) + OTHER + EMPTY + FAILED + dequeue(1)],
  ["total-queue", enqueue(1) + EMPTY + browse(1)],
])("names the empty dequeues that the model %s lets pass, also with keys", (model, text) => {
  for (const each of [text, text.replace(/enqueue|dequeue|browse/g, "$&(k)")]) {
    const verdict = checkModel(model, each);
    expect(verdict?.validity).toBe("valid");
    expect(verdict?.notCompared?.map(({ what }) => what)).toContain("empty dequeues");
  }
});

it("convicts an empty dequeue exactly if the model fifo-queue does, where every operation succeeds", () => {
  const random = seededRandom(1);
  const answers = new Set<boolean>();
  for (let round = 0; round < 500; round++) {
    const [elements, lines] = [[] as number[], [] as string[]];
    const running = new Map<number, { f: string; result?: string }>();
    for (let step = 1; step < 30 || running.size > 0; step++) {
      const process = random.below(3);
      const call = running.get(process);
      if (call === undefined && step < 30) {
        const f = random.chance(0.5) ? `enqueue ${step}` : "dequeue";
        running.set(process, { f });
        lines.push(`${process} invoke ${f}`);
      } else if (call?.result !== undefined) {
        running.delete(process);
        lines.push(`${process} ok ${call.f} ${call.result}`);
      } else if (call?.f === "dequeue")
        call.result = String(random.chance(0.3) ? null : (elements.shift() ?? null));
      else if (call !== undefined) {
        elements.push(Number(call.f.split(" ")[1]));
        call.result = "";
      }
    }
    const text = lines.join("\n");
    const isWrong = checkModel("fifo-queue", text)?.validity === "invalid";
    answers.add(isWrong);
    expect(checkModel("queue", text)?.validity === "invalid", text).toBe(isWrong);
  }
  expect(answers.size).toBe(2);
});
