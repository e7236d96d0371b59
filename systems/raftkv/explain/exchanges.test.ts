import { describe, expect, it } from "vitest";
import { parseHistory } from "../../../core/history/notation.ts";
import type { MessageRecord } from "../../../core/result.ts";
import { Exchanges } from "./exchanges.ts";

/** Process 0 gives up its first read at 3 s, and begins the second in that moment. */
const { client } = parseHistory(`
  1s 0@n1 invoke read(x)
  3s 0@n1 fail   read(x) ! timeout
  3s 0@n1 invoke read(y)
  5s 0@n1 ok     read(y) 1`);
const [first, second] = client as [(typeof client)[0], (typeof client)[0]];

function request(what: string, sent: number, more: Partial<MessageRecord> = {}): MessageRecord {
  return { from: "clients", to: "n1", what, sent: sent * 1e9, arrived: sent * 1e9 + 1, process: 0, ...more };
}

function answer(asked: number, arrived: number, more: Partial<MessageRecord> = {}): MessageRecord {
  const times = { asked: asked * 1e9, sent: arrived * 1e9 - 1, arrived: arrived * 1e9 };
  return { from: "n1", to: "clients", what: "range: revision 1", process: 0, ...times, ...more };
}

describe("what an operation sent", () => {
  const [early, late, next] = [request("range", 1), request("range", 2), request("range", 3)];
  const gaveUp = request("give-up", 2);

  it("is in order, and neither of another process nor of the next operation", () => {
    const other = request("range", 1.5, { process: 1 });
    const exchanges = new Exchanges({ messages: [late, other, gaveUp, early, next] });
    expect(exchanges.requestsOf(first)).toEqual([early, late]);
    expect(exchanges.requestsOf(second)).toEqual([next]);
  });
});

describe("what an operation was answered", () => {
  it("is what reached its process until it ended", () => {
    const [page, last] = [answer(3, 4), answer(4, 5)];
    const messages = [
      answer(1, 2.5, { arrived: null }),
      answer(3, 3.5, { process: 1 }),
      page,
      last,
      answer(3, 6),
    ];
    const exchanges = new Exchanges({ messages });
    expect(exchanges.answersTo(first)).toEqual([]);
    expect(exchanges.answersTo(second)).toEqual([page, last]);
    expect(exchanges.lastAnswerTo(second)).toBe(last);
  });

  it("did not end it if it ended later", () => {
    expect(new Exchanges({ messages: [answer(3, 4)] }).lastAnswerTo(second)).toBeUndefined();
  });

  it("may belong to a request of an earlier operation, at the same node", () => {
    const asked = request("range", 1);
    const beside = [
      request("give-up", 1),
      request("range", 1, { to: "n2" }),
      request("put", 1, { process: 1 }),
    ];
    const exchanges = new Exchanges({ messages: [...beside, asked, request("range", 3)] });
    expect(exchanges.requestOf(answer(1, 5))).toBe(asked);
    expect(exchanges.requestOf(answer(2, 5))).toBeUndefined();
  });
});
