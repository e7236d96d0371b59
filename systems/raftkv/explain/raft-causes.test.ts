import { describe, expect, it } from "vitest";
import type { ClusterEvent } from "../../../core/cluster.ts";
import { History } from "../../../core/history/history.ts";
import type { MessageRecord } from "../../../core/result.ts";
import { event } from "../../../reports/testdata/trace.ts";
import { parsePlan } from "../../plan.ts";
import { reigns } from "./leadership.ts";
import { tellMoment, tellReasons } from "./raft-causes.ts";

function message(from: string, to: string, what: string, sent: number, arrived?: number): MessageRecord {
  return { from, to, what, sent: sent * 1e9, arrived: arrived === undefined ? null : arrived * 1e9 };
}

interface Rule {
  readonly name: string;
  readonly explanation?: string;
  readonly written?: number;
  readonly committed?: number;
}

function told(
  trace: readonly ClusterEvent[],
  [seconds, node, term, index = 0]: readonly [number, string, number, number?],
  { name, explanation = "", ...terms }: Rule,
  messages: readonly MessageRecord[] = [],
  readMode = "safe",
  faults: readonly string[] = [],
): string {
  const scene = { nodes: ["n1", "n2", "n3"], reigns: reigns({ trace, messages: [] }, [], 20e9) };
  const evidence = { time: seconds * 1e9, node, term, index, ...terms };
  const plan = parsePlan({ faults, raftkv: { readMode } });
  const run = { trace, messages, plan, history: new History([]) };
  return tellMoment(run, scene, evidence, { name, explanation }).join(" ");
}

