import { describe, expect, it } from "vitest";
import type { ClusterEvent } from "../../../core/cluster.ts";
import { parseHistory } from "../../../core/history/notation.ts";
import type { Json } from "../../../core/history/op.ts";
import type { MessageRecord } from "../../../core/result.ts";
import { event } from "../../../reports/testdata/trace.ts";
import { parsePlan } from "../../plan.ts";
import { type Mistake, mayBeOld, mistakeOf, tellAssurance, tellMixup, tellPages } from "./clients.ts";
import { Exchanges } from "./exchanges.ts";
import { Journeys } from "./operation-traces.ts";

/** Arrives a tenth of a second later. */
function request(what: string, sent: number, to = "n1", process = 0): MessageRecord {
  return { from: "clients", to, what, sent: sent * 1e9, arrived: (sent + 0.1) * 1e9, process };
}

function answer(what: string, asked: number, sent: number, arrived: number): MessageRecord {
  const times = { asked: asked * 1e9, sent: sent * 1e9, arrived: arrived * 1e9 };
  return { from: "n1", to: "clients", what, process: 0, ...times };
}

/** What the client did wrong in the last operation of a history. */
function mistake(text: string, ...messages: readonly MessageRecord[]): Mistake | undefined {
  const history = parseHistory(text);
  return mistakeOf({ history, trace: [] }, new Exchanges({ messages }), history.client.at(-1)!);
}

describe("a client that asks again for data that may be old", () => {
  const read = `
    1s 0@n1 invoke read(x)
    9s 0@n1 ok     read(x) 1`;
  const weaker = request("serializable range", 3, "n2");

  it("made a mistake, whether or not it gave up the first request", () => {
    const found = mistake(read, request("range", 1), request("give-up", 3), weaker);
    expect(found?.time).toBe(3e9);
    expect(found?.sentence).toBe(
      "Process 0's read had got no answer from n1 by 3.000 s, 2.0 s after it was sent. Then its client sent n2 another request (serializable range), which unlike the first may be answered with old data, and passed off the answer to that as the one to the first.",
    );
    expect(mistake(read, request("range", 1), weaker)).toEqual(found);
  });

  it("made none if that was what it had wanted, or if it had got its answer", () => {
    expect(mistake(read, request("serializable range", 1), weaker)).toBeUndefined();
    expect(
      mistake(read, request("range", 1), answer("range: revision 1", 1, 2, 2.5), weaker),
    ).toBeUndefined();
  });

  it("made none if it gave up for good, asked for the newest again, or if it was another who asked", () => {
    const first = [request("range", 1), request("give-up", 3)];
    expect(mistake(read, ...first)).toBeUndefined();
    expect(mistake(read, ...first, request("range", 3, "n2"))).toBeUndefined();
    expect(mistake(read, ...first, request("serializable range", 3, "n1", 1))).toBeUndefined();
  });
});

describe("a client that sends a write twice", () => {
  const write = `
    1s 0@n1 invoke write(x) 1
    9s 0@n1 fail   write(x) 1 ! connection refused`;

  it("made a mistake, as only the last outcome is reported", () => {
    const twice = [request("put", 1), request("put", 3, "n2")];
    expect(mistake(write, ...twice)?.sentence).toBe(
      "Process 0's write had got no answer from n1 by 3.000 s, 2.0 s after it was sent. Then its client tried the same put on n2 a second time, and reported only what became of the second. The first may have taken effect all the same.",
    );
    expect(mistake(write.replace(/fail.*/, "ok write(x)"), ...twice)?.sentence).toContain(
      "and reported only what the second was answered.",
    );
  });

  it("is said to have lost its connection only if its node went down between the two", () => {
    const history = parseHistory(write);
    const exchanges = new Exchanges({ messages: [request("put", 1), request("put", 3)] });
    const downAt = (seconds: number, node: string) =>
      mistakeOf({ history, trace: [event(seconds, node, "process-ended")] }, exchanges, history.client[0]!)
        ?.sentence;
    expect(downAt(2, "n1")).toContain("n1 had gone down at 2.000 s");
    for (const other of [downAt(0.5, "n1"), downAt(4, "n1"), downAt(2, "n2")])
      expect(other).not.toContain("down");
  });

  it("made none if the first had been refused, or if the second is another request", () => {
    const first = request("put", 1);
    expect(mistake(write, first, answer("too old", 1, 1.5, 2), request("put", 3))).toBeUndefined();
    expect(mistake(write, first, request("range", 3), request("txn", 4))).toBeUndefined();
    expect(mistake(write, first, request("put", 3, "n1", 1))).toBeUndefined();
    expect(mistake(write, first, request("put", 10))).toBeUndefined();
  });
});

