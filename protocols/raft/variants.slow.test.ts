/** Messages that have two readings, and the lines that settle them. */
import { describe, expect, it } from "vitest";
import { BEAT, VOTE, Wire } from "./testing/wire.ts";

const YES = { term: 1, voteGranted: true };
const OK = { term: 1, success: true };
const SECOND = { term: 1, ...BEAT, prevLogIndex: 1, prevLogTerm: 1, entries: [{ term: 1, command: "y" }] };

/** Plays without a conviction, and then again with the line that the scope gives for `rule`. */
function settled(rule: string, play: (wire: Wire) => unknown, nodes = "abc"): Wire {
  const plain = new Wire({}, "", nodes);
  play(plain);
  const { verdict } = plain;
  const { remedy = "" } = [verdict, ...(verdict.notCompared ?? [])].find(({ what }) => what === rule) ?? {};
  expect([plain.anomalies, remedy]).toEqual([[], expect.stringContaining(" in protocol")]);
  const wire = new Wire(new Function(`return { ${remedy.split(/^Declare | in protocol/)[1]} }`)(), "", nodes);
  play(wire);
  expect(wire.verdict.validity).toBeDefined();
  expect(wire.leftOut).not.toContain(rule);
  return wire;
}

/** Node a asks all others, and `voters` grant. */
function campaign(wire: Wire, others: string, voters = others): Wire {
  for (const node of others)
    wire.post(`a${node}`, "/vote", { term: 1, ...VOTE }, { term: 1, voteGranted: voters.includes(node) });
  return wire;
}

describe("two groups that differ by", () => {
  type Mark = (
    group: number,
    link: string,
  ) => { path?: string; query?: string; body?: object; port?: number; headers?: string };
  const play = (mark: Mark) => (wire: Wire) => {
    for (const [group, link] of ["ac", "bc"].entries()) {
      const post = (rpc: string, request: object, reply: object): void => {
        const { path = "", query = "", body, ...via } = mark(group, link);
        Object.assign(wire, via).post(
          link,
          `${path}/${rpc}${query}`,
          { term: 1, ...request, ...body },
          reply,
        );
      };
      post("vote", VOTE, YES);
      for (let i = 0; i < 3; i++) post("append", BEAT, OK);
    }
  };

  it.each<[string, Mark]>([
    ["a number in the path", (group) => ({ path: `/raft/${group}` })],
    ["a word in the path", (group) => ({ path: group ? "/data" : "/meta" })],
    ["the query", (group) => ({ query: `?g=${group}` })],
    ["a header", (group) => ({ headers: `x-ring: ${group}\r\n` })],
    ["the port", (group) => ({ port: 7000 + group })],
    ["a field of any name", (group) => ({ body: { head: { ring: group } } })],
    ["a field that omits 0", (group) => ({ body: { ring: group || undefined } })],
  ])("%s", (_, mark) => {
    expect(settled("Raft's rules", play(mark)).verdict.validity).toBe("valid");
  });

  let id = 0;
  it.each<[string, Mark]>([
    ["their senders", (group, link) => ({ path: `/${link[0]}`, body: { from: group } })],
    ["the numbers of requests", () => ({ body: { id: id++ } })],
    ["the flag of a transfer", (group) => ({ body: { leadershipTransfer: group === 1 } })],
  ])("only %s are one, with a double vote", (_, mark) => {
    const wire = new Wire();
    play(mark)(wire);
    expect(wire.anomalies).toEqual(["double vote"]);
  });
});

