import { describe, expect, it } from "vitest";
import type { Anomaly, Verdict } from "../../../core/checker.ts";
import type { ClusterEvent } from "../../../core/cluster.ts";
import type { FinishedRun } from "../../../core/finished-run.ts";
import { parseHistory } from "../../../core/history/notation.ts";
import type { RunResult } from "../../../core/result.ts";
import type { Story } from "../../../reports/explain/story.ts";
import { strongest } from "../../../reports/explain/violation.ts";
import { event as did } from "../../../reports/testdata/trace.ts";
import { parsePlan } from "../../plan.ts";
import { real, story, told } from "./testdata/stories.ts";

function anomaly(name: string, witness: readonly number[], guarantee = "linearizability"): Anomaly {
  return { name, guarantee, explanation: `${name} it is`, witness };
}

function invalid(checker: string, ...anomalies: Anomaly[]): Verdict {
  return { checker, validity: "invalid", reason: "broken", checked: 1, anomalies };
}

/** A run made by hand. Trace: "3 n1 leader 2", at 3 s n1 becomes leader of term 2. */
function made(history: string, trace: string, verdicts: readonly Verdict[]): FinishedRun {
  const events: ClusterEvent[] = trace
    .trim()
    .split("\n")
    .filter((line) => line.trim() !== "")
    .map((line) => {
      const [time, node, role, term] = line.trim().split(" ");
      return {
        time: Number(time) * 1e9,
        node: node as string,
        kind: role?.startsWith("process-") ? role : `become-${role}`,
        detail: { term: Number(term) },
      };
    });
  const result = { validity: "invalid", verdicts, nodeEnds: [] } as unknown as RunResult;
  return {
    plan: parsePlan({}),
    history: parseHistory(history),
    torn: false,
    trace: events,
    messages: [],
    result,
  };
}

const staleRead = `
  1s  nemesis invoke start-partition {}
  1s  nemesis ok     start-partition {"cut":["n1>n2","n1>n3","n2>n1","n3>n1"]}
  4s  0@n2    invoke write(x) 2
  5s  0@n2    ok     write(x)
  6s  1@n1    invoke read(x)
  6s  1@n1    ok     read(x) 1
  9s  nemesis invoke heal-partition
  9s  nemesis ok     heal-partition {"bites":7}`;
const deposed = `
  0 n1 leader 1
  0 n2 follower 1
  0 n3 follower 1
  3 n2 leader 2
  3 n3 follower 2
  8 n1 follower 2`;

describe("the story of a stale read from a deposed leader", () => {
  const found = story(
    made(staleRead, deposed, [invalid("linearizable", anomaly("stale read", [2, 3, 4, 5]))]),
  );

  it("says in short who was cut off, who led, and that both answered", () => {
    expect(told(found, "How it came to that")).toBe(
      "While n1 was cut off from n2 and n3, two nodes took themselves for the leader, n1 in term 1 and n2 in term 2, and clients on both sides were answered. A leader that was deposed may believe in itself for a while, but it must confirm no write, and answer nothing that promises to be up to date.",
    );
  });

  describe("begins otherwise if not both were answered during the cut", () => {
    const write = "4s 0@n2 invoke write(x) 2\n5s 0@n2 ok write(x)";
    const read = "7s 1@n1 invoke read(x)\n7s 1@n1 ok read(x) 1";
    const cut = (time: string): string =>
      `${time} nemesis invoke start-partition {}
       ${time} nemesis ok     start-partition {"cut":["n1>n2","n1>n3","n2>n1","n3>n1"]}`;
    const heal = (time: string): string =>
      `${time} nemesis invoke heal-partition\n${time} nemesis ok heal-partition {"bites":7}`;

    it.each([
      ["After a time in which n1 was cut off from n2 and n3", [cut("1s"), write, heal("6s"), read]],
      ["From 3.000 s on", [write, cut("6s"), read, heal("9s")]],
      // Who led already when it began does so for another reason.
      ["From 3.000 s on", [cut("3500ms"), write, read, heal("9s")]],
    ])("%s", (opening, parts) => {
      const history = parts.join("\n");
      const witness = parseHistory(history).client.map(({ invokeIndex }) => invokeIndex);
      const other = story(made(history, deposed, [invalid("linearizable", anomaly("stale read", witness))]));
      expect(told(other, "How it came to that")).toBe(
        `${opening}, two nodes took themselves for the leader, n1 in term 1 and n2 in term 2, and clients on both sides were answered. A leader that was deposed may believe in itself for a while, but it must confirm no write, and answer nothing that promises to be up to date.`,
      );
    });
  });

  it("names the anomaly as the literature does, and what had been promised", () => {
    expect(found?.headline).toMatch(/^A promise was broken: .* \(stale read\)\.$/);
    expect(told(found, "The promise")).toContain("Herlihy and Wing");
  });

  it("says what each node believed when it answered", () => {
    const believed = told(found, "What the nodes believed");
    expect(believed).toContain("n1 of term 1 from 0.000 s until it gave up at 8.000 s");
    expect(believed).toContain("When n2 answered process 0's write at 5.000 s, it was the leader of term 2.");
    expect(believed).toContain(
      "When n1 answered process 1's read at 6.000 s, it took itself for the leader of term 1.",
    );
  });

  it("says of a leader whose process has ended that it was gone, and of one started again that it follows", () => {
    const restarted = "0 n1 leader 1\n0 n2 follower 1\n4.5 n1 process-ended\n5.5 n1 process-started";
    const after = story(
      made(staleRead, restarted, [invalid("linearizable", anomaly("stale read", [2, 3, 4, 5]))]),
    );
    expect(told(after, "What the nodes believed")).toBe(
      "When n2 answered process 0's write at 5.000 s, it was in term 1, whose leader, n1, had lost its office by going down. When n1 answered process 1's read at 6.000 s, it had been started again at 5.500 s, and had not heard from a leader yet.",
    );
  });

  it("says of a node that was started again after its leader had lost its office by going down that it knew no new one", () => {
    const restarted = "0 n1 leader 1\n0 n2 follower 1\n4.5 n1 process-ended\n4.5 n2 process-started";
    const after = story(made(staleRead, restarted, [invalid("linearizable", anomaly("stale read", [2, 3]))]));
    expect(told(after, "What the nodes believed")).toBe(
      "When n2 answered process 0's write at 5.000 s, it had been started again at 4.500 s, and had not heard from a leader yet.",
    );
  });

  it("says of a leader that was down when its client got an error that it was down", () => {
    const failed = staleRead.replace("ok     read(x) 1", "fail   read(x) ! connection lost");
    const killed = "0 n1 leader 1\n0 n2 follower 1\n5.5 n1 process-ended";
    const after = story(made(failed, killed, [invalid("linearizable", anomaly("aborted read", [4, 5]))]));
    expect(told(after, "What the nodes believed")).toBe(
      "When process 1's read was given up at 6.000 s, n1 had been down since 5.500 s, and had led term 1 until then.",
    );
  });

  it("names the fault in force", () => {
    expect(told(found, "What was broken at the time")).toBe(
      "From 1.000 s to 9.000 s, n1 was cut off from n2 and n3 (partition).",
    );
  });

  it("shows the operations that prove it", () => {
    expect(found?.witness.map((op) => op.invokeIndex)).toEqual([2, 4]);
    expect([found?.from, found?.until]).toEqual([4e9, 6e9]);
  });
});