describe("the moment in which a rule of raft broke", () => {
  const start = event(0, "n1", "process-started");
  const leads = event(2, "n1", "become-leader", { term: 2 });

  it("is told by what the node did in that step", () => {
    expect(told([leads], [2, "n1", 2], { name: "vote-kept" })).toBe(
      "It was seen at 2.000 s, when n1 became leader of term 2.",
    );
    const voted = event(3, "n2", "vote-granted", { term: 3, to: 3, pre: false });
    expect(told([leads, voted], [3, "n2", 3], { name: "vote-up-to-date" })).toContain(
      "It was seen at 3.000 s, when n2 gave its vote of term 3 to n3.",
    );
  });

  it("is told with the question that the rule counts from, if a read had been waiting", () => {
    const read = (since: string) =>
      told([leads], [3, "n1", 2, 8], {
        name: "read-linearizable",
        explanation: `index 9 had been committed before ${since}`,
      });
    expect(read("it asked for a read index for it once more")).toContain("n1 had asked for one once more");
    expect(read("that read reached it")).not.toContain("once more");
  });

  it("is told with who was elected without an entry that a voter had", () => {
    const won = (term: number, to: number) =>
      told(
        [event(3, "n2", "vote-granted", { term: 3, to }), event(4, "n3", "become-leader", { term })],
        [3, "n2", 3, 8],
        { name: "vote-up-to-date" },
      );
    expect(won(3, 3)).toContain("n3 became leader of term 3 at 4.000 s, without entry 8");
    expect(won(4, 3)).not.toContain("without entry");
    expect(won(3, 1)).not.toContain("without entry");
  });

  it("is told with what became of a vote that a node had sent word of and forgot", () => {
    const votes = [event(1, "n2", "vote-sent", { term: 2, to: "n1", isOwn: false })];
    const vote = { term: 2, vote: 1 };
    const [written, synced] = [event(0.8, "n2", "written", vote), event(0.9, "n2", "synced", vote)];
    const lost = (...gone: string[]) => event(2, "n2", "power-lost", { gone, lostPages: 1 });
    const forgot = (trace: readonly ClusterEvent[], faults: readonly string[] = [], sent = votes) =>
      told(
        [...trace, ...sent].sort((a, b) => a.time - b.time),
        [3, "n2", 1],
        { name: "promise-survives-restart" },
        [],
        "safe",
        faults,
      );
    const killed = [written, event(2, "n2", "process-ended")];
    expect(forgot(killed)).toMatch(
      /At 1\.000 s n2 had sent its vote of term 2 to n1\. It was killed at 2\.000 s.* or did not read it back\.$/,
    );
    expect(forgot(killed, ["disk-error"])).not.toContain("killed");
    expect(forgot(killed, [], [])).not.toContain("killed");
    expect(forgot([written, lost()])).toContain("still being written to its disk (since 0.800 s)");
    expect(forgot([written, synced, lost("wal/1.wal")])).toContain(
      "but not the directory with the file's name",
    );
    expect(forgot([written, synced, lost()])).toContain("its write for that had been synced at 0.900 s");
  });

  it("is told with where another entry was read from, if the node has just begun", () => {
    const begun = [event(1, "n2", "power-lost"), event(2, "n2", "process-started")];
    const matching = (...later: ClusterEvent[]) =>
      told([...begun, ...later], [4, "n2", 2], { name: "log-matching" });
    expect(matching(event(3, "n1", "restored"))).toContain(
      "n2 had been started again at 2.000 s, and had now read back what the loss of its power at 1.000 s had left of its log.",
    );
    expect(matching(event(3, "n2", "restored"))).not.toContain("read back");
  });

  it("is told with the leader from whom a node took what does not follow on from its own log", () => {
    const own = event(1, "n2", "written", { first: 7, last: 7, of: 1 });
    const trace = [event(0.5, "n3", "become-leader", { term: 1 }), own, leads];
    const matching = (what: string) =>
      told(trace, [5, "n2", 2, 8], { name: "log-matching" }, [message("n1", "n2", what, 4.9, 5)]);
    expect(matching("append 8..9, term 2")).toMatch(
      /n2 took entry \d+ from n1, .* Its own entry 7 had been written by n3 as leader of term 1, /,
    );
    expect(matching("append 80, term 2")).not.toContain("took that entry");
  });

  it("is told with when an entry had been cut off that is back", () => {
    const cut = event(3, "n2", "log-truncated", { from: 7, previousLast: 9 });
    const monotone = { name: "log-terms-monotone" };
    const again = event(4, "n2", "process-started");
    expect(told([cut], [5, "n2", 2, 8], monotone)).not.toContain("cut");
    const back = "n2 had cut entries 7 to 9 off its log at 3.000 s; after the restart entry 8 was back.";
    expect(told([cut, again], [5, "n2", 2, 8], monotone)).toMatch(new RegExp(`${back}$`));
    const anew = event(3, "n2", "written", { first: 7, last: 7, of: 2 });
    expect(told([cut, anew, again], [5, "n2", 2, 8], monotone)).toContain(`${back} The new entry 7`);
    expect(told([cut, again], [5, "n2", 2, 10], monotone)).not.toContain("cut");
  });

  it("is told by who led, if the node took no such step", () => {
    expect(told([leads], [5, "n1", 2], { name: "commit-durable" })).toBe(
      "It was seen at 5.000 s on n1, leader of term 2 since 2.000 s.",
    );
    expect(told([leads], [5, "n2", 2], { name: "log-matching" })).toBe(
      "It was seen at 5.000 s on n2, in term 2, led by n1.",
    );
    expect(told([leads], [5, "n2", 1], { name: "log-matching" })).toBe(
      "It was seen at 5.000 s on n2, in term 1. n1 had been elected for term 2 before, at 2.000 s.",
    );
  });

  it("is told by the message that the node got then, too", () => {
    const heartbeat = message("n1", "n2", "heartbeat, term 2", 4.9, 5);
    const messages = [
      { ...heartbeat, what: "hello" },
      { ...heartbeat, to: "n3" },
      { ...heartbeat, arrived: 5.1e9, what: "too late" },
      heartbeat,
    ];
    expect(told([leads], [5, "n2", 2], { name: "state-machine-safety" }, messages)).toBe(
      'It was seen at 5.000 s on n2, in term 2, led by n1, when "heartbeat, term 2" arrived from n1.',
    );
    const two = [heartbeat, { ...heartbeat, what: "append 3, term 2" }];
    expect(told([leads], [5, "n2", 2], { name: "state-machine-safety" }, two)).toMatch(/led by n1\.$/);
  });

  it("is not told by a message where states are compared", () => {
    const append = [message("n1", "n2", "append 3, term 2", 4.9, 5)];
    expect(told([leads], [5, "n2", 2, 3], { name: "equal-state" }, append)).toMatch(/led by n1\.$/);
  });

  it("says that a node took its own entry for committed on the word of one that did not know it", () => {
    const safety = (committed: number, ...confirmed: MessageRecord[]) =>
      told([leads], [5, "n2", 2, 8], { name: "state-machine-safety" }, [
        ...confirmed,
        message("n1", "n2", `heartbeat (committed: ${committed}), term 2`, 4.9, 5),
      ]);
    expect(safety(9)).toContain("n2 had another entry 8, and had never confirmed to n1 in term 2");
    expect(safety(9, message("n2", "n1", "has 7, term 2", 4))).toContain("never confirmed");
    expect(safety(9, message("n2", "n1", "has 8, term 2", 4))).not.toContain("confirmed to");
    expect(safety(7)).not.toContain("confirmed to");
  });

  it("says what the disk was at of a node that counted an entry too early", () => {
    const span = (first: number) => ({ first, last: first, of: 2 });
    const early = (...steps: ClusterEvent[]) =>
      told([event(1, "n2", "written", span(7)), ...steps], [5, "n2", 2, 8], { name: "acknowledge-durable" });
    const written = event(4, "n2", "written", span(8));
    expect(early()).toContain("n2 had not begun to write entry 8");
    expect(early(written, event(5, "n2", "synced", span(7)))).toMatch(
      /had begun to write entry 8 to its disk at 4\.000 s.* an earlier write, up to entry 7/,
    );
    expect(early(written, event(4.5, "n2", "synced", span(8)))).not.toContain("write entry 8");
    const cut = event(4.5, "n2", "log-truncated", { term: 2, from: 8, previousLast: 9 });
    expect(early(written, cut, event(4.6, "n2", "written", span(7)))).toContain(
      "n2 had appended entry 8, but had cut entries 8 to 9 off its log at 4.500 s",
    );
  });

  it("says when a new leader had cut off what it lacks", () => {
    const cut = (seconds: number, from: number, previousLast: number, node = "n1") =>
      event(seconds, node, "log-truncated", { term: 1, from, previousLast });
    const lacks = { name: "leader-completeness" };
    const cuts = [cut(0.5, 3, 9), cut(1, 5, 7), cut(1.2, 8, 9), cut(1.4, 5, 7, "n2"), leads, cut(3, 5, 7)];
    expect(told(cuts, [2, "n1", 2, 6], lacks)).toContain(
      "n1 had had an entry 6, and cut it off its log at 1.000 s.",
    );
    expect(told(cuts, [2, "n1", 2, 10], lacks)).not.toContain("cut it off");
  });

  it("says of a read that it was answered by a lease", () => {
    const stale = { name: "read-linearizable" };
    expect(told([leads], [5, "n1", 2], stale, [], "lease")).toMatch(
      /by its lease, .* not to elect another\.$/,
    );
    expect(told([leads], [5, "n1", 2], stale)).not.toContain("by its lease");
    expect(told([leads], [5, "n2", 2], stale, [], "lease")).not.toContain("by its lease");
    const handover = event(4, "n1", "transfer-started", { term: 2, to: 3 });
    expect(told([leads, handover], [5, "n1", 2], stale, [], "lease")).toContain(
      "But at 4.000 s n1 had begun to hand over its office",
    );
  });

  it("says of a read that nobody was asked whether the node still led", () => {
    const stale = (arrived: number, readMode = "safe") =>
      told(
        [leads],
        [5, "n1", 2],
        { name: "read-linearizable" },
        [message("clients", "n1", "range", 4.9, arrived)],
        readMode,
      );
    expect(stale(5)).toContain(
      "The read, sent at 4.900 s, had reached n1 in that very moment, at 5.000 s: it asked nobody",
    );
    expect(stale(4.95)).not.toContain("asked nobody");
    expect(stale(5, "lease")).not.toContain("asked nobody");
  });

  it("says whose entries met at one place", () => {
    const safety = { name: "state-machine-safety", written: 3, committed: 2 };
    const other = event(3, "n3", "become-leader", { term: 3 });
    expect(told([leads, other], [5, "n3", 3], safety)).toContain(
      "n3 had written the entry of term 3, as the leader of that term. The entry that was committed first is of n1, leader of term 2 since 2.000 s.",
    );
    const done = event(4, "n2", "carried-out", { index: 9, term: 2 });
    expect(told([leads, other, done], [5, "n3", 3, 9], safety)).toContain(
      "leader of term 2 since 2.000 s; n2 had carried it out by 5.000 s.",
    );
    expect(told([leads], [5, "n3", 3], safety)).not.toContain("had written");
  });

  it("says to whom a node had promised what its disk lost", () => {
    const has = (last: number, sent: number, from = "n2") =>
      message(from, "n1", `has ${last}, term 2`, sent, sent);
    const messages = [has(9, 1, "n3"), has(7, 2), has(8, 3), has(9, 4)];
    const lost = { name: "durable-survives-restart" };
    expect(told([leads], [5, "n2", 2, 8], lost, messages)).toContain(
      "At 3.000 s n2 had told n1 of having entry 8.",
    );
    expect(told([leads], [5, "n2", 2, 10], lost, messages)).not.toContain("having entry");
  });

  it("says whether a node that forgot something had been restarted", () => {
    expect(told([start, leads], [5, "n1", 2], { name: "vote-kept" })).toContain(
      "n1 had never been restarted",
    );
    expect(told([start, leads], [5, "n1", 2], { name: "commit-durable" })).not.toContain("restarted");
    const again = event(4, "n1", "process-started");
    expect(told([start, leads, again], [5, "n1", 2], { name: "vote-kept" })).toContain(
      "n1 had been started again at 4.000 s.",
    );
  });
});