describe("connections that begin with", () => {
  type Frame = (message: object) => string;
  type Hello = (group: number, node: string) => string;
  const line: Frame = (message) => `${JSON.stringify(message)}\n`;
  const sized: Frame = (message) => `\0\0\0${String.fromCharCode(line(message).length)}${line(message)}`;
  const counted: Frame = (message) => `${line(message).length}:${line(message)}`;
  const play = (hello: Hello, frame: Frame) => (wire: Wire) => {
    for (const [group, node] of ["a", "b"].entries())
      wire
        .send(`${node}c`, hello(group, node) + frame({ term: 1, ...VOTE }), frame(YES))
        .send(`${node}c`, hello(group, node) + frame({ term: 1, ...BEAT }), frame(OK));
    return wire;
  };

  it.each<[string, Hello, Frame]>([
    ["a message", (ring, me) => line({ me, ring }), line],
    [
      "a second message that omits 0",
      (ring) => sized({ v: 1 }) + sized({ v: 1, r: ring || undefined }),
      sized,
    ],
    ["a line", (group, node) => `HELLO ${node} ${group ? "data" : "meta"}\n`, counted],
    ["a byte", (group) => String.fromCharCode(group + 1), sized],
  ])("the group in %s need a line", (_, hello, frame) => {
    const wire = settled("Raft's rules", play(hello, frame));
    expect(wire.anomalies).toEqual([]);
    for (const group of [0, 1]) play((_, node) => hello(group, node), frame)(wire);
    expect(wire.anomalies).toEqual(["double vote"]);
  });

  it.each<[string, Hello, Frame]>([
    ["a length", () => "", sized],
    ["the sender in a message", (_, me) => line({ me, version: 2 }), line],
    ["the sender in a line", (_, node) => `HELLO ${node}\n`, counted],
    ["a forwarded write at times", (group) => (group ? line({ put: "x" }) : ""), line],
  ])("%s are of one group", (_, hello, frame) => {
    expect(play(hello, frame)(new Wire()).anomalies).toEqual(["double vote"]);
  });
});

describe("pre-votes", () => {
  const play = (route: string, more: object) => (wire: Wire) =>
    wire
      .post("bc", route, { term: 1, ...VOTE, ...more }, YES)
      .post("ac", route, { term: 1, ...VOTE, ...more }, YES)
      .elect("ac", 1);

  it.each([
    ["/pre-vote", {}],
    ["/vote", { is_pre_vote: true }],
  ])("at %s with %j are ignored", (route, more) => {
    const wire = play(route, more)(new Wire());
    expect([wire.verdict.validity, wire.leftOut.includes("one vote per term")]).toEqual(["valid", false]);
  });

  it.each([
    ["/probe", {}],
    ["/vote", { dry: true }],
    ["/vote", { mode: "trial" }],
  ])("at %s with %j need a line", (route, more) => {
    expect(settled("one vote per term", play(route, more)).anomalies).toEqual([]);
  });

  it("are not suspected while the end of a log has an unknown name", () => {
    const wire = new Wire();
    for (const end of [1, 2]) wire.post("ab", "/vote", { term: 1, candidateId: "a", end }, YES);
    expect(wire.append("ab", 0).verdict.notCompared).toContainEqual(
      expect.objectContaining({ what: "one vote per term", remedy: "Declare protocol.fields.lastLogIndex." }),
    );
  });

  it("end a leadership", () => {
    const wire = new Wire().elect("ab", 1).post("ab", "/prevote", { term: 2, ...VOTE });
    expect(wire.observer.roles.termLedBy("a")).toBeUndefined();
  });
});

describe("a reply", () => {
  it("that is named by its outcome", () => {
    const wire = settled("commit by a majority", (each) =>
      campaign(each, "bc")
        .append("ab", 0)
        .post("ba", "/message", { type: "AppendEntriesRejected", term: 1, prevLogIndex: 0 })
        .post("ba", "/message", { type: "AppendEntriesAccepted", term: 1 })
        .append("ac", 1)
        .stand("c"),
    );
    expect(wire.anomalies).toEqual([]);
    expect(wire.post("ab", "/append", { ...SECOND, leaderCommit: 2 }).stand("c").anomalies).toEqual([
      "commit without a majority",
    ]);
  });

  it("that comes after a sync, as a message of its own", () => {
    const play = (wire: Wire): Wire =>
      wire
        .elect("ab", 1)
        .append("ab", 0)
        .post("ba", "/x", { type: "Flushed", term: 1 })
        .append("ab", 1)
        .stand("b");
    expect(settled("commit by a majority", play).anomalies).toEqual([]);
  });

  it("that may acknowledge a part of its batch", () => {
    const play = (durable: number) => (wire: Wire) =>
      wire
        .elect("ab", 1)
        .append("ab", 0, { ...OK, durable })
        .post("bc", "/vote", { term: 2, ...VOTE });
    expect(settled("acknowledged entries survive", play(0)).anomalies).toEqual([]);
    expect(play(1)(new Wire()).anomalies).toEqual(["acknowledged entry lost"]);
  });

  it("that refuses without a reason", () => {
    const play = (wire: Wire): Wire =>
      wire
        .elect("ab", 1)
        .append("ab", 0, OK)
        .post("ab", "/append", SECOND, { term: 1, success: false })
        .append("ab", 0, OK);
    expect(settled("acknowledged entries survive", play).anomalies).toEqual(["acknowledged entry lost"]);
    expect(play(new Wire({ fields: { conflict: () => false } })).verdict.notCompared).toBeUndefined();
  });

  it("that follows a receipt with the same field", () => {
    const wire = new Wire({ fields: { voteGranted: "ok" } });
    for (const link of ["ac", "bc"]) wire.post(link, "/raft", { term: 1, ...VOTE }, { ok: true });
    expect(wire.post("ca", "/raft", { term: 1, ok: true }).append("ac", 0).verdict.validity).toBe("valid");
  });
});

