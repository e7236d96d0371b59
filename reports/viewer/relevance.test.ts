import { expect, it } from "vitest";
import { parseHistory } from "../../core/history/notation.ts";
import { relevanceOf } from "./relevance.ts";

const history = parseHistory(`9s 0@api invoke charge {"id":"id-1"}\n10s 0@api ok charge null`);

/** Each is "ms from>to request = response". Gives the requests that `pick` chooses. */
function chosen(pick, ...exchanges) {
  const messages = exchanges.flatMap((line, exchange) => {
    const [, ms, from, to, what, answer] = /^(\d+) (\w+)>(\w+) (.*?)(?: = (.*))?$/.exec(line);
    const decoded = { protocol: "http", operation: what.split(" ")[0], exchange };
    const sent = Number(ms) * 1e6;
    const request = { from, to, what, sent, arrived: sent + 1, decoded: { ...decoded, role: "request" } };
    const response = { from: to, to: from, what: answer, sent: sent + 5e6, arrived: sent + 6e6 };
    return answer === undefined
      ? [request]
      : [request, { ...response, decoded: { ...decoded, role: "response" } }];
  });
  const result = { phases: { load: 0, recovery: 20e9 } };
  const relevance = relevanceOf({ messages, history, result }, history.client);
  return messages
    .filter((message) => message.decoded.role === "request" && pick(relevance, message))
    .map(({ sent }) => sent / 1e6);
}

it("takes regular requests for polling, until the response changes", () => {
  const polls = [0, 100, 200, 300, 400].map((ms) => `${ms} worker>queue POP = nil`);
  const work = [0, 130, 150, 400].map((ms) => `${ms + 1} worker>db ADD = 1`);
  const isRoutine = (relevance, message) => relevance.isRoutine(message);
  expect(chosen(isRoutine, ...polls, "500 worker>queue POP = job", ...work)).toEqual([300, 400]);
  const final = [21_000, 23_000].flatMap((ms) => [
    `${ms} clients>api GET = 1`,
    `${ms + 1} api>db SELECT = 1`,
  ]);
  expect(chosen(isRoutine, ...final)).toEqual([23_000, 23_001]);
});

it("relates what has a value of the witness, or passed its node meanwhile", () => {
  const exchanges = [
    "1 worker>queue POP = id-1",
    "2 worker>queue POP = id-12",
    "9500 api>db A = 1",
    "9600 worker>db B = 1",
  ];
  expect(chosen((relevance, message) => relevance.isRelated(message), ...exchanges)).toEqual([1, 9_500]);
});

it("marks a request without a response", () => {
  const exchanges = [
    "1 api>pay POST 1 = ok",
    "50 api>pay POST 2",
    "900 api>pay POST 2 = ok",
    "2 api>db A = 1",
    "70 api>db A = 1",
  ];
  expect(chosen(({ unanswered }, message) => unanswered.has(message), ...exchanges)).toEqual([50]);
});