it("a client may take a late answer to an earlier request for that to a later one", () => {
  const reads = `
    1s 0@n1 invoke read(x)
    2s 0@n1 fail   read(x) ! timeout
    3s 0@n1 invoke read(y)
    4s 0@n1 ok     read(y) 1`;
  const requests = [request("range", 1), request("range", 3)];
  const found = mistake(reads, ...requests, answer("range: revision 1", 1, 3.5, 4));
  expect(found?.time).toBe(4e9);
  expect(found?.sentence).toContain(
    "What process 0's client took for the answer to its read of y was n1's late answer to its read of x of 1.000 s, for which it had given up waiting at 2.000 s.",
  );
  expect(mistake(reads, ...requests, answer("range: revision 1", 3, 3.5, 4))).toBeUndefined();
  // A connection that was held up delivers both at once.
  const both = [3, 1].map((asked) => answer("range: revision 1", asked, 3.5, 4));
  expect(mistake(reads, ...requests, ...both)).toBeUndefined();
  // A watch goes on from one operation to the next.
  const watches = reads.replace(/read\([xy]\)/g, "watch");
  expect(mistake(watches, ...requests, answer("watch: events of revision 1", 1, 3.5, 4))).toBeUndefined();
});

describe("a node that answers a write with the outcome of another", () => {
  const history = parseHistory(`
    1s 1@n1 invoke write(x) 5
    2s 0@n1 invoke cas(x) [1, 2]
    4s 0@n1 ok     cas(x) true`);
  const told = (what: string, trace: readonly ClusterEvent[] = [], asked = "txn"): string => {
    const exchanges = new Exchanges({ messages: [request(asked, 2), answer(what, 2, 3, 4)] });
    const known = { exchanges, journeys: new Journeys({ trace }) };
    return tellMixup({ history, trace }, known, history.client[1]!).join(" ");
  };
  /** Carried out at 3 s, when n1 answered, unless said otherwise. */
  const entry = (index: number, did: string, more: { [field: string]: Json } = {}, node = "n1", time = 3) =>
    event(time, node, "carried-out", { index, term: 1, did, ...more });
  const own = { process: 0, asked: 2e9 };
  const other = { process: 1, asked: 1e9 };

  it("is known by the entry that it carried out in that moment", () => {
    const mixedUp =
      "What n1 answered to process 0's cas of 2.000 s, at 3.000 s, is the outcome of another request: of entry 7, process 1's write of 1.000 s";
    expect(told("txn: revision 1", [entry(7, "txn", other)])).toBe(`${mixedUp}.`);
    const later = entry(8, "txn", own, "n1", 3.5);
    expect(told("txn: revision 1", [entry(7, "txn", other), later])).toBe(
      `${mixedUp}; the cas of 2.000 s itself is entry 8.`,
    );
    expect(told("txn: revision 1", [entry(7, "txn", own)])).toBe("");
  });

  it("may have forgotten in a restart whose the other was", () => {
    const trace = [entry(7, "txn", other, "n2", 1.5), event(2.5, "n1", "process-started"), entry(7, "txn")];
    expect(told("txn: revision 1", trace)).toMatch(
      /of entry 7, process 1's write of 1\.000 s\. n1 had been asked for that older one before it was started again at 2\.500 s, carried it out now from its log, and took it for the new request all the same\.$/,
    );
  });

  it("is known by the kind of its answer if no entry is", () => {
    expect(told("lease-revoke: revision 1")).toBe(
      "What n1 answered to process 0's cas of 2.000 s, at 3.000 s, is the outcome of another request: its client had sent a txn, and got the answer to a lease-revoke.",
    );
    const trace = [
      event(1.5, "n1", "recovered", { last: 7 }),
      entry(7, "lease-revoke"),
      entry(8, "lease-revoke"),
    ];
    expect(told("lease-revoke: revision 1", trace)).toContain(
      "carried out entry 7, a lease-revoke that it had been asked for before its restart",
    );
  });

  it("is not suspected of an answer that fits, of an error, or of a read", () => {
    expect(told("txn: revision 1")).toBe("");
    expect(told("txn: revision 1", [entry(7, "txn")])).toBe("");
    expect(told("lease not found")).toBe("");
    expect(told("txn: revision 1", [], "range")).toBe("");
  });
});

