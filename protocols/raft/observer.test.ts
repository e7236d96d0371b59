import { BinaryWriter, WireType } from "@bufbuild/protobuf/wire";
import { describe, expect, it } from "vitest";
import type { Verdict } from "../../core/checker.ts";
import { UsageError } from "../../core/usage-error.ts";
import { FrameType, PREFACE } from "../http2/frames.ts";
import { type RaftProtocol, raftOf, withQuorum } from "./declaration.ts";
import { BEAT, VOTE, Wire } from "./testing/wire.ts";
import { coversVotesOrLogs } from "./verdict.ts";

function withLength(message: object): Buffer {
  // The length is the byte of a brace.
  return Buffer.concat([Buffer.of(0, 0, 0, 123), Buffer.from(JSON.stringify(message).padEnd(123))]);
}

describe("a double vote is seen in", () => {
  const json = JSON.stringify;
  const flat = { ...VOTE, ...BEAT, term: 1, voteGranted: false, success: false };
  it.each<[string, (wire: Wire, link: string) => unknown, Omit<RaftProtocol, "name">?]>([
    [
      "snake case, without zeros and with a text for a number",
      (wire, link) =>
        wire.post(link, "/rpc", { term: "1", candidate_id: "x" }, { term: "1", vote_granted: true }),
    ],
    [
      "envelopes, and a reply without a term",
      (wire, link) =>
        wire.post(
          link,
          "/rpc",
          { method: "x", params: [{ Term: 1, ...VOTE }] },
          { result: json({ VoteGranted: true }) },
        ),
    ],
    [
      "one-way messages of one type",
      (wire, link) =>
        wire
          .post(link, "/raft", { ...flat, type: "RequestVote" })
          .post(`c${link[0]}`, "/raft", { ...flat, type: "RequestVoteResponse", voteGranted: true }),
    ],
    [
      "lines",
      (wire, link) => wire.send(link, `${json({ term: 1, ...VOTE })}\n`, '{"term":1,"voteGranted":true}\n'),
    ],
    [
      "frames with lengths",
      (wire, link) => wire.send(link, withLength({ term: 1, ...VOTE }), withLength({ voteGranted: true })),
    ],
    [
      "other names",
      (wire, link) => wire.post(link, "/ask", { epoch: 1, who: { id: "x" } }, { ok: 1 }),
      { fields: { term: ["epoch", "era"], voteGranted: "ok", candidateId: (message) => message.who.id } },
    ],
  ])("%s", (_, vote, protocol) => {
    const wire = new Wire(protocol);
    vote(wire, "ac");
    vote(wire, "ac");
    expect(wire.anomalies).toEqual([]);
    vote(wire, "bc");
    expect(wire.anomalies).toEqual(["double vote"]);
  });
});

describe("gRPC", () => {
  const PROTO = `syntax = "proto3"; package kv.v1; option go_package = "a//b;c";
    service Raft { rpc Ask (Ask.Request) returns (.kv.v1.Answer) {} /* rpc */ }
    message Ask { message Request { string candidate_id = 1; uint64 term = 7 [deprecated = true]; } }
    message Answer { oneof result { bool vote_granted = 3; } } // the end`;
  const frame = (type: number, flags: number, payload: Uint8Array): Buffer =>
    Buffer.concat([Buffer.of(0, 0, payload.length, type, flags, 0, 0, 0, 1), payload]);
  const half = (headers: string[][], number: number): Buffer => {
    const block = [...headers, ["content-type", "application/grpc"]].flatMap((pair) => [
      Buffer.of(0),
      ...pair.flatMap((text) => [Buffer.of(text.length), Buffer.from(text)]),
    ]);
    const message = new BinaryWriter().tag(number, WireType.Varint).uint32(1).finish();
    return Buffer.concat([
      frame(FrameType.headers, 4, Buffer.concat(block)),
      frame(FrameType.data, 0, Buffer.concat([Buffer.of(0, 0, 0, 0, message.length), message])),
    ]);
  };
  const call = [Buffer.concat([Buffer.from(PREFACE), half([[":path", "/kv.v1.Raft/Ask"]], 7)]), half([], 3)];

  it("is read by its .proto file", () => {
    expect(new Wire({}, PROTO).send("ac", ...call).send("bc", ...call).anomalies).toEqual(["double vote"]);
  });

  it("is left out without one", () => {
    expect(new Wire().send("ac", ...call).verdict).toMatchObject({
      detail: "/kv.v1.Raft/Ask",
      remedy: expect.stringContaining("proto:"),
    });
  });
});

