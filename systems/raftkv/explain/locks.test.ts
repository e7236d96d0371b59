import { describe, expect, it } from "vitest";
import type { ClusterEvent } from "../../../core/cluster.ts";
import { parseHistory } from "../../../core/history/notation.ts";
import type { MessageRecord } from "../../../core/result.ts";
import { Exchanges } from "./exchanges.ts";
import { tellQueue } from "./locks.ts";

describe("the queue of a lock", () => {
  const event = (seconds: number, kind: string, key: string, revision: number): ClusterEvent => ({
    time: seconds * 1e9,
    node: "n1",
    kind,
    detail: { key, revision },
  });
  const waits = event(2, "lock-waits", "l/c", 4);
  const granted = event(5, "lock-granted", "l/c", 4);
  const request = { from: "clients", to: "n1", what: "lock", sent: 1.5e9, arrived: 1.6e9, process: 0 };
  /** Of process 0, which got the lock with token 4 at 5 s; `before` is what others had done. */
  const told = (
    trace: readonly ClusterEvent[],
    {
      before = "",
      fence = 4,
      messages = [],
    }: { before?: string; fence?: number; messages?: readonly MessageRecord[] } = {},
  ) => {
    const history = parseHistory(`${before}
      1s 0@n1 invoke acquire(l) {"ttl":2}
      6s 0@n1 ok     acquire(l) {"ownership":"l/c","fence":${fence}}`);
    const operation = history.client.find(({ process }) => process === 0);
    return operation === undefined
      ? []
      : tellQueue({ history, trace }, new Exchanges({ messages }), operation).map(({ sentence }) => sentence);
  };

  it("is told of whoever did not have to wait, if another held the lock", () => {
    const before = '100ms 1@n2 invoke acquire(l)\n900ms 1@n2 ok acquire(l) {"ownership":"l/a","fence":2}';
    expect(told([granted], { before })[0]).toContain("without making it wait. Process 1, with token 2");
    expect(told([granted])).toEqual([]);
  });

  it("is told of whoever got it at once, but had lost its key", () => {
    const deleted = { ...waits, kind: "carried-out", detail: { index: 11, changed: "deleted l/c" } };
    expect(told([deleted, granted], { fence: 0 })[0]).toMatch(
      /No key was ahead of it in the queue, .* deleted on n1 by entry 11/,
    );
  });

  it("names who had left it by giving up", () => {
    const before = "100ms 1@n2 invoke acquire(l)\n900ms 1@n2 fail acquire(l) ! gave up";
    const ended = { ...waits, kind: "carried-out", detail: { revision: 5, process: 1, asked: 0.8e9 } };
    const trace = [
      event(1, "lock-waits", "l/b", 3),
      waits,
      ended,
      event(4, "lock-freed-by-lease", "l/b", 5),
      granted,
    ];
    expect(told(trace, { before })[0]).toContain("that of process 1, who had given up waiting");
  });

  it("is told to whoever waited for the lock, with the last one to leave", () => {
    expect(told([waits, granted])).toEqual([
      "Process 0 had waited for the lock (with a key of revision 4, its token), and n1 gave it the lock at 5.000 s.",
    ]);
    expect(told([waits, granted], { messages: [request] })[0]).toContain(
      "had asked n1 for the lock at 1.500 s, had to wait (with a key of revision 4, its token), and n1 gave it the lock at 5.000 s.",
    );
    const left = event(4, "lock-freed-by-lease", "l/b", 5);
    expect(told([waits, left, granted])[0]).toContain(
      "after n1 had learnt at 4.000 s that the lease of whoever was before it had ended",
    );
    expect(told([event(1, "lock-waits", "l/b", 3), waits, left, granted])[0]).toContain(
      "after n1 had learnt at 4.000 s that the key of token 3 had left the queue",
    );
  });

  it("may have lost the waiter's own key, which is not that of one before it", () => {
    const [lost] = told([waits, event(4, "lock-freed-by-lease", "l/c", 5), granted], { fence: 0 });
    expect(lost).toContain("Its own key was gone");
    expect(lost).not.toContain("had learnt");
    expect(told([waits, granted])[0]).not.toContain("own key");
  });

  it("is not spoken of where nobody waited", () => {
    expect(told([granted])).toEqual([]);
  });

  it("names a holder who was still before, but none that had let go of the lock or lost it", () => {
    const holder = `
      0s 1@n2 invoke acquire(l) {"ttl":2}
      0s 1@n2 ok     acquire(l) {"ownership":"l/a","fence":2}`;
    const ahead = "Process 1, with token 2, was still before it";
    expect(told([waits, granted], { before: holder })[0]).toContain(ahead);
    const released = `${holder}
      1s 1@n2 invoke release(l)`;
    const lost = event(3, "lock-freed-by-lease", "l/a", 5);
    expect(told([waits, granted], { before: released })[0]).not.toContain("before it");
    expect(told([waits, lost, granted], { before: holder })[0]).not.toContain("still before it");
    expect(told([waits, granted], { before: holder.replace('"fence":2', '"fence":5') })[0]).not.toContain(
      "before it",
    );
  });
});
