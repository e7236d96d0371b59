import { describe, expect, it } from "vitest";
import type { ClusterEvent } from "../../../core/cluster.ts";
import { faultSpans } from "../../../core/history/fault-spans.ts";
import { parseHistory } from "../../../core/history/notation.ts";
import type { MessageRecord } from "../../../core/result.ts";
import { doubleReigns } from "../../../reports/explain/leadership.ts";
import { Beliefs, reigns } from "./leadership.ts";

const SECOND = 1e9;

/** "3 n1 leader 2": at 3 s n1 becomes leader of term 2. */
function trace(text: string): ClusterEvent[] {
  return text
    .trim()
    .split("\n")
    .map((line) => {
      const [time, node, role, term] = line.trim().split(" ");
      const kind =
        role === "crash" || role === "power-lost" || role?.startsWith("process-") ? role : `become-${role}`;
      return { time: Number(time) * SECOND, node: node as string, kind, detail: { term: Number(term) } };
    });
}

const reign = (events: ClusterEvent[], messages: MessageRecord[] = []) =>
  reigns({ trace: events, messages }, [], 100 * SECOND);

describe("a reign", () => {
  it("ends when the node takes another role, crashes, or the run is over", () => {
    const all = reign(
      trace(`
        1 n1 leader 2
        2 n2 candidate 3
        3 n1 follower 3
        3 n2 leader 3
        5 n2 crash 0
        6 n3 leader 4`),
    );
    expect(all.map(({ node, until, end }) => [node, until / SECOND, end])).toEqual([
      ["n1", 3, "gave up"],
      ["n2", 5, "ended"],
      ["n3", 100, "end of run"],
    ]);
  });

  it("ends with its process, whoever ended that", () => {
    const all = reign(trace("1 n1 leader 2\n4 n1 process-ended\n6 n1 process-started\n9 n1 candidate 3"));
    expect(all).toMatchObject([{ until: 4 * SECOND, end: "taken down" }]);
  });

  it("ends when a fault takes the process down, but not when it is merely frozen", () => {
    const spans = faultSpans(
      parseHistory(`
        2s nemesis invoke start-pause {}
        2s nemesis ok     start-pause {"nodes":["n1"]}
        4s nemesis invoke start-kill {}
        4s nemesis ok     start-kill {"nodes":["n1","n3"]}
      `),
    );
    const [first] = reigns({ trace: trace("1 n1 leader 2"), messages: [] }, spans, 9 * SECOND);
    expect(first).toMatchObject({ until: 4 * SECOND, end: "taken down" });
  });

  it("ends with the last message of the leader, where messages were seen", () => {
    const message = (what: string, sent: number): MessageRecord => ({
      from: "n1",
      to: "n2",
      what,
      sent: sent * SECOND,
      arrived: null,
    });
    const messages = [
      message("vote for me, term 2", 0),
      message("heartbeat, term 2", 3),
      message("append 4..6, term 2", 5),
      message("has 9, term 3", 50),
    ];
    expect(reign(trace("1 n1 leader 2"), messages)[0]).toMatchObject({
      until: 5 * SECOND,
      end: "fell silent",
    });
    expect(reign(trace("1 n1 leader 2"), messages.slice(0, 1))[0]?.end).toBe("end of run");
    // Who is cut off has nobody to send one to.
    const cut = faultSpans(
      parseHistory(`
        6s nemesis invoke start-partition {}
        6s nemesis ok     start-partition {"cut":["n1>n2","n2>n1"]}
      `),
    );
    const gaveUp = reigns({ trace: trace("1 n1 leader 2\n9 n1 follower 2"), messages }, cut, 100 * SECOND);
    expect(gaveUp[0]).toMatchObject({ until: 9 * SECOND, end: "gave up" });
  });
});

it("finds two leaders at once, the older term first", () => {
  const all = reign(
    trace(`
      1 n1 leader 2
      4 n2 leader 3
      6 n1 follower 3
      7 n3 leader 4
      7 n2 follower 4`),
  );
  expect(
    doubleReigns(all).map(({ older, newer, from, until }) => [older.node, newer.node, from, until]),
  ).toEqual([["n1", "n2", 4 * SECOND, 6 * SECOND]]);
});