describe("two leaders of one term", () => {
  it("had the votes that they had", () => {
    const vote = (node: string, to: number, term = 4, pre = false): ClusterEvent =>
      event(4, node, "vote-granted", { term, to, pre });
    const trace = [vote("n2", 1), vote("n2", 3, 4, true), vote("n2", 3, 3)];
    const leaders = [
      event(5, "n1", "become-leader", { term: 4 }),
      event(6, "n3", "become-leader", { term: 4 }),
    ];
    expect(told([...trace, ...leaders], [6, "n3", 4], { name: "election-safety" })).toBe(
      "It was seen at 6.000 s, when n3 became leader of term 4. Besides n1 itself, n2 had voted for it in term 4, in a cluster of 3 nodes. Besides n3 itself, nobody had voted for it in term 4, in a cluster of 3 nodes.",
    );
  });
});

describe("an entry that was committed too early", () => {
  const old = { name: "commit-own-term", written: 2 };
  const trace = [
    event(2, "n3", "become-leader", { term: 2 }),
    event(3, "n3", "become-follower", { term: 3 }),
    event(5, "n1", "become-leader", { term: 4 }),
  ];
  const has = (from: string, what: string, arrived?: number) => message(from, "n1", what, 5, arrived);

  it("has an author, if it is of an older term", () => {
    expect(told(trace, [6, "n1", 4, 11], old)).toMatch(
      /n3 had written entry 11 as leader of term 2, and nobody had committed it; n1 committed it by counting its copies, before any entry of term 4 was committed\.$/,
    );
    expect(told(trace.slice(2), [6, "n1", 4, 11], old)).not.toContain("entry 11");
  });

  it("may be one that changes who the members are", () => {
    const done = event(7, "n1", "carried-out", { index: 11, term: 4, did: "configuration" });
    const early = { name: "commit-durable" };
    expect(told([...trace, done], [6, "n1", 4, 11], early)).toMatch(
      /Entry 11 itself is to change who counts, but in this store, as in etcd, that holds only once it is applied\./,
    );
    expect(told([...trace, done], [6, "n1", 4, 10], early)).not.toContain("who counts");
  });

  it("is known to others, or to nobody", () => {
    const messages = [
      has("n2", "has 12, term 4", 6),
      has("n3", "has 10, term 4", 6),
      has("n4", "has 11, term 4", 7),
      has("n5", "has 11, term 4"),
      has("n6", "has 11, term 2", 6),
    ];
    const early = { name: "commit-durable" };
    expect(told(trace, [6, "n1", 4, 11], early, messages)).toContain(
      "When n1 committed entry 11, n2 had acknowledged it.",
    );
    expect(told(trace, [6, "n1", 4, 11], early, messages.slice(1))).toContain(
      "no other node had acknowledged it",
    );
  });

  it("may be known to others whose messages were not kept", () => {
    const late = [{ ...has("n3", "has 10, term 4", 6), sent: 5.5e9 }];
    expect(told(trace, [6, "n1", 4, 11], { name: "commit-durable" }, late)).not.toContain("entry 11");
  });

  it("may have been counted where it had not arrived, or was not durable yet", () => {
    const early = (trace: readonly ClusterEvent[], ...messages: MessageRecord[]) =>
      told(trace, [6, "n1", 4, 11], { name: "commit-durable" }, [has("n3", "alive, term 4", 5), ...messages]);
    const sent = (arrived?: number) => message("n1", "n2", "append 10..12, term 4", 5.9, arrived);
    const vote = message("n2", "n1", "yes, term 4", 1, 1);
    expect(early(trace, vote, sent())).toContain(
      "n1 had sent it to n2 at 5.900 s, and nobody had answered yet",
    );
    // Whoever is elected by its own vote alone takes one for a majority.
    const alone = early(trace, sent());
    expect(alone).toContain("treated 1 of 3 nodes as a majority");
    expect(alone).not.toContain("had sent it");
    const own = { first: 11, last: 11, of: 4 };
    const writing = [...trace, event(5.5, "n1", "written", own)];
    const counts = (...holders: string[]) => event(6, "n1", "entries-committed", { index: 11, holders });
    expect(early([...writing, counts("n1", "n2")])).toContain("since 5.500 s, yet it counted its own copy");
    expect(early([...writing, counts("n2", "n3")])).toContain("since 5.500 s, and rightly did not count");
    expect(early([...writing, event(5.8, "n1", "synced", own), counts("n1")])).not.toContain("still writing");
  });

  it("may be held by a learner, who does not count", () => {
    const explanation = "committed index 11, which is on the disks of n1, non-voter n2 (member 4) only";
    expect(told(trace, [6, "n1", 4, 11], { name: "commit-durable", explanation })).toContain(
      "n2 (member 4) was no voter then, but a learner",
    );
  });

  it("may have had to wait for the first of its leader's own term", () => {
    const own = { first: 12, last: 12, of: 4 };
    const writing = [...trace, event(5.5, "n1", "written", own)];
    expect(told(writing, [6, "n1", 4, 11], old)).toMatch(
      /Entry 12, the first of term 4, .* n1 itself was still writing it to its own disk, since 5\.500 s/,
    );
    const durable = [...writing, event(5.8, "n1", "synced", own)];
    expect(told(durable, [6, "n1", 4, 11], old)).not.toContain("Entry 12");
  });
});