it.each<[string, string, object]>([
  ["a forwarded proposal", "ba", { entries: [{ command: "x" }], leaderId: "a" }],
  ["a request to catch up", "ba", { prevLogIndex: 3, prevLogTerm: 1 }],
  ["a follower's heartbeat", "bc", { type: "heartbeat", leaderId: "a" }],
  ["a relayed request", "bc", { ...BEAT, leaderId: "a" }],
  ["a transfer", "ab", { type: "TimeoutNow", lastLogIndex: 0, lastLogTerm: 0 }],
])("%s makes no second leader", (_, link, message) => {
  const wire = campaign(new Wire(), "bc").post("ab", "/raft", { term: 1, ...BEAT, leaderId: "a" });
  expect(wire.post(link, "/raft", { term: 1, ...message }).anomalies).toEqual([]);
  expect(wire.leftOut).not.toContain("one vote per term");
  expect(wire.post("bc", "/raft", { term: 1, ...BEAT, leaderId: "b" }).anomalies).toEqual([
    "two leaders of a term",
  ]);
});

it("a command that has only gained a field", () => {
  const play = (later: object) => (wire: Wire) => {
    wire.elect("ab", 1);
    for (const command of [{ key: "x" }, later])
      wire.post("ab", "/append", { term: 1, ...BEAT, entries: [{ term: 1, command }] });
    return wire;
  };
  expect(settled("one command per entry", play({ key: "x", result: 1 })).anomalies).toEqual([]);
  expect(play({ key: "y", result: 1 })(new Wire()).anomalies).toEqual(["command mismatch"]);
});

it("a matchIndex that counts entries leaves its rules undecided", () => {
  const wire = new Wire().elect("ab", 1);
  for (const at of [0, 1, 2])
    wire.post("ab", "/append", { ...SECOND, prevLogIndex: at, leaderCommit: at }, { ...OK, matchIndex: 1 });
  expect([wire.anomalies, wire.leftOut]).toEqual([
    [],
    ["election restriction", "acknowledged entries survive"],
  ]);
});

it("leaders that are ordered by term and id", () => {
  const wire = settled("Raft's rules", (each) => {
    for (const [node_id, link] of ["ac", "bc"].entries()) {
      const vote = { leader_id: { term: 1, node_id } };
      each
        .post(link, "/raft-vote", { vote }, { vote, vote_granted: true })
        .post(link, "/raft-append", { vote, entries: [] });
    }
  });
  expect(wire.anomalies).toEqual([]);
});

it("a first heartbeat does not hide the entries that all nodes began with", () => {
  const wire = new Wire().post("ab", "/vote", { term: 1, ...VOTE, lastLogIndex: 3, lastLogTerm: 1 }, YES);
  wire
    .post("ab", "/append", { term: 1, leaderId: "a" }, OK)
    .post("ab", "/append", { ...SECOND, prevLogIndex: 3, leaderCommit: 3 });
  expect([wire.anomalies, wire.leftOut]).toEqual([[], []]);
});