describe("belief", () => {
  const events = trace(`
    1 n1 leader 2
    1 n2 follower 2
    4 n2 candidate 3
    5 n3 leader 3
    6 n2 follower 3`);
  const beliefs = new Beliefs({ trace: events, messages: [] }, reign(events));

  it.each([
    ["n2", 0.5, undefined],
    ["n9", 5, undefined],
    ["n1", 9, { role: "leader", term: 2, leader: "n1", orphaned: false }],
    ["n2", 1, { role: "follower", term: 2, leader: "n1", orphaned: false }],
    ["n2", 4.5, { role: "candidate", term: 3, leader: undefined, orphaned: false }],
    ["n2", 6, { role: "follower", term: 3, leader: "n3", orphaned: false }],
  ] as const)("of %s at %d s", (node, second, expected) => {
    expect(beliefs.of(node, second * SECOND)).toEqual(expected);
  });

  it("of a node that starts again is that it follows, and its leader may have ended", () => {
    const restarted = trace(`
      1 n1 leader 2
      1 n2 follower 2
      3 n1 process-ended
      5 n1 process-started`);
    const after = new Beliefs({ trace: restarted, messages: [] }, reign(restarted));
    expect(after.of("n2", 2 * SECOND)).toMatchObject({ leader: "n1", orphaned: false });
    expect(after.of("n2", 4 * SECOND)).toMatchObject({ leader: "n1", orphaned: true });
    expect(after.of("n1", 6 * SECOND)).toMatchObject({ role: "follower", term: 2 });
  });

  it("of a node that starts again knows no leader until it hears from one", () => {
    const restarted = trace(`
      1 n1 leader 2
      1 n2 follower 2
      4 n2 process-ended
      5 n2 process-started`);
    const beat = (second: number) => ({
      from: "n1",
      to: "n2",
      what: "heartbeat (committed: 3), term 2",
      sent: second * SECOND,
      arrived: second * SECOND,
    });
    const since = (time: number, ...beats: readonly number[]) =>
      new Beliefs({ trace: restarted, messages: beats.map(beat) }, reign(restarted)).of("n2", time * SECOND)
        ?.restarted;
    expect(since(6, 2, 7)).toBe(5 * SECOND);
    expect(since(8, 2, 7)).toBeUndefined();
    // What was said before is not kept in a long run.
    expect(since(6, 7)).toBeUndefined();
  });

  it("of a node that starts again after its leader has ended is that it knows no other", () => {
    const restarted = (time: number): number | undefined => {
      const events = trace(`
        1 n1 leader 2
        1 n2 follower 2
        ${time} n2 process-started
        3 n1 process-ended
        5 n3 leader 3
        6 n2 follower 3`).sort((a, b) => a.time - b.time);
      const beliefs = new Beliefs({ trace: events, messages: [] }, reign(events));
      expect(beliefs.of("n2", 6 * SECOND)?.restarted).toBeUndefined();
      return beliefs.of("n2", 5 * SECOND)?.restarted;
    };
    expect(restarted(2)).toBeUndefined();
    expect(restarted(3)).toBe(3 * SECOND);
    expect(restarted(4)).toBe(4 * SECOND);
  });

  it("of a node that is down is what it believed until the first of its ends", () => {
    const killed = trace(`
      1 n1 process-started
      1 n1 leader 2
      3 n1 process-ended
      4 n1 power-lost
      5 n1 process-started
      6 n1 process-ended`);
    const after = new Beliefs({ trace: killed, messages: [] }, reign(killed));
    expect(after.of("n1", 2 * SECOND)).toMatchObject({ role: "leader", downSince: undefined });
    expect(after.of("n1", 4 * SECOND)).toMatchObject({ role: "leader", downSince: 3 * SECOND });
    expect(after.of("n1", 5 * SECOND)).toMatchObject({ role: "follower", downSince: undefined });
    expect(after.of("n1", 6 * SECOND)).toMatchObject({ role: "follower", downSince: 6 * SECOND });
  });

  it("names no leader for a term that two nodes won", () => {
    const both = trace(`
      1 n1 leader 2
      2 n2 leader 2
      3 n3 follower 2`);
    expect(
      new Beliefs({ trace: both, messages: [] }, reign(both)).of("n3", 4 * SECOND)?.leader,
    ).toBeUndefined();
  });
});