describe("the reasons for a broken rule that is not the headline", () => {
  it("begin with the message on which it broke, if one came, and not with the time", () => {
    const reasons = (messages: readonly MessageRecord[]) =>
      tellReasons(
        { trace: [], messages, plan: parsePlan({}), history: new History([]) },
        { nodes: ["n1", "n2"], reigns: [] },
        { time: 5e9, node: "n2", term: 2 },
        { name: "log-matching" },
        "a stale read",
      );
    expect(reasons([message("n1", "n2", "alive, term 2", 4, 5)])).toEqual([
      'That was when "alive, term 2" arrived from n1 (the answer to a heartbeat).',
    ]);
    expect(reasons([])).toEqual([]);
  });
});

it("tells that a commit position fell back with a log that was cut below it", () => {
  const fell = (index: number) =>
    told([event(2, "n3", "log-truncated", { term: 2, from: index, previousLast: 9 })], [3, "n3", 2, 7], {
      name: "monotone-state",
    });
  expect(fell(8)).toMatch(/entry 8 is committed .* the cut of 2\.000 s .* fell back to entry 7/);
  expect(fell(9)).not.toContain("fell back");
});

it("tells of a vote that was gone with a change of role, but not of one that was given anew", () => {
  const trace = [
    event(1, "n1", "become-candidate", { term: 2 }),
    event(2, "n1", "become-follower", { term: 2 }),
  ];
  const kept = (...more: ClusterEvent[]) => told([...trace, ...more], [2, "n1", 2], { name: "vote-kept" });
  expect(kept()).toMatch(/voted at 1\.000 s\. When it became a follower .* no vote/);
  expect(kept(event(2, "n1", "vote-granted", { term: 2, to: 3 }))).not.toContain("no vote");
});