describe("a majority", () => {
  const commit = (wire: Wire): Wire => wire.append("ab", 0, OK).append("ab", 1);
  const five = (): Wire => campaign(new Wire({}, "", "abcde"), "bcde");

  it("is missed once too many nodes have stood for the others to be learners", () => {
    const wire = commit(five()).stand("bc");
    expect(wire.anomalies).toEqual([]);
    expect(wire.stand("d").anomalies).toEqual(["commit without a majority"]);
  });

  it("is missed once no choice of learners explains all commits", () => {
    const wire = commit(five()).stand("e");
    const commitWith = (node: string, prevLogIndex: number): string[] =>
      wire
        .post(`a${node}`, "/append", { ...SECOND, prevLogIndex }, OK)
        .post(`a${node}`, "/append", { ...SECOND, prevLogIndex, leaderCommit: prevLogIndex + 1 }).anomalies;
    expect([commitWith("b", 1), commitWith("c", 2)]).toEqual([[], ["commit without a majority"]]);
  });

  it("may be a single voter, whose learners grant their votes later", () => {
    const play = (wire: Wire): Wire =>
      campaign(wire, "bc", "").append("ab", 1).post("ba", "/raft", YES).post("ca", "/raft", YES);
    expect(settled("election by a majority", play).anomalies).toEqual(["leader without a majority"]);
  });

  it("of fewer voters excuses a learner that grants every vote", () => {
    const twice = (wire: Wire): string[] => wire.post("ce", "/vote", { term: 1, ...VOTE }, YES).anomalies;
    expect([twice(commit(five())), twice(five())]).toEqual([[], ["double vote"]]);
  });

  it.each<[string, string, (wire: Wire) => unknown]>([
    ["learners", "abcde", (wire) => commit(campaign(wire, "bcde", "bc"))],
    ["learners that grant votes", "abcde", (wire) => commit(campaign(wire, "bcde")).append("ad", 1, OK)],
    ["one voter that waits for a learner", "abc", (wire) => campaign(wire, "bc").append("ab", 1, OK)],
    ["an even number of nodes", "abcd", (wire) => commit(campaign(wire, "bcd").stand("bcd"))],
    [
      "changes that nobody requested",
      "abcde",
      (wire) =>
        commit(
          campaign(wire, "bcde")
            .stand("bcde")
            .append("ab", 0)
            .post("ab", "/append", { ...SECOND, entries: [{ term: 1, voters: ["a", "b"] }] }),
        ),
    ],
  ])("is unknown with %s", (_, nodes, play) => {
    expect(settled("commit by a majority", play, nodes).anomalies).toEqual(["commit without a majority"]);
  });

  it.each([
    ["e", ["commit without a majority"]],
    ["de", []],
  ])("follows the removal of %s", (removed, anomalies) => {
    const wire = five().stand("bcde");
    for (const node of removed) wire.observer.membership(node, false);
    expect(commit(wire).anomalies).toEqual(anomalies);
  });
});

it("the rules outlast the wipe of a removed node, until it acts against what it forgot", () => {
  const wiped = (): Wire => {
    const wire = campaign(new Wire(), "bc").append("ab", 0, OK).append("ab", 1);
    wire.observer.membership("b", false);
    wire.observer.ended("b");
    wire.observer.wiped("b");
    return wire.post("ba", "/vote", { term: 1, ...VOTE });
  };
  expect(
    wiped()
      .post("ac", "/append", { ...SECOND, leaderCommit: 2 })
      .stand("c").anomalies,
  ).toEqual(["commit without a majority"]);
  const wire = wiped().elect("cb", 2);
  expect([wire.anomalies, wire.leftOut]).toEqual([[], [expect.stringContaining("wiped node")]]);
});

it.each<[string, (wire: Wire, snapshot: object) => unknown]>([
  [
    "in chunks",
    (wire, snapshot) =>
      [0, 1, 2].map((offset) =>
        wire.post("ab", "/snapshot", { ...snapshot, offset, done: offset === 2 }, { term: 1 }),
      ),
  ],
  [
    "one-way",
    (wire, snapshot) => wire.post("ab", "/", snapshot).post("ba", "/", { type: "SnapshotReply", term: 1 }),
  ],
  [
    "acknowledged like entries",
    (wire, snapshot) => wire.post("ab", "/", snapshot).post("ba", "/", { ...OK, matchIndex: 9 }),
  ],
])("a snapshot that is %s gives each event once", (_, send) => {
  const wire = new Wire().elect("ab", 1);
  send(wire, { term: 1, lastIncludedIndex: 9 });
  expect(wire.events.filter(({ kind }) => kind.startsWith("snapshot"))).toMatchObject([
    { node: "a", kind: "snapshot-sent", detail: { to: "b", index: 9 } },
    { node: "b", kind: "snapshot-restored", detail: { index: 9 } },
  ]);
});