describe("no alarm for", () => {
  it("a response that only confirms a one-way message", () => {
    const wire = new Wire()
      .post("ab", "/raft", { term: 2, ...VOTE })
      .post("ba", "/raft", { term: 2, voteGranted: true });
    wire.post("ab", "/raft", { term: 2, ...BEAT }).post("ca", "/raft", { term: 1, ...VOTE });
    wire.post("ac", "/raft", { term: 1, voteGranted: true });
    expect(wire.post("cb", "/raft", { term: 1, ...BEAT }, { success: true }).anomalies).toEqual([]);
  });

  it("an envelope's success", () => {
    const wire = new Wire().elect("ac", 1).elect("bc", 2);
    wire.post("ac", "/append", { term: 1, ...BEAT }, { success: true, data: { term: 2, success: false } });
    expect(wire.anomalies).toEqual([]);
    expect(wire.post("ac", "/append", { term: 1, ...BEAT }, { success: true }).anomalies).toEqual([
      "term regression",
    ]);
  });

  it("a candidate that had not saved its term", () => {
    const wire = new Wire().elect("ab", 1).post("ca", "/vote", { term: 5, ...VOTE });
    wire.observer.ended("c");
    expect(wire.post("ac", "/append", { term: 1, ...BEAT }, { term: 1, success: true }).anomalies).toEqual(
      [],
    );
  });

  it("a log from 0", () => {
    const first = {
      term: 1,
      prevLogIndex: -1,
      prevLogTerm: -1,
      entries: [{ term: 1 }, { term: 1 }],
      leaderCommit: -1,
    };
    const wire = new Wire().post(
      "ab",
      "/vote",
      { term: 1, ...VOTE, lastLogIndex: -1 },
      { voteGranted: true },
    );
    wire.post("ab", "/append", first, { success: true }).post("ac", "/append", { ...first, leaderCommit: 1 });
    expect(wire.anomalies).toEqual([]);
    wire.post("ac", "/append", { ...first, leaderCommit: 2 }).stand("c");
    expect(wire.anomalies).toEqual(["commit without a majority"]);
  });

  it("what follows the loss of a disk, and the scope says so", () => {
    const wire = new Wire().elect("ac", 1);
    wire.observer.forgets("disk fault (loss)");
    expect(wire.elect("bc", 1).anomalies).toEqual([]);
    expect(wire.leftOut).toContain("Raft's rules after a disk fault (loss)");
  });

  it.each<[string, () => Wire]>([
    ["is declared", () => new Wire({ membership: "dynamic" }).elect("ab", 1)],
    [
      "shows",
      () =>
        new Wire()
          .post("ab", "/append", { term: 1, ...BEAT }, { success: true })
          .post("bc", "/vote", { term: 1, ...VOTE }),
    ],
  ])("a commit of one node, where a changing membership %s", (_, begin) => {
    const wire = begin().append("ab", 1).stand("b");
    expect([wire.anomalies, wire.leftOut]).toEqual([[], expect.arrayContaining(["commit by a majority"])]);
    expect(new Wire().elect("ab", 1).append("ab", 1).stand("b").anomalies).toEqual([
      "commit without a majority",
    ]);
  });

  it("a commit whose acknowledgement could not be read", () => {
    const wire = new Wire().elect("ab", 1);
    wire
      .send("ab", "POST /append HTTP/1.1\r\ncontent-encoding: gzip\r\ncontent-length: 1\r\n\r\nx")
      .append("ac", 1)
      .stand("b");
    expect([wire.anomalies, wire.leftOut]).toEqual([[], expect.arrayContaining(["commit by a majority"])]);
  });

  it.each([
    [true, []],
    [false, ["acknowledged entry lost"]],
  ])("a refusal, if the disk may fail (%s)", (mayFail, anomalies) => {
    const wire = new Wire({ fields: { conflict: () => true } })
      .elect("ab", 1)
      .append("ab", 0, { success: true });
    if (mayFail) wire.observer.mayRefuse("b");
    wire.post(
      "ab",
      "/append",
      { term: 1, ...BEAT, prevLogIndex: 1, prevLogTerm: 1 },
      { term: 1, success: false },
    );
    expect(wire.append("ab", 0, { success: true }).anomalies).toEqual(anomalies);
  });
});