it("tells that a deposed leader had not heard of its successor, unless it had", () => {
  const trace = [event(1, "n1", "become-leader", { term: 2 }), event(2, "n2", "become-leader", { term: 3 })];
  const heard = (seconds: number) =>
    told(trace, [3, "n1", 2], { name: "read-linearizable" }, [
      message("n2", "n1", "append 5, term 3", 2, seconds),
    ]);
  expect(heard(4)).toContain("still held up");
  expect(heard(2.5)).not.toContain("still held up");
});

it("tells of a candidate that gave its log for newer than it was", () => {
  const claimed = (lastTerm: number) => {
    const trace = [
      event(1, "n1", "entry-made", { number: 0, index: 8, term: 2 }),
      event(1, "n1", "entries-appended", { entries: [0] }),
      event(2, "n1", "vote-sent", { term: 3, lastIndex: 8, lastTerm }),
    ];
    return told(trace, [3, "n1", 3, 9], { name: "leader-completeness" });
  };
  expect(claimed(3)).toContain("entry 8 of term 3; but that entry is of term 2");
  expect(claimed(2)).not.toContain("asked for votes");
});

it("tells of a read that no majority had confirmed since it came", () => {
  const confirmed = (sent: number) =>
    told([event(1, "n1", "become-leader", { term: 2 })], [3, "n1", 2], { name: "read-linearizable" }, [
      message("clients", "n1", "range", 2, 2.5),
      message("n2", "n1", "alive, term 2", sent, 3),
      { ...message("n1", "clients", "range: revision 1", 3, 4), asked: 2e9 },
    ]);
  expect(confirmed(2.4)).toContain("nobody had confirmed that it leads");
  expect(confirmed(2.6)).not.toContain("no majority");
});

it("tells of a follower that was counted though it had refused, or had kept another entry", () => {
  const counted = (word: string, held: number) => {
    const trace = [
      event(1, "n1", "become-leader", { term: 3 }),
      ...[2, 3].map((term, number) => event(1, "n1", "entry-made", { number, index: 9, term })),
      event(1, "n1", "entries-appended", { entries: [1] }),
      event(1, "n2", "entries-appended", { entries: [held] }),
      event(3, "n1", "entries-committed", { index: 9, term: 3, holders: ["n1", "n2"] }),
    ];
    return told(trace, [3, "n1", 3, 9], { name: "commit-durable" }, [
      message("n2", "n1", `${word} 9, term 3`, 1, 3),
    ]);
  };
  expect(counted("refuses", 0)).toContain("It counted n2 as well, whose word of 1.000 s was a refusal");
  expect(counted("has", 0)).toContain("its entry 9 was of term 2");
  expect(counted("has", 1)).not.toContain("never appended");
});
