import { expect, it } from "vitest";
import { Budget } from "../../core/checker.ts";
import { parseHistory } from "../../core/history/notation.ts";
import { checkAll } from "../../core/result/compose.ts";
import { seededRandom } from "../../core/runtime/random.ts";
import { guess } from "./recognition.ts";

function verdictOf(...lines: string[]) {
  const history = parseHistory(lines.join("\n"));
  const checker = guess(history)?.checker({ nilIsUnknown: false, init: null });
  return checkAll(checker ? [checker] : [], history, new Budget(0))[0];
}

const write = (value: number) => `0 invoke write ${value}\n0 ok write ${value}`;
const lost = (value: number) => `${100 + value} invoke write ${value}`;
const watch = (process: number, revision: number, log: readonly number[], f = "final-watch") =>
  `${process} invoke ${f}\n${process} ok ${f} ${JSON.stringify({ revision, log })}`;
const three = [0, 1, 2].map(write);

it.each([
  ["a gap", [...three, watch(1, 4, [0, 2])], "missed event"],
  [
    "a missing end at the same revision",
    [...three, watch(1, 4, [0, 1, 2]), watch(2, 4, [0, 1])],
    "missed event",
  ],
  [
    "a value again in the next watch",
    [...three, watch(1, 3, [0, 1], "watch"), watch(1, 4, [1, 2])],
    "duplicate event",
  ],
  ["an order against real time", [...three, watch(1, 4, [0, 2, 1])], "event out of order"],
  [
    "two orders of indefinite writes",
    [lost(0), lost(1), watch(1, 3, [0, 1]), watch(2, 3, [1, 0])],
    "event out of order",
  ],
  ["a value that nobody wrote", [write(0), watch(1, 3, [0, 9])], "phantom event"],
  ["a failed write", ["0 invoke write 0\n0 fail write 0 ! no", watch(1, 2, [0])], "phantom event"],
  [
    "the client's own complaint",
    [write(0), "1 invoke watch\n1 fail watch null ! nonmonotonic-watch", watch(1, 2, [0])],
    "event out of order",
  ],
])("finds %s", (_, lines, anomaly) => {
  expect(verdictOf(...lines)?.anomalies.map(({ name }) => name)).toEqual([anomaly]);
});

it.each([
  ["a watcher that has not caught up", [...three, watch(1, 4, [0, 1, 2]), watch(2, 3, [0, 1])], "unknown"],
  ["watchers that all stay silent", [...three, watch(1, 0, [])], "unknown"],
  ["values that are written twice", [write(0), write(0), watch(1, 3, [0, 0])], "unknown"],
  [
    "a process that starts again after a crash",
    [
      ...three,
      watch(1, 3, [0, 1], "watch"),
      "1 invoke watch\n1 info watch null ! crash",
      watch(6, 4, [0, 1, 2]),
    ],
    "valid",
  ],
  [
    "a process that resumes after a crash",
    [
      ...three,
      watch(1, 3, [0, 1], "watch"),
      "1 invoke watch\n1 info watch null ! crash",
      watch(6, 4, [2]),
      watch(2, 4, [0, 1, 2]),
    ],
    "valid",
  ],
])("does not convict %s", (_, lines, validity) => {
  expect(verdictOf(...lines)?.validity).toBe(validity);
});

it("passes the logs of a correct store, and convicts any loss, repetition or swap in one of them", () => {
  const random = seededRandom(1);
  for (let i = 0; i < 300; i++) {
    const lines = [write(0), write(1)];
    const applied = [0, 1];
    const late: number[] = [];
    for (let value = 2; value < 9; value++) {
      const isAcknowledged = random.chance(0.6);
      lines.push(isAcknowledged ? write(value) : lost(value));
      (isAcknowledged ? applied : late).push(value);
      if (random.chance(0.4)) applied.push(...late.splice(random.below(late.length + 1), 1));
    }
    const watcher = (process: number, log: readonly number[]) => {
      const cut = random.below(applied.length);
      return [
        watch(process, cut + 1, log.slice(0, cut), "watch"),
        watch(process, applied.length + 1, log.slice(cut)),
      ];
    };
    const at = random.below(applied.length - 1);
    const [a, b] = applied.slice(at) as [number, number];
    const wrong = applied.toSpliced(at, 2, ...random.pick([[a], [b], [a, a, b], [a, b, a], [b, a]]));
    expect(verdictOf(...lines, ...watcher(1, applied), ...watcher(2, applied))?.validity).toBe("valid");
    const [first, second] = random.chance(0.5) ? [applied, wrong] : [wrong, applied];
    expect(verdictOf(...lines, ...watcher(1, first), ...watcher(2, second))?.validity).toBe("invalid");
  }
});

it.each([
  ["stopped listening", [watch(2, 2, [0], "watch"), write(1)]],
  ["crashed", [watch(2, 2, [0], "watch"), write(1), "2 invoke watch\n2 info watch null ! timeout"]],
])("names a watcher that %s before the last write", (_, lines) => {
  expect(verdictOf(write(0), watch(1, 2, [0], "watch"), ...lines, watch(1, 3, [1]))).toMatchObject({
    validity: "valid",
    notCompared: [{ what: "whether 1 of 2 watchers stalled" }],
  });
});
