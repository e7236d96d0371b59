import { describe, expect, it } from "vitest";
import type { ClusterEvent } from "../../../core/cluster.ts";
import { parseHistory } from "../../../core/history/notation.ts";
import type { MessageRecord, RunResult } from "../../../core/result.ts";
import { tellStory } from "../../../reports/explain/story.ts";
import { event } from "../../../reports/testdata/trace.ts";
import { parsePlan } from "../../plan.ts";
import { explainer } from "./explainer.ts";
import { reigns } from "./leadership.ts";

interface Seen {
  readonly history?: string;
  readonly trace?: readonly ClusterEvent[];
  readonly messages?: readonly MessageRecord[];
  readonly name?: string;
  readonly guarantee?: string;
}

const CONFIRMED = `
  1s 0@n1 invoke write(x) 1
  2s 0@n1 ok     write(x)
  8s 1@n2 invoke read(x)
  9s 1@n2 ok     read(x) {"value":7}`;

/** All clients' operations prove it, unless it is one of raft's rules that broke. */
function headline({
  history: lines = CONFIRMED,
  trace = [],
  messages = [],
  name = "stale read",
  guarantee = "linearizability",
}: Seen): string | undefined {
  const history = parseHistory(lines);
  const witness = guarantee.startsWith("raft") ? [] : history.client.map(({ invokeIndex }) => invokeIndex);
  const anomaly = { name, guarantee, explanation: "it is so", witness };
  const verdict = {
    checker: "any",
    validity: "invalid",
    reason: "",
    checked: 1,
    anomalies: [anomaly],
    evidence: { time: 9e9, node: "n2", term: 3 },
  } as const;
  const result: RunResult = {
    validity: "invalid",
    vacuous: false,
    summary: "",
    verdicts: [verdict],
    faults: [],
    nodeEnds: [],
    reached: {},
    counts: { operations: 0, events: 0, virtualSeconds: 0 },
    traceHash: "",
    phases: {},
    notes: [],
  };
  const run = { plan: parsePlan({}), history, torn: false, trace, messages, result };
  return tellStory(run, { nodes: ["n1", "n2", "n3"], spans: [], reigns: reigns(run, [], 9e9) }, explainer)
    ?.headline;
}

/** What process 0 asked for at 1 s, carried out as an entry. */
function done(seconds: number, node: string, index: number, more = {}): ClusterEvent {
  const detail = { index, term: 2, did: "put", process: 0, asked: 1e9, of: "n1", ...more };
  return event(seconds, node, "carried-out", detail);
}

const PLAIN = /^A promise was broken: a client was answered from an old state .* \(stale read\)\.$/;