it("is told of a state that it took several requests to fetch, at different revisions", () => {
  const { client } = parseHistory("1s 0@n1 invoke backup\n5s 0@n1 ok backup");
  const told = (second: string, revision: number): string[] => {
    const messages = [
      request("range", 1),
      answer("range: revision 7", 1, 2, 2.1),
      request(second, 3),
      answer(`range: revision ${revision}`, 3, 4, 5),
    ];
    return tellPages(new Exchanges({ messages }), client[0]!);
  };
  expect(told("range at revision 7", 8)).toEqual([
    expect.stringContaining(
      "Process 0's backup took 2 requests, each a range with a limit. Request 1 asked for no revision, and was answered at 2.000 s, when n1 was at revision 7. Request 2 asked for revision 7, and was answered at 4.000 s, when n1 was at revision 8.",
    ),
  ]);
  expect(told("range", 8)[0]).toContain("Request 2 asked for no revision");
  expect(told("range", 7)).toEqual([]);
});

it("an answer may be old if the request that it belongs to allowed that", () => {
  const { client } = parseHistory("1s 0@n1 invoke read(x)\n5s 0@n1 ok read(x) 1");
  const requests = [request("range", 1), request("serializable range", 2)];
  const old = (asked: number): boolean =>
    mayBeOld(
      new Exchanges({ messages: [...requests, answer("range: revision 7", asked, 4, 5)] }),
      client[0]!,
    );
  expect([old(1), old(2)]).toEqual([false, true]);
});

