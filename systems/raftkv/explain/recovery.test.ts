import { describe, expect, it } from "vitest";
import type { ClusterEvent } from "../../../core/cluster.ts";
import type { MessageRecord } from "../../../core/result.ts";
import { event } from "../../../reports/testdata/trace.ts";
import { parsePlan } from "../../plan.ts";
import { reigns } from "./leadership.ts";
import { tellRecovery } from "./recovery.ts";

function message(from: string, to: string, what: string, sent: number, isLost = false): MessageRecord {
  return { from, to, what, sent: sent * 1e9, arrived: isLost ? null : sent * 1e9 };
}

/** Healed at 10 s, given up at 60 s. */
function told(trace: readonly ClusterEvent[], messages: readonly MessageRecord[] = []): string {
  const scene = { nodes: ["n1", "n2", "n3"], reigns: reigns({ trace, messages: [] }, [], 60e9) };
  return tellRecovery(
    { trace, messages, plan: parsePlan({ raftkv: { maxInflightMessages: 3 } }) },
    scene,
    { core: ["n1", "n2"] },
    10e9,
    60e9,
  ).join(" ");
}

const leads = event(1, "n1", "become-leader", { term: 2 });
const dropped = (seconds: number, reason: string): ClusterEvent =>
  event(seconds, "n1", "proposal-dropped", { term: 2, reason });

/** n2 and n3 answer heartbeats of n1 to the end. */
const followers = ["n2", "n3"].map((node) => message(node, "n1", "alive, term 2", 59.5));

describe("a cluster that was healed and took no writes", () => {
  it("may have had a leader all the time, whom others obeyed", () => {
    const messages = [
      message("n2", "n1", "alive, term 2", 59.5),
      message("n3", "n1", "alive, term 2", 20),
      message("n3", "n1", "alive, term 2", 59.5, true),
    ];
    expect(told([leads], messages)).toBe(
      "There was a leader: n1 led term 2 all the time, and n2 answered its heartbeats to the end.",
    );
  });

  it("may have a follower that gets no entries, though it is there", () => {
    const messages = [
      message("n1", "n3", "append 7, term 2", 8),
      message("n1", "n2", "append 8, term 2", 9, true),
      message("n1", "n3", "append 8, term 2", 20),
      message("n1", "n2", "append nothing, term 2", 20),
      ...followers,
    ];
    expect(told([leads], messages)).toMatch(
      /to the end\. From 10\.000 s on it sent entries to n3, but none to n2; what it had sent there last, at 9\.000 s, was lost\.$/,
    );
    expect(told([leads], messages.slice(2))).toMatch(/to the end\.$/);
  });

  it("may have a follower that did not get on in the log, but for what is on its way", () => {
    const at = (index: number) => [
      event(50, "n1", "carried-out", { index: 9 }),
      event(50, "n2", "carried-out", { index }),
    ];
    expect(told([leads, ...at(6)])).toContain("carried out up to entry 9, but by n2 only up to entry 6");
    expect(told([leads, ...at(7)])).not.toContain("carried out");
  });

  it("has come as far as it had before the heal, and no further than when it was given up", () => {
    const done = (seconds: number, node: string) => event(seconds, node, "carried-out", { index: 9 });
    expect(told([leads, done(5, "n1"), done(61, "n2")])).toContain("up to entry 9, but by n2 not at all");
    expect(told([leads, done(5, "n2"), done(50, "n1")])).not.toContain("carried out");
  });

  it("may have a node that stayed down, which is not said to be behind", () => {
    const trace = [leads, event(11, "n1", "carried-out", { index: 9 }), event(12, "n2", "crash")];
    expect(told(trace)).toMatch(/n2 was not running: .* 12\.000 s/);
    expect(told(trace)).not.toContain("carried out");
    expect(told([...trace, event(13, "n2", "process-started")])).not.toContain("not running");
    expect(told([leads, event(12, "n3", "crash")])).not.toContain("not running");
  });

  it("may have a follower that lacks to the end what it had confirmed", () => {
    const refuses = (index: number, sent: number) =>
      told(
        [leads],
        [
          message("n2", "n1", "has 7, term 2", 5),
          message("n2", "n1", `refuses ${index}, term 2`, sent),
          ...followers,
        ],
      );
    expect(refuses(7, 59)).toContain("n2 had confirmed entry 7 to n1, but did not have it any more");
    for (const other of [refuses(8, 59), refuses(7, 20)]) expect(other).not.toContain("had confirmed");
  });

  it("may have a leader that waits for ever with a full window", () => {
    const tell = (confirmed: number, sent: number) =>
      told(
        [leads],
        [
          ...[7, 8, 9].map((index) => message("n1", "n2", `append ${index}, term 2`, sent)),
          message("n2", "n1", `has ${confirmed}, term 2`, sent),
          ...followers,
        ],
      );
    expect(tell(6, 8)).toContain("from n2 of no entry after 6, and its window of 3 appends");
    for (const other of [tell(7, 8), tell(6, 55)]) expect(other).not.toContain("window");
  });

  it("may have got one after others", () => {
    const later = [
      event(20, "n1", "become-follower", { term: 3 }),
      event(21, "n2", "become-leader", { term: 3 }),
    ];
    expect(told([leads, ...later])).toBe(
      "Leaders changed 1 time meanwhile. There was a leader: n2 led term 3 from 21.000 s on.",
    );
  });

  it("may have followers to whom nothing was sent again after it was lost", () => {
    const messages = [
      message("n1", "n2", "append 7, term 2", 12),
      message("n1", "n2", "append 8..9, term 2", 13, true),
      message("n1", "n3", "append 8..9, term 2", 13),
      ...followers,
    ];
    expect(told([leads], messages)).toMatch(
      /to the end\. Entries 8 to 9, which it sent n2 at 13\.000 s, were lost, and n1 never sent n2 an entry again\.$/,
    );
    expect(told([leads, dropped(20, "transferring")], messages)).not.toContain("never sent");
    const lately = [...messages, message("n1", "n2", "append 8, term 2", 55, true)];
    expect(told([leads], lately)).not.toContain("never sent");
  });

  it("may have elected nobody, for a reason", () => {
    const trace = [
      event(11, "n1", "become-pre-candidate", { term: 2 }),
      event(11, "n2", "vote-refused-log", { term: 3, to: 1 }),
      event(12, "n2", "become-pre-candidate", { term: 2 }),
      event(12, "n1", "vote-refused-log", { term: 3, to: 2 }),
      event(13, "n1", "vote-refused-taken", { term: 3, to: 2 }),
      event(14, "n3", "become-pre-candidate", { term: 9 }),
    ];
    expect(told(trace)).toBe(
      "Nobody led, though n1 and n2 tried to be elected, 2 times in all. Votes were refused 3 times, 2 of them because the candidate's log was behind the voter's.",
    );
    expect(told([leads, event(10.5, "n1", "become-follower", { term: 2 }), ...trace])).toContain(
      "n1 led term 2 until 10.500 s, and nobody after that, though n1 and n2 tried",
    );
  });

  it("tells nothing of leaders where the trace is silent", () => {
    expect(told([])).toBe("");
  });
});

