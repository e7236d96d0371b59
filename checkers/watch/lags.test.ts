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