describe("a violation is named after what became of the operations that prove it", () => {
  it.each<[string, string, readonly ClusterEvent[], readonly ClusterEvent[]]>([
    [
      "a write that became two entries, unless one was refused",
      "one write was carried out more than once (duplicate write)",
      [done(1.5, "n1", 7), done(1.6, "n1", 8)],
      [done(1.5, "n1", 7), done(1.6, "n1", 8, { refused: "no lease" })],
    ],
    [
      "a confirmed write that a restart took, unless the log still had it",
      "a write was confirmed to its client, and was gone after a restart (lost write)",
      [done(1.5, "n1", 7), event(3, "n1", "recovered", { last: 6 })],
      [done(1.5, "n1", 7), event(3, "n1", "recovered", { last: 7 })],
    ],
    [
      "a confirmed write in whose place a node has another, unless it is the same",
      "node carried out another entry in its place (lost write)",
      [done(1.5, "n1", 7), done(3, "n3", 7, { term: 3, process: 5 })],
      [done(1.5, "n1", 7), done(3, "n3", 7)],
    ],
  ])("%s", (_, what, trace, near) => {
    expect(headline({ trace })).toMatch(/^A promise was broken: /);
    expect(headline({ trace })).toContain(what);
    expect(headline({ trace: near })).toMatch(PLAIN);
  });

  it("two leaders whose clients were answered, rather than the entry that they did not share", () => {
    const other = done(3, "n2", 7, { term: 3, process: 5 });
    const leads = (seconds: number, node: string, term: number) =>
      event(seconds, node, "become-leader", { term });
    const trace = [leads(0.5, "n1", 2), leads(1.2, "n2", 3), done(1.5, "n1", 7), other];
    expect(headline({ trace, name: "two writes share a revision" })).toContain("(split brain)");
  });

  it("a write that was never confirmed may be gone", () => {
    const trace = [done(1.5, "n1", 7), event(3, "n1", "recovered", { last: 6 })];
    const history = CONFIRMED.replace("ok     write(x)", "info   write(x) 1 ! no answer");
    expect(headline({ history, trace })).toMatch(PLAIN);
  });

  it("a client that was given the outcome of another request", () => {
    const client = { process: 0, sent: 1e9, arrived: 1.2e9 };
    const messages = [
      { ...client, from: "clients", to: "n1", what: "put" },
      {
        ...client,
        from: "n1",
        to: "clients",
        what: "put: revision 3",
        sent: 1.5e9,
        arrived: 2e9,
        asked: 1e9,
      },
    ];
    const history = `0s 2@n1 invoke write(x) 7${CONFIRMED}`;
    const trace = [done(1.5, "n1", 7, { process: 2, asked: 0 }), done(1.7, "n1", 8)];
    expect(headline({ history, messages, trace })).toContain(
      "a client was given the outcome of another request than its own (mixed-up answers)",
    );
    expect(headline({ history, messages, trace: [done(1.5, "n1", 7)] })).toMatch(PLAIN);
  });

  it("nodes that parted, if the answers are about one moment of the store", () => {
    const grant = (node: string, lease: string) =>
      event(3, node, "carried-out", { index: 3, term: 2, did: "lease-grant", gave: lease });
    const trace = [grant("n1", "lease 1"), grant("n2", "lease 2")];
    expect(headline({ trace, guarantee: "reads at a revision" })).toMatch(
      /: there were different data for the same moment .* \(diverged state\)\.$/,
    );
    expect(headline({ trace })).toMatch(PLAIN);
  });
});

describe("a client, and not the store, broke the promise", () => {
  it("if it took a late answer for that to its next request", () => {
    const history = `
      1s 0@n1 invoke read(x)
      2s 0@n1 fail   read(x) ! gave up
      3s 0@n1 invoke read(x)
      4s 0@n1 ok     read(x) 1`;
    const answerTo = (asked: number): MessageRecord => ({
      from: "n1",
      to: "clients",
      what: "range: revision 1",
      process: 0,
      sent: 3.5e9,
      arrived: 4e9,
      asked,
    });
    const told = (asked: number) => headline({ history, messages: [answerTo(asked)], name: "stale value" });
    expect(told(1e9)).toMatch(
      /^A client, not the store, broke a promise: a client took the answer to an earlier request /,
    );
    expect(told(3e9)).toMatch(/^A promise was broken: a client was shown an old value /);
  });

  it("if it reported a write as failed that may still take effect", () => {
    const told = (error: string) =>
      headline({
        history: CONFIRMED.replace("write(x) 1", "write(x) 7").replace(
          "ok     write(x)",
          `fail   write(x) 7 ! ${error}`,
        ),
        name: "aborted read",
      });
    expect(told("request timed out")).toMatch(
      /^A client, not the store, .* reported a write as failed for good, though it could not know that/,
    );
    expect(told("no such lease")).toMatch(/^A promise was broken: a write was reported to have failed /);
  });
});

it("names the rule that was broken first, if the one that was seen to break only followed from it", () => {
  const cut = (term: number) => [
    event(1, "n2", "become-follower", { term: 3 }),
    event(2, "n2", "log-truncated", { term, from: 7, previousLast: 9 }),
  ];
  const told = (term: number) =>
    headline({ trace: cut(term), name: "log-matching", guarantee: "raft: log-matching" });
  expect(told(2)).toMatch(
    /: a node has to refuse leaders of terms before its own\. .* another rule broke \(log-matching\)\.$/,
  );
  expect(told(3)).toMatch(/: entries of the same index and term .* \(log-matching\)\.$/);
});