describe("a leader that refused proposals", () => {
  it("did so for the reason that it gave most often", () => {
    const trace = [
      leads,
      dropped(9, "transferring"),
      dropped(11, "not-member"),
      dropped(12, "too-much-uncommitted"),
    ];
    expect(told([...trace, dropped(13, "too-much-uncommitted")])).toContain(
      "n1 refused 2 proposals from 12.000 s to 13.000 s, because too much of what it had accepted before was not committed yet.",
    );
  });

  describe("because it was handing over", () => {
    const begun = [leads, event(5, "n1", "transfer-started", { term: 2, to: 3 })];
    const call = (isLost: boolean): MessageRecord => message("n1", "n3", "timeout-now, term 2", 5, isLost);

    it("tells since when, and what was lost", () => {
      expect(told([...begun, dropped(11, "transferring")], [call(true)])).toContain(
        "At 5.000 s n1 had begun to hand over its office to n3. The message that tells n3 to stand for election was lost, and the handover was neither completed nor given up: a leader takes no proposals during one, and has to give it up after an election timeout. With that handover pending, n1 refused 1 proposal at 11.000 s.",
      );
      expect(told([...begun, dropped(11, "transferring")], [call(false)])).toMatch(
        /to n3\. The handover was neither completed nor given up: .*\. With that/,
      );
    });

    it("does not say that a handover had no end if it had one", () => {
      const end = event(12, "n1", "transfer-aborted", { term: 2, to: 3 });
      expect(told([...begun, dropped(11, "transferring"), end], [call(true)])).toMatch(
        /its office to n3\. With that handover pending, n1 refused 1 proposal at 11\.000 s\.$/,
      );
    });
  });
});

it("tells of snapshots that were offered to the end, unless the follower began to take one", () => {
  const offers = [12, 55].map((sent) => message("n1", "n2", "snapshot hello", sent));
  const refused = "offered it a snapshot instead, 2 times, first at 12.000 s; n2 took none";
  expect(told([leads], [...offers, ...followers])).toContain(refused);
  const taken = message("n2", "n1", "snapshot taken", 13);
  expect(told([leads], [...offers, taken, ...followers])).not.toContain("took none");
});

it("tells of a snapshot that was lost, unless the leader went on after it", () => {
  const lost = message("n1", "n2", "snapshot frame", 12, true);
  expect(told([leads], [lost, ...followers])).toContain("at 12.000 s did not arrive whole");
  expect(told([leads], [lost, message("n1", "n2", "snapshot frame", 13), ...followers])).not.toContain(
    "whole",
  );
});