it("a node that wins the same term again has lost its term", () => {
  const wire = new Wire().elect("ab", 1).elect("ab", 1);
  expect(wire.anomalies).toEqual([]);
  wire.observer.ended("a");
  expect(wire.elect("ab", 1).anomalies).toEqual(["term regression"]);
});

it("reports only the first breach", () => {
  expect(new Wire().elect("ac", 1).elect("bc", 1).anomalies).toEqual(["double vote"]);
});

it("gives no verdict if nothing matches, and names what it saw without its values", () => {
  const { validity, detail } = new Wire().post("ab", "/sync", { epoch: 1, token: "hidden" }).verdict;
  expect([validity, detail]).toEqual([undefined, "the nodes sent /sync {epoch, token}"]);
});

it("knows who leads until it shows a later term, or ends", () => {
  const wire = new Wire().elect("ac", 1).elect("bc", 2);
  const terms = (): unknown[] => ["a", "b"].map((node) => wire.observer.roles.termLedBy(node));
  expect(terms()).toEqual([1, 2]);
  wire.post("ba", "/append", { term: 2, ...BEAT }, { term: 2, success: true }).observer.ended("b");
  expect(terms()).toEqual([undefined, undefined]);
});

describe("a declaration", () => {
  it.each<[unknown, RegExp]>([
    ["paxos", /protocol: "raft"/],
    [{ name: "raft", field: {} }, /did you mean fields/],
    [{ name: "raft", fields: { prevLogIdx: "x" } }, /did you mean prevLogIndex/],
    [{ name: "raft", fields: { term: 1 } }, /fields\.term/],
    [{ name: "raft", membership: true }, /"dynamic"/],
  ])("%j is refused", (protocol, message) => {
    const read = (): unknown => raftOf({ name: "kv", protocol: protocol as RaftProtocol });
    expect(read).toThrow(UsageError);
    expect(read).toThrow(message);
  });

  it("implies a majority, unless the system has a quorum", () => {
    const system = { name: "kv", protocol: "raft" } as const;
    expect(withQuorum(system)).toMatchObject({ quorum: "majority" });
    expect(withQuorum({ ...system, quorum: "all" }).quorum).toBe("all");
  });
});

describe("the advice on a reply without voteGranted", () => {
  const withReply = (reply: object): Wire =>
    new Wire()
      .post("ab", "/vote", { term: 1, ...VOTE }, { term: 1, ...reply })
      .post("ab", "/append", { term: 1, ...BEAT }, { term: 1, success: true });
  const remedyFor = (reply: object): string | undefined =>
    withReply(reply).verdict.notCompared?.find(({ what }) => what === "one vote per term")?.remedy;

  it.each([{ type: "vote_reply", vote: "x" }, { rejected: true }, { notGranted: true }, { isLearner: true }])(
    "has no mapping for %j, which may be a refusal",
    (reply) => expect(remedyFor(reply)).toBe("Declare protocol.fields.voteGranted."),
  );
  it("names the flag that says yes", () =>
    expect(remedyFor({ isLearner: true, granted: true })).toContain('voteGranted: "granted"'));
  it("goes with a verdict that covers neither votes nor logs", () => {
    const covers = (reply: object): boolean => coversVotesOrLogs(withReply(reply).verdict as Verdict);
    expect([covers({ vote: "x" }), covers({ voteGranted: true })]).toEqual([false, true]);
  });
});