it("gives the time at which a watch was told something wrong, not that of its end", () => {
  const responses = [
    { kind: "progress", at: 1e9, revision: 1, events: [], fragment: false, compactRevision: 0 },
  ];
  const history = `
    4s  1@n2 invoke watch {"watches":[],"continues":false}
    9s  1@n2 ok     watch ${JSON.stringify({ watches: [{ responses, ended: "" }] })}`;
  const early = { ...anomaly("bookmark before the start", [1], "watch: never before its start"), time: 5e9 };
  const found = story(made(history, deposed, [invalid("watch", early)]));
  expect(told(found, "What clients saw")).toBe("At 5.000 s, bookmark before the start it is.");
  expect(told(found, "What the nodes believed")).toContain(
    "When process 1's watch got the wrong response at 5.000 s, n2 was the leader of term 2.",
  );
  expect(found?.until).toBe(5e9);
  const elsewhere = story(made(history, deposed, [invalid("watch", { ...early, time: 6e9 })]));
  expect(told(elsewhere, "What the nodes believed")).not.toContain("process 1's watch");
});

describe("the story says only what the data shows", () => {
  const verdicts = [invalid("linearizable", anomaly("stale read", [0, 1, 2, 3]))];
  const calm = `
    4s  0@n2 invoke write(x) 2
    5s  0@n2 ok     write(x)
    6s  1@n1 invoke read(x)
    6s  1@n1 ok     read(x) 1`;

  it("no belief without a trace, no second leader without one, no fault without a nemesis", () => {
    const found = story(made(calm, "", verdicts));
    expect(found?.chapters.map(({ title }) => title)).toEqual([
      "What clients saw",
      "What was broken at the time",
      "The promise",
      "The setting",
    ]);
    expect(told(found, "What was broken at the time")).toBe("No fault was injected in this run.");
  });

  it("whom the tester itself kept away while a quorum was healed first", () => {
    const siege = (core: string): string =>
      told(
        story(
          made(
            `1s nemesis invoke start-pause {}
             1s nemesis ok     start-pause {"nodes":["n3"]}
             3s nemesis invoke heal-core
             4s nemesis ok     heal-core {"core":${core}}
             5s 1@n1 invoke read(x)
             6s 1@n1 ok     read(x) 1
             7s 1@n2 invoke read(x)
             8s 1@n2 ok     read(x) 1`,
            "",
            [invalid("linearizable", anomaly("stale read", [4, 5]))],
          ),
        ),
        "What was broken at the time",
      );
    expect(siege('["n1","n2"]')).toBe(
      "From 1.000 s on, n3 was frozen (pause). From 3.000 s to 8.000 s, n3 was cut off, to see whether n1 and n2 recover without it.",
    );
    expect(siege('["n1","n2","n3"]')).toBe("Earlier, from 1.000 s to 3.000 s, n3 was frozen (pause).");
  });

  it("for whom a fault was over sooner, as one of the quorum that was healed first", () => {
    const frozen = (nodes: string): string => {
      const history = `
        1s nemesis invoke start-pause {}
        1s nemesis ok     start-pause {"nodes":${nodes}}
        3s nemesis invoke heal-core
        3s nemesis ok     heal-core {"core":["n1","n2"]}
        5s 1@n1 invoke read(x)
        6s 1@n1 ok     read(x) 1`;
      const stale = [invalid("linearizable", anomaly("stale read", [4, 5]))];
      return told(story(made(history, "", stale)), "What was broken at the time");
    };
    expect(frozen('["n2","n3"]')).toContain("; for n2 that was over at 3.000 s");
    expect(frozen('["n3"]')).not.toContain("that was over");
  });

  it("what came after a rule broke is no cause of that, but may be one of what clients saw", () => {
    const inside = {
      ...invalid("raft-invariants", anomaly("log-matching", [], "raft: log-matching")),
      evidence: { time: 3e9, node: "n2", term: 1 },
    };
    const chaptersOf = (seconds: number, ...others: Verdict[]) => {
      const run = made(calm, "", [...others, inside]);
      const nodeEnds = [{ time: seconds * 1e9, node: "n2", kind: "crash", reason: "a gap in the log" }];
      return story({ ...run, result: { ...run.result, nodeEnds } as unknown as RunResult })
        ?.chapters.filter(({ sentences }) => sentences.join().includes("gap in the log"))
        .map(({ title }) => title);
    };
    expect(chaptersOf(3.5)).toEqual(["What came after it"]);
    expect(chaptersOf(2.5)).toEqual(["How it came to that"]);
    expect(chaptersOf(3.5, ...verdicts)).toEqual(["How it came to that"]);
  });

  it("of a loss of power only with the fault that took it, if one did", () => {
    const history = `1s nemesis invoke start-power {}\n1s nemesis ok start-power {"nodes":["n3"]}${calm}`;
    const run = made(history, "", [invalid("linearizable", anomaly("stale read", [2, 3, 4, 5]))]);
    const lost = (node: string) =>
      told(
        story({ ...run, trace: [{ time: 5e9, node, kind: "power-lost", detail: {} }] }),
        "What was broken at the time",
      );
    expect(lost("n3")).not.toContain("lost its power");
    expect(lost("n2")).toContain("n2 lost its power");
  });

  it("whom a quick restart struck, though only its healing would have named them", () => {
    const run = made(
      `1s nemesis invoke start-restart {}
       1s nemesis ok     start-restart {"power":true}
       2s 1@n1 invoke read(x)
       3s 1@n1 ok     read(x) 1`,
      [1.1, 1.2, 1.3, 1.4, 1.5].map((time) => `${time} n2 process-ended 0`).join("\n"),
      [invalid("linearizable", anomaly("stale read", [2, 3]))],
    );
    // Few are told one by one instead.
    expect(told(story({ ...run, trace: run.trace.slice(-1) }), "What was broken at the time")).toBe(
      "At 1.500 s n2 was killed.",
    );
    expect(told(story(run), "What was broken at the time")).toContain(
      "Between 1.000 s and 3.000 s, n2 lost power and was started again within milliseconds (restart).",
    );
  });

  it("datagrams that the network duplicated or lost by itself, if no fault was injected", () => {
    const weather = (history: string, reached: RunResult["reached"], loss = 0): string => {
      const run = made(history, "", verdicts);
      const plan = { ...run.plan, network: { ...run.plan.network, loss } };
      return told(
        story({ ...run, plan, result: { ...(run.result as RunResult), reached } }),
        "What was broken at the time",
      );
    };
    expect(weather(calm, { "datagram-duplicated": 13 })).toBe(
      "No fault was injected in this run, but the network itself duplicated 13 datagrams between members in the whole run, which they have to tolerate.",
    );
    expect(weather(calm, { "datagram-duplicated": 1, "datagram-lost": 2 })).toBe(
      "No fault was injected in this run, but the network itself duplicated 1 datagram and lost 2 datagrams between members in the whole run, which they have to tolerate.",
    );
    expect(weather(calm, { "segment-sent-again": 2 })).toBe("No fault was injected in this run.");
    expect(weather(calm, { "segment-sent-again": 2 }, 0.01)).toBe(
      "No fault was injected in this run, but the network itself loses 1 % of all packets: 2 messages had to be sent again, and came late with all behind them.",
    );
    expect(weather(staleRead, { "datagram-duplicated": 13 })).not.toContain("datagram");
  });

  it("one leader is one leader", () => {
    const found = story(made(calm, "0 n1 leader 1\n0 n2 follower 1", verdicts));
    expect(told(found, "How it came to that")).toBe("");
    expect(told(found, "What the nodes believed")).not.toContain("at the same time");
  });

  it("two leaders of whom one answered nobody are nothing unusual", () => {
    const history = staleRead
      .replace("1@n1    invoke read", "1@n3    invoke read")
      .replace("1@n1    ok", "1@n3    ok");
    const found = story(
      made(history, deposed, [invalid("linearizable", anomaly("stale read", [2, 3, 4, 5]))]),
    );
    expect(told(found, "How it came to that")).toBe("");
    expect(told(found, "What the nodes believed")).not.toContain("at the same time");
  });

  it("two leaders of one term are forbidden, and each is its own side", () => {
    const found = story(
      made(staleRead, deposed.replaceAll(/ 2$/gm, " 1"), [
        invalid("linearizable", anomaly("stale read", [2, 3, 4, 5])),
      ]),
    );
    expect(told(found, "How it came to that")).toBe(
      "While n1 was cut off from n2 and n3, n1 and n2 both took themselves for the leader of term 1, and clients on both sides were answered. From 3.000 s on, n1 and n2 both led term 1; a term has one leader at most.",
    );
    expect(told(found, "What the nodes believed")).not.toContain("Meanwhile");
  });

  it("two leaders with whom the proof has nothing to do are left out", () => {
    const found = story(made(staleRead, deposed, [invalid("linearizable", anomaly("stale read", [2, 3]))]));
    expect(told(found, "How it came to that")).toBe("");
    expect(told(found, "What the nodes believed")).not.toContain("at the same time");
  });

  it("contradicting answers are a split brain only if they came from the sides of two leaders", () => {
    const verdict = (...witness: number[]): Verdict[] => [
      invalid("revisions", anomaly("two writes share a revision", witness)),
    ];
    expect(story(made(staleRead, deposed, verdict(2, 3, 4, 5)))?.headline).toContain("(split brain)");
    expect(story(made(staleRead, deposed, verdict(2, 3)))?.headline).toContain("(replicas diverged)");
  });

  it("a rule is not said to break again in the deed that broke it", () => {
    const inside = (name: string): Verdict => ({
      ...invalid("raft-invariants", anomaly(name, [], `raft: ${name}`)),
      evidence: { time: 3e9, node: "n2", term: 1, index: 7 },
    });
    const twoLeaders = "0 n1 leader 1\n1 n2 leader 1";
    const found = (name: string): string =>
      told(story(made(calm, twoLeaders, [...verdicts, inside(name)])), "How it came to that");
    expect(found("election-safety")).not.toContain("election-safety");
    expect(found("equal-state")).toMatch(/ first objected with equal-state \(/);
  });

  it("without a deed that raft forbids, the rule that was seen to break comes first", () => {
    const inside = {
      ...invalid("raft-invariants", anomaly("equal-state", [], "raft: equal-state")),
      evidence: { time: 2e9, node: "n2", term: 1, index: 7 },
    };
    const found = story(made(calm, "0 n1 leader 1", [...verdicts, inside]));
    expect(told(found, "How it came to that")).toBe(
      "The first rule inside the cluster that was seen to break was equal-state (nodes that applied the same entries must hold the same data), at 2.000 s: Equal-state it is.",
    );
    const alone = story(made(calm, "0 n1 leader 1\n1 n3 leader 2\n3 n2 leader 3", [inside]));
    expect(told(alone, "What was seen")).toBe(
      "Equal-state it is. It was seen at 2.000 s on n2, in term 1, led by n1.",
    );
    const ended = story(made(calm, "0 n1 leader 1\n1 n1 process-ended", [inside]));
    expect(told(ended, "What was seen")).toBe("Equal-state it is. It was seen at 2.000 s on n2, in term 1.");
  });

  it("no client failed to notice what was broken if there was none", () => {
    const inside = [invalid("raft-invariants", anomaly("equal-state", [], "raft: equal-state"))];
    const rule = "nodes that applied the same entries must hold the same data (equal-state).";
    expect(story(made(calm, "", inside))?.headline).toBe(
      `A rule inside the cluster was broken, though the answers to clients in this run do not contradict each other: ${rule}`,
    );
    expect(story(made("", "", inside))?.headline).toBe(`A rule inside the cluster was broken: ${rule}`);
  });

  it("a lease that the explanation names was ended by somebody", () => {
    const early = {
      ...anomaly("gone early", [0, 3], "lease"),
      explanation: "Lease 7215682657695632800 died",
    };
    const run = made(calm, "0 n1 leader 1\n5.4 n2 leader 2\n5.4 n1 follower 2", [invalid("leases", early)]);
    const expired = (lease: string, node = "n2"): ClusterEvent => ({
      time: 5.5e9,
      node,
      kind: "lease-expired",
      detail: { lease },
    });
    const trace = [
      ...run.trace,
      expired("7215682657695632800"),
      expired("6969901287021148331"),
      expired("7215682657695632800", "n1"),
    ];
    expect(told(story({ ...run, trace }), "How it came to that")).toBe(
      "At 5.500 s n2, leader of term 2 since 5.400 s, found the lease due and began to end it. At 5.500 s n1, which had taken itself for the leader of term 1 until 5.400 s, found the lease due and asked for its end, though it did not lead. It went by a count of its own, but only the leader's is valid: a new leader counts afresh, and renewals are known to it alone.",
    );
  });

  it("of a log that is wrong after a restart, all that was done to it before counts", () => {
    const inside = {
      ...invalid(
        "raft-invariants",
        anomaly("durable-survives-restart", [], "raft: durable-survives-restart"),
      ),
      evidence: { time: 40e9, node: "n1", term: 7 },
    };
    const hunt = `
      1s  nemesis invoke start-leader-hunt {}
      1s  nemesis ok     start-leader-hunt {}
      41s 0@n2    invoke read(x)`;
    const cut = { term: 5, from: 25, previousLast: 27 };
    const trace: ClusterEvent[] = [
      { time: 20e9, node: "n1", kind: "log-truncated", detail: cut },
      { time: 21e9, node: "n2", kind: "log-truncated", detail: cut },
      { time: 37e9, node: "n1", kind: "power-lost", detail: {} },
      { time: 38e9, node: "n3", kind: "snapshot-restored", detail: { term: 6, index: 30 } },
    ];
    const found = story({ ...made(hunt, "", [inside]), trace });
    expect(told(found, "How it came to that")).toBe(
      "At 20.000 s n1 replaced entries 25 to 27 of its log by what the leader of term 5 had.",
    );
    const more = [0, 1, 2, 3].map((i) => ({
      time: (20 + i) * 1e9,
      node: "n1",
      kind: "log-truncated",
      detail: { ...cut, term: 5 + i },
    }));
    expect(told(story({ ...made(hunt, "", [inside]), trace: more }), "How it came to that")).toMatch(
      /^Earlier, leaders had changed logs 1 time\. At /,
    );
    expect(told(found, "What was broken at the time")).toMatch(
      /\(leader-hunt\)\. At 37\.000 s n1 lost its power, when all that it had written was synced\.$/,
    );
    const frozen = [
      ...trace,
      { time: 35e9, node: "n1", kind: "process-paused", detail: {} },
      { time: 36e9, node: "n1", kind: "process-resumed", detail: {} },
    ];
    expect(
      told(story({ ...made(hunt, "", [inside]), trace: frozen }), "What was broken at the time"),
    ).toMatch(/ n1 was frozen from 35\.000 s to 36\.000 s\.$/);
  });

  it("of many deeds that raft forbids, some are told and the others counted", () => {
    const inside = {
      ...invalid("raft-invariants", anomaly("log-matching", [], "raft: log-matching")),
      evidence: { time: 40e9, node: "n2", term: 5 },
    };
    const leader = { time: 10e9, node: "n1", kind: "become-leader", detail: { term: 5 } };
    const cut = (seconds: number): ClusterEvent => ({
      time: seconds * 1e9,
      node: "n2",
      kind: "log-truncated",
      detail: { term: 5, from: 7, previousLast: 9 },
    });
    const trace = [leader, ...[20, 21, 22, 23, 24, 25, 26, 27, 28].map(cut)];
    const run = { ...made("41s 0@n2 invoke read(x)", "", [inside]), trace };
    expect(told(story(run), "How it came to that")).toMatch(
      / At 26\.000 s n2 cut .* At 28\.000 s n2 cut .* without a conflict 5 more times\./,
    );
    const votes = trace
      .slice(1)
      .map((each, i) => ({ ...each, kind: "vote-granted", detail: { term: 5, to: i } }));
    expect(told(story({ ...run, trace: votes }), "How it came to that")).toMatch(
      / at 21\.000 s; .* Rules of raft were broken at least 3 more times before 25\.000 s\. .* at 28\.000 s; /,
    );
  });

  it("says at which entry nodes parted: at what is proved, or else at first", () => {
    const grant = (node: string, index: number, id: number, more = {}): ClusterEvent => ({
      time: index * 1e9,
      node,
      kind: "carried-out",
      detail: { index, term: 1, did: "lease-grant", gave: `lease ${id}`, ...more },
    });
    const parted = [grant("n1", 3, 1), grant("n2", 3, 2)];
    /** The rule was seen to break at entry `index`. */
    const tell = (index: number, ...more: ClusterEvent[]): string => {
      const inside = {
        ...invalid("raft-invariants", anomaly("equal-state", [], "raft: equal-state")),
        evidence: { time: 2e9, node: "n2", term: 1, index },
      };
      const run = made(calm, "0 n1 leader 1", [...verdicts, inside]);
      const trace = [...run.trace, ...parted, ...more].sort((a, b) => a.time - b.time);
      return told(story({ ...run, trace }), "How it came to that");
    };
    expect(tell(7)).toMatch(
      / As a result, by [0-9.]+ s nodes had not done the same at entry 3: n1 gave out lease 1; n2 gave out lease 2\.$/,
    );
    expect(tell(7, grant("n1", 1, 5), grant("n2", 1, 6))).toMatch(
      /^By [0-9.]+ s nodes had not done the same at entry 1: /,
    );
    expect(tell(3).match(/nodes did not do the same/g)).toHaveLength(1);
    const own = { process: 0, asked: 4e9 };
    const atProof = [grant("n1", 5, 3, own), grant("n2", 5, 4, own)];
    const proved =
      "Nodes did not do the same at entry 5, where n2 has process 0's write: n1 gave out lease 3;";
    expect(tell(7, ...atProof)).toMatch(new RegExp(`equal-state .* ${proved}`));
    expect(tell(3, ...atProof)).toMatch(new RegExp(`^${proved}`));
    expect(tell(3, ...atProof)).not.toContain("entry 3");
  });

  it("a removal is dated by when it was done, and a member came back as another", () => {
    const tell = (end: string): string => {
      const history = `
        1s nemesis invoke start-membership {}
        2s nemesis ok     start-membership {"victim":"n2","removed":{"member":2}}
        4s 0@n1 invoke read
        5s 0@n1 ok     read 1
        ${end}`;
      const stale = [invalid("linearizable", anomaly("stale read", [2, 3]))];
      return told(story(made(history, "0 n1 leader 1", stale)), "What was broken at the time");
    };
    const removed = "y 2.000 s, n2 was removed from the cluster (membership)";
    expect(tell("")).toBe(`B${removed}.`);
    expect(tell("6s nemesis invoke start-membership {}\n9s 0@n1 invoke read")).toBe(
      `B${removed}; after that it was wiped and added again, as a new member.`,
    );
  });

  it("a node that believed the same when it failed and when it answered twice is told of each", () => {
    const history = `
      1s 0@n1 invoke write 1
      2s 0@n1 fail   write 1 ! no
      3s 1@n1 invoke write 2
      4s 1@n1 ok     write 2
      5s 1@n1 invoke read
      6s 1@n1 ok     read 1`;
    const stale = [invalid("linearizable", anomaly("stale read", [0, 1, 2, 3, 4, 5]))];
    const believed = (trace: string) => told(story(made(history, trace, stale)), "What the nodes believed");
    expect(believed("0 n1 leader 1")).toMatch(/^n1 was the cluster's only leader, from 0\.000 s/);
    expect(believed("0 n1 leader 1\n7 n2 leader 2")).toBe(
      "When process 0's write failed at 2.000 s, n1 was the leader of term 1. When n1 answered process 1's write at 4.000 s and process 1's read at 6.000 s, it was the leader of term 1.",
    );
  });

  it("a handover of the leader's office is told of, unless a fault is that did it", () => {
    const began = { time: 4e9, node: "n2", kind: "transfer-started", detail: { to: 1 } };
    const tell = (end: string): string => {
      const history = `
        4s nemesis invoke start-transfer {}
        4s nemesis ${end}
        5s 0@n1 invoke read
        6s 0@n1 ok     read 1`;
      const stale = [invalid("linearizable", anomaly("stale read", [2, 3]))];
      const run = made(history, "0 n1 leader 1", stale);
      return told(story({ ...run, trace: [...run.trace, began] }), "How it came to that");
    };
    expect(tell("info   start-transfer {} ! timed out")).toBe(
      "At 4.000 s n2 began to hand over its office to n1.",
    );
    expect(tell('ok     start-transfer {"to":"n2"}')).toBe("");
  });

  it("what the log says of requests belongs to the inside, and names of cycles come with their meaning", () => {
    const truth = invalid("ground-truth", anomaly("applied twice", [], "outcomes are true"));
    const lists = invalid("list-append", anomaly("wrong count", [0, 1]), anomaly("G1a", [0, 1]));
    const found = story(made(calm, "", [...verdicts, truth, lists]));
    expect(told(found, "How it came to that")).toBe("Applied twice it is.");
    expect(told(found, "What else was found")).toBe(
      "The list-append checker also found: wrong count (an answer counted other keys than there were) and G1a (a transaction saw a write of one that had failed).",
    );
  });

  it("a fault healed long before is said to be over", () => {
    const history = `
      1s  nemesis invoke start-kill {}
      1s  nemesis ok     start-kill {"nodes":["n1"]}
      2s  nemesis invoke heal-kill
      2s  nemesis ok     heal-kill {"bites":1}
      14s 0@n2 invoke read(x)
      15s 0@n2 ok     read(x) 1`;
    const found = story(made(history, "", [invalid("linearizable", anomaly("stale read", [4, 5]))]));
    expect(told(found, "What was broken at the time")).toBe(
      "No fault was in force; the last one before (kill) had begun at 1.000 s and ended at 2.000 s: n1 was down.",
    );
  });

  describe("a value that cannot have been there", () => {
    const seen = (name: string, before: string): string =>
      told(
        story(
          made(
            `${before}
             4s 1@n2 invoke read(x)
             5s 1@n2 ok     read(x) {"value":7}`,
            "",
            [invalid("linearizable", anomaly(name, [2, 3]))],
          ),
        ),
        "What clients saw",
      );
    const write = (key: string, end: string): string => `
      1s 0@n1 invoke cas(${key}) [1,7]
      2s 0@n1 ${end}`;
    /** The write belongs to the proof as soon as it is known which one it was. */
    const both = "2 operations within 4.0 s show it, from 1.000 s to 5.000 s; they are listed below.";

    it("may be that of another register", () => {
      expect(seen("value never written", write("y", "ok cas(y) true"))).toBe(
        `Value never written it is. But process 0's cas of 1.000 s wrote 7 to y. ${both}`,
      );
      expect(seen("stale read", write("y", "ok cas(y) true"))).toBe("Stale read it is.");
      expect(seen("value never written", write("y", "ok cas(y) false"))).toBe("Value never written it is.");
    });

    it("may be that of a compare-and-set that was told it had changed nothing", () => {
      expect(seen("value never written", write("x", 'ok cas(x) {"swapped":false}'))).toBe(
        `Value never written it is. But process 0's cas of 1.000 s would have written it, and was answered that it had found another value and changed nothing. ${both}`,
      );
    });

    it("may be of a write that a timeout was taken for the end of", () => {
      const truth = {
        ...anomaly("failed yet applied", [], "outcomes are true"),
        explanation:
          'entry 11 carried out a txn, which its client took for failed for good ("request timed out")',
      };
      expect(told(story(made(calm, "", [invalid("ground-truth", truth)])), "What was seen")).toMatch(
        /\. A timeout does not tell whether a write takes effect: this one did\./,
      );
    });

    it("may be that of a write that had failed, for a reason", () => {
      expect(seen("aborted read", write("x", "fail cas(x) [1,7] ! connection lost"))).toBe(
        `Aborted read it is. Process 0's cas of 1.000 s had been reported as failed ("connection lost"). A lost connection does not tell whether a write takes effect: this one did. ${both}`,
      );
      expect(seen("aborted read", write("x", "fail cas(x) [1,7] ! request timed out"))).toMatch(
        /"request timed out"\)\. A timeout does not tell whether a write takes effect: this one did\./,
      );
      expect(seen("aborted read", write("y", "fail cas(y) [1,7] ! connection lost"))).toBe(
        "Aborted read it is.",
      );
    });
  });

  it.each([
    ["kill", "killed and started again at once"],
    ["pause", "frozen"],
  ])("a %s healed at once was in force for a moment", (fault, done) => {
    const history = `
      1s  nemesis invoke start-${fault} {}
      1s  nemesis ok     start-${fault} {"nodes":["n1"]}
      1s  nemesis invoke heal-${fault}
      1s  nemesis ok     heal-${fault} {"bites":1}
      4s 0@n2 invoke read(x)
      5s 0@n2 ok     read(x) 1`;
    const found = story(made(history, "", [invalid("linearizable", anomaly("stale read", [4, 5]))]));
    expect(told(found, "What was broken at the time")).toBe(
      `Earlier, at 1.000 s, n1 was ${done} (${fault}).`,
    );
  });

  it("a cluster that did not recover is told of from when it was healed, with whoever gave up", () => {
    const history = `
      1s  nemesis invoke start-power {}
      1s  nemesis ok     start-power {"nodes":["n3"]}
      2s  nemesis invoke heal-all
      52s nemesis ok     heal-all {"nodes":["n1","n2","n3"],"bound":50000000000,"recovered":null}`;
    const lost = made(history, "", [invalid("liveness", anomaly("no recovery", [2, 3], "liveness"))]);
    const ended = { node: "n3", time: 2e9, kind: "exit", reason: "the log has a gap" } as const;
    const found = story({ ...lost, result: { ...(lost.result as RunResult), nodeEnds: [ended] } });
    expect([found?.from, found?.until]).toEqual([2e9, 52e9]);
    expect(told(found, "What was broken at the time")).toBe(
      "From 1.000 s to 2.000 s, n3 had no power (power).",
    );
    expect(told(found, "How it came to that")).toBe('n3 exited at 2.000 s: "the log has a gap".');
    const headline = (unserving: string): string | undefined =>
      story(
        made(
          history.replace("null}", `null,"unserving":${unserving}}`),
          "0 n1 leader 1\n0 n2 follower 1",
          lost.result?.verdicts ?? [],
        ),
      )?.headline;
    expect(headline('["n3"]')).toMatch(/: n3 took no writes again after the cluster had been healed /);
    expect(headline('["n1","n2","n3"]')).toMatch(/: nodes took no writes again /);
  });

  it("an unknown anomaly is told in its checker's words", () => {
    const found = story(made(calm, "", [invalid("custom", anomaly("odd thing", [0, 1], "oddness"))]));
    expect(found?.headline).toBe("A promise was broken: oddness does not hold (odd thing).");
    expect(told(found, "What clients saw")).toContain("Odd thing it is.");
  });

  it("nothing is told where nothing is invalid", () => {
    expect(story(made(calm, "", [{ ...(verdicts[0] as Verdict), validity: "unknown" }]))).toBeUndefined();
    expect(story({ ...made(calm, "", []), result: undefined })).toBeUndefined();
  });
});

describe("the strongest anomaly", () => {
  const name = (...verdicts: Verdict[]): string | undefined => strongest(verdicts)?.anomaly.name;
  const inside = invalid("raft-invariants", anomaly("log-matching", [], "raft: log-matching"));
  const slow = invalid("liveness", anomaly("no recovery", [7], "liveness"));

  it("is what clients saw, then what broke inside, then what was slow", () => {
    expect(name(slow, inside, invalid("set", anomaly("stale read", [1])))).toBe("stale read");
    expect(name(slow, inside)).toBe("log-matching");
    expect(name(slow)).toBe("no recovery");
  });

  it("is the graver one, then the one with the shorter proof, then the earlier", () => {
    expect(name(invalid("a", anomaly("stale read", [1]), anomaly("lost update", [1, 2, 3])))).toBe(
      "lost update",
    );
    const found = strongest([
      invalid(
        "a",
        anomaly("stale read", [1, 2, 3]),
        anomaly("stale read", [8, 9]),
        anomaly("stale read", [4, 5]),
      ),
    ]);
    expect(found?.anomaly.witness).toEqual([4, 5]);
  });
});

describe("the story of a real run", () => {
  it("of a quorum that is too small tells of the split brain", async () => {
    const found = story(await real({ workload: "register", bug: "quorum-half", seed: 9, duration: 12 }));
    expect(found?.headline).toContain("split brain");
    expect(told(found, "How it came to that")).toMatch(
      /While .* cut off from .*, two nodes took themselves for the leader, n\d in term 2 and n\d in term 3, and clients on both sides were answered\./,
    );
    expect(told(found, "How it came to that")).toContain("commit-durable");
    expect(JSON.stringify(found?.chapters)).not.toContain("quorum-half");
  });

  it("of a lock whose waiters skip the queue tells of two holders", async () => {
    const found = story(await real({ workload: "lock", bug: "lock-skips-queue", seed: 2, duration: 10 }));
    expect(found?.headline).toContain("two clients held the same lock");
    expect(found?.witness.every((op) => op.f === "acquire")).toBe(true);
    expect(told(found, "What was broken at the time")).not.toBe("");
  });
});

describe("what lies between a mistake and a read that shows it", () => {
  const history = `
    1s  nemesis invoke start-leader-hunt {}
    1s  nemesis ok     start-leader-hunt {}
    20s 0@n1    invoke read(x)
    21s 0@n1    ok     read(x) 1`;
  const leads = (node: string, seconds = 1) => did(seconds, node, "become-leader", { term: 2 });
  const of = (
    found: Anomaly,
    trace: readonly ClusterEvent[],
    more: Partial<FinishedRun> = {},
    ...inside: Verdict[]
  ) => story({ ...made(history, "", [invalid("any", found), ...inside]), trace, ...more });
  const causes = (found: Story | undefined): string => told(found, "How it came to that");
  const stale = anomaly("stale read", [2, 3]);

  it("a node that stayed in a newer term than the leader's, and not one that has just begun an election", () => {
    const stood = (seconds: number) =>
      causes(
        of(anomaly("no progress", [2, 3], "liveness"), [
          leads("n2"),
          did(seconds, "n1", "become-candidate", { term: 3 }),
        ]),
      );
    expect(stood(3)).toContain("n1 had gone on to term 3");
    expect(stood(20)).not.toContain("had gone on to term");
  });

  it("a cut by a hunt, unless that was long ago", () => {
    const cut = (seconds: number) =>
      told(
        of(stale, [did(seconds, "tester", "fault-cut", { victim: "n2", hold: 2e9, isMuted: false })]),
        "What was broken at the time",
      );
    expect(cut(18)).toContain("From 18.000 s to 20.000 s, n2 was cut off");
    expect(cut(2)).not.toContain("n2 was cut off");
    const stall = of(stale, [did(18, "tester", "fault-stall", { victim: "n2", hold: 2e9 })]);
    expect(told(stall, "What was broken at the time")).toContain("all that n2 sent to its clients was held");
  });

  it.each([
    ["yes, term 1", "no, term 2"],
    ["no, term 2", "yes, term 1"],
  ])("the answer %s on which a leader took office, and not another of that moment", (upon, other) => {
    const messages = [upon, other].map((what) => ({ from: "n3", to: "n1", what, sent: 2e9, arrived: 3e9 }));
    const trace = [leads("n2"), leads("n1", 3), did(3, "n1", "elected-upon", { from: "n3", what: upon })];
    const said = causes(of(stale, trace, { messages }));
    expect(said).toContain(`n1 took office on receiving "${upon}"`);
    expect(said).not.toContain(other);
  });

  it("a leader that cannot end a lease, if its snapshot had lost that", () => {
    const late = { ...anomaly("gone late", [2, 3]), explanation: "Lease 70 was still there" };
    const parted = { ...invalid("raft-invariants", anomaly("equal-state", [])), evidence: { index: 5 } };
    const granted = did(2, "n2", "carried-out", { index: 3, did: "lease-grant", lease: "70" });
    const restored = (leases: { readonly [id: string]: [] }) =>
      causes(
        of(late, [granted, did(3, "n2", "recovered", { snapshot: 5, leases }), leads("n2", 4)], {}, parted),
      );
    expect(restored({})).toContain("Only the leader ends leases, and that was n2 from 4.000 s on");
    expect(restored({ 70: [] })).not.toContain("Only the leader ends leases");
  });
});

it("calls it no lost update when a condition is taken to hold that does not, and nothing is overwritten", async () => {
  const compare = [{ key: "kv/0", target: "mod", operator: "=", operand: 2 }];
  const puts = ["1", "2"].map((value) => ({ f: "put", value: { key: "kv/0", value } }));
  const script = [...puts, { f: "txn", value: { compare } }].map((call) => ({ ...call, at: 0, thread: 0 }));
  const found = story(await real({ workload: "kv", faults: [], script, bug: "compare-mixes-revisions" }));
  expect(found?.headline).toContain("told that its conditions held although one of them did not");
});
