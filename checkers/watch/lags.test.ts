import { expect, it } from "vitest";
import { Budget } from "../../core/checker.ts";
import { parseHistory } from "../../core/history/notation.ts";
import { watchChecker } from "./checker.ts";

const WATCHES = [{ key: "a", end: "", start: 0, filters: [] }];
const open = (time: string, fields = {}) =>
  `${time} 0 invoke watch ${JSON.stringify({ watches: WATCHES, until: 0, ...fields })}`;
const heard = (time: string, ...responses: object[]) =>
  `${time} 0 ok watch ${JSON.stringify({ watches: [{ responses, ended: "" }] })}`;
const failed = (time: string) => `${time} 0 fail watch ! no response`;
const put = (time: string, revision: number) =>
  `${time} 1 invoke put {"key":"a","value":"${revision}"}\n${time} 1 ok put {"revision":${revision}}`;

const event = { type: "put", key: "a", value: "3", revision: 3, created: 2, version: 2 };
const DELIVERY = { kind: "events", at: 0, revision: 3, events: [event] };
const RESUMING = { resumes: 2 };

it.each([
  ["fails without a response", [failed("5s")], 3_000, 1],
  ["stays open without a response", [heard("5s")], 3_000, 1],
  ["fails in every attempt", [failed("5s"), open("5s", RESUMING), failed("9s")], 7_000, 1],
  [
    "delivers only in its second attempt",
    [failed("5s"), open("5s", RESUMING), heard("6s", DELIVERY), open("6s", RESUMING), failed("9s")],
    3_000,
    0,
  ],
])("counts the wait of a watch that %s, once", (_, rest, ms, overdue) => {
  const history = parseHistory([put("0s", 2), open("1s"), put("2s", 3), ...rest].join("\n"));
  const { evidence } = watchChecker.check(history as never, new Budget(0));
  expect(evidence).toMatchObject({ delays: [[ms, 1]], overdue });
});

function evidenceOf(...lines: string[]) {
  return watchChecker.check(parseHistory(lines.join("\n")) as never, new Budget(0)).evidence;
}
const LASTING = { lifetime: 8e9 };
const denied = (time: string) =>
  `${time} 0 ok watch ${JSON.stringify({ watches: [{ responses: [], ended: "denied", endedAt: 0 }] })}`;

it.each([
  ["fails", [failed("1s"), put("2s", 3)], 7_000],
  ["is ended", [denied("1s"), put("2s", 3)], 7_000],
  ["gets no response until the history ends", [put("2s", 3)], 18_000],
  ["is ended, and later replaced", [denied("1s"), put("2s", 3), open("4s"), heard("5s")], 2_000],
])("counts the wait of a watch that %s at once, and is never resumed", (_, rest, ms) => {
  const evidence = evidenceOf(put("0s", 2), open("1s", LASTING), ...rest, "20s 2 invoke read");
  expect(evidence).toMatchObject({ delays: [[ms, 1]], overdue: 1 });
});

it.each([
  ["was never confirmed", "1010ms", {}],
  ["was confirmed late", "2s", { dueFrom: 2e9 }],
])("charges a watch that %s for no write that may have preceded it", (_, time, fields) => {
  const output = JSON.stringify({ watches: [{ responses: [], ended: "stopped", ...fields }] });
  const evidence = evidenceOf(put("0s", 2), open("1s"), put(time, 3), `5s 0 ok watch ${output}`);
  expect(evidence).toMatchObject({ delays: [], overdue: 0 });
});

it("charges the store for no time in which a broken watch only waited for its turn to resume", () => {
  const lost = `3s 0 ok watch ${JSON.stringify({ watches: [{ responses: [], ended: "lost", endedAt: 1.5e9 }] })}`;
  const opened = open("1s", { ...LASTING, willResume: true });
  const lines = [put("0s", 2), opened, put("2s", 3), lost, put("4s", 4), "20s 2 invoke read"];
  expect(evidenceOf(...lines)).toMatchObject({ delays: [[500, 1]] });
});