describe("how a node knew that its answer was up to date", () => {
  const { client } = parseHistory(`
    1s 0@n1 invoke read(x)
    3s 0@n1 ok     read(x) 1`);
  interface Circumstances {
    readonly what?: string;
    readonly readMode?: "safe" | "lease";
    /** The term that n1 led. */
    readonly led?: number | undefined;
    readonly trace?: readonly ClusterEvent[];
  }
  /** n1 was asked at 2 s. */
  const told = (
    answered: number,
    { what = "range", readMode = "safe", led, trace = [] }: Circumstances,
    ...more: readonly MessageRecord[]
  ): string[] => {
    const asked = { ...request(what, 1), arrived: 2e9 };
    const messages = [asked, answer("range: revision 1", 1, answered, 3), ...more];
    const run = { trace, messages, plan: parsePlan({ raftkv: { readMode } }) };
    const nodes = ["n1", "n2", "n3"];
    const known = { nodes, journeys: new Journeys({ trace }), exchanges: new Exchanges({ messages }), led };
    return tellAssurance(run, client[0]!, known);
  };

  it("not at all, if it answered at once; unless old data had been asked for", () => {
    expect(told(2, { led: 2 })).toEqual([
      "n1 answered process 0's read as soon as the request arrived, without a word from another node: a leader has to hear from a majority first, and a follower from the leader, or it may not know the newest state.",
    ]);
    expect(told(2.5, { led: 2 })).toEqual([]);
    expect(told(2, { led: 2, what: "serializable range" })).toEqual([]);
  });

  it("not at all, if it led and had committed nothing of its term yet", () => {
    const committed = (node: string, term: number): ClusterEvent[] => [
      event(1.5, node, "first-commit-of-term", { term }),
    ];
    const hasty = "before it had committed any entry of that term";
    expect(told(2.5, { led: 2, trace: committed("n1", 1) })[0]).toContain(hasty);
    expect(told(2.5, { led: 2, trace: committed("n1", 2) })).toEqual([]);
    expect(told(2.5, { trace: committed("n1", 1) })).toEqual([]);
  });

  it("not at all, if it led and had not come as far as the read index", () => {
    const at = (index: number, allowed = 2.5) =>
      told(2.5, {
        led: 2,
        trace: [event(2, "n1", "carried-out", { index }), event(allowed, "n1", "read-allowed", { index: 9 })],
      });
    expect(at(8)[0]).toMatch(/the read index 9; .* only to entry 8/);
    for (const other of [at(9), at(8, 2.6)]) expect(other).toEqual([]);
  });

  it("not at all, if it led and took a read index below what it had committed", () => {
    const given = (index: number) =>
      told(2.5, {
        led: 2,
        trace: [
          event(1, "n1", "entries-committed", { index }),
          event(2.5, "n1", "read-allowed", { index: 9 }),
        ],
      });
    expect(given(10)[0]).toContain("the read index 9, though it had itself committed entry 10");
    expect(given(9)).toEqual([]);
  });

  it("not at all, if it led and went by a heartbeat from before it was asked", () => {
    const upon = (sent: number) =>
      told(
        2.5,
        { led: 2 },
        { from: "n1", to: "n2", what: "heartbeat, term 2", sent: sent * 1e9, arrived: 2.2e9 },
        { from: "n2", to: "n1", what: "alive, term 2", sent: 2.2e9, arrived: 2.5e9 },
      );
    expect(upon(1.9)[0]).toMatch(/a heartbeat of 1\.900 s, from before .* must not join/);
    expect(upon(2)).toEqual([]);
  });

  describe("by a leader's lease", () => {
    /** A heartbeat, and its answer a tenth of a second later. */
    const beat = (node: string, seconds: number): MessageRecord[] => {
      const [sent, heard] = [seconds * 1e9, (seconds + 0.05) * 1e9];
      return [
        { from: "n1", to: node, what: "heartbeat, term 2", sent, arrived: heard },
        { from: node, to: "n1", what: "alive, term 2", sent: heard, arrived: (seconds + 0.1) * 1e9 },
      ];
    };
    const early = [...beat("n2", 0.5), ...beat("n3", 0.7)];
    const words = [...early, ...beat("n2", 1.2), ...beat("n3", 1.95)];
    const leased = { readMode: "lease", led: 2 } as const;

    it("which is as old as the last word of a majority, and may be over", () => {
      expect(told(2, leased, ...words)[1]).toMatch(
        /had answered by then was of 1\.200 s, 800 ms before.* after 900 ms \(an election timeout less one tick.*\): by the clock alone, it might still have held\.$/,
      );
      expect(told(2, leased, ...early)[1]).toMatch(
        /of 0\.700 s.*: it had to end by 1\.600 s, .* 400 ms later\.$/,
      );
    });

    it("of which nothing more is known without heartbeats of its term, and which only a leader has", () => {
      const byLease =
        "n1 answered process 0's read as soon as the request arrived, by the lease that a leader has from a majority of the nodes.";
      expect(told(2, leased)).toEqual([byLease]);
      expect(told(2, { ...leased, led: 3 }, ...words)).toEqual([byLease]);
      expect(told(2, { readMode: "lease" }, ...words)[0]).toContain("without a word");
    });

    it("which is worth nothing once it hands over its office", () => {
      const begun = (term: number): ClusterEvent[] => [event(1.9, "n1", "transfer-started", { term, to: 2 })];
      const handover = "But at 1.900 s n1 had begun to hand over its office";
      expect(told(2, { ...leased, trace: begun(2) }).at(-1)).toContain(handover);
      expect(told(2, { ...leased, trace: begun(1) })).toHaveLength(1);
    });
  });

  it("by what its leader had told it", () => {
    const reply = (asked: number): MessageRecord => ({
      from: "n3",
      to: "n1",
      what: "read-index-response 9, term 2",
      sent: 2.15e9,
      arrived: 2.2e9,
      asked: asked * 1e9,
    });
    const reached = (index: number) => ({ trace: [event(2, "n1", "carried-out", { index })] });
    const asked = "n1 had asked n3 how far it must have come to answer process 0's read.";
    const rule = "It has to wait until it has carried out all up to there.";
    expect(told(2.2, {}, reply(2.1))).toEqual([
      `${asked} At 2.200 s it was told: up to entry 9; in that moment it answered. ${rule}`,
    ]);
    expect(told(2.5, {}, reply(2.1))).toEqual([
      `${asked} At 2.200 s it was told: up to entry 9; at 2.500 s it answered. ${rule}`,
    ]);
    expect(told(2.2, reached(9), reply(2.1))[0]).toMatch(
      /It had carried out all up to entry 9, so it did not answer too early\.$/,
    );
    expect(told(2.2, reached(8), reply(2.1))[0]).toMatch(/, but had come only to entry 8\.$/);
    const led = (index: number) =>
      told(2.2, { trace: [event(0.5, "n3", "carried-out", { index })] }, reply(2.1))[0];
    expect(led(10)).toContain("that read index was too low");
    expect(led(9)).not.toContain("too low");
    expect(told(2.1, {}, reply(2.05))).toEqual([]);
    expect(told(2.2, {}, reply(0.9))).toEqual([
      expect.stringContaining(
        "At 0.900 s n1 had asked n3 for a read index. Process 0's read reached n1 only after that, at 2.000 s, and yet was answered by the reply to that question (index 9, which arrived at 2.200 s)",
      ),
    ]);
  });
});
