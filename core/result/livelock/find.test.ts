import { describe, expect, it } from "vitest";

import { parseHistory } from "../../history/notation.ts";
import { MILLISECOND, SECOND } from "../../runtime/runtime.ts";
import { livelocksIn } from "./find.ts";
import { describeLivelock } from "./livelock.ts";
import { Tally } from "./tally.ts";

const nodes = ["n1", "n2", "n3"];

/** The store serves for three seconds, and not at all from 10 s to 40 s, when n1 and n2 are its healed majority. */
const history = parseHistory(
  [
    ...[0, 1, 2].map((at) => `${at}s 0 invoke write 1\n${at}s 0 ok write 1`),
    "10s nemesis invoke heal-core",
    '40s nemesis ok heal-core {"core":["n1","n2"]}',
  ].join("\n"),
);

/** Calls `act` with each time from `from` to `until` seconds, and its number. */
function every(ms, from, until, act) {
  for (let i = 0, time = from * SECOND; time < until * SECOND; time += ms * MILLISECOND) act(time, i++);
}

function sentences(plant, { guarantee = "liveness", dead = [] } = {}) {
  const [tally, trace, nodeEnds] = [new Tally(), [], []];
  const stamp = (time) => new Date(time / MILLISECOND).toISOString();
  plant({
    tally,
    nodeEnds,
    log: (node, time, text) => tally.logged(time, node, `${stamp(time)} ${text}`),
    declared: (node, time, event) => trace.push({ time, node, kind: "logged", detail: { event } }),
    event: (node, time, kind, detail) => trace.push({ time, node, kind, detail }),
    send: (from, to, time, isRepeated) => tally.of(from, "message", to).count(time, isRepeated),
  });
  const verdicts = [{ validity: "invalid", anomalies: [{ guarantee, witness: [6, 7] }] }];
  const can = {
    events: { kinds: ["batch-applied", "become-candidate"] },
    processes: { state: (node) => (dead.includes(node) ? "dead" : "running") },
  };
  return livelocksIn(verdicts, history, { trace, nodeEnds }, { nodes, can, tally }, 40 * SECOND).map(
    describeLivelock,
  );
}

const snapshots = ({ declared }) => every(50, 10, 40, (time) => declared("n2", time, "snapshot-restored"));
const elections = ({ log }) =>
  every(1_500, 10, 40, (time, i) => log("n1", time, `starting election, term=${i}`));

describe("finds", () => {
  it.each([
    ["a declared event", snapshots, "n2 installed snapshots 600 times in 30 s, and never caught up"],
    [
      "a cycle of rejected entries, from log lines alone",
      ({ log }) => every(10, 10, 40, (time, i) => log("n1", time, `n2 rejected index ${50 - (i % 40)}`)),
      'n1 logged a line like "n2 rejected index 11" 3,000 times in 30 s, without progress',
    ],
    ["endless elections, although the term grows", elections, /^n1 logged .*election.* 20 times/],
    [
      "the elections of a model",
      ({ event }) => every(1_000, 10, 40, (time, term) => event("n2", time, "become-candidate", { term })),
      "n2 started an election 30 times in 30 s, without progress",
    ],
    [
      "a crash loop",
      ({ nodeEnds }) =>
        every(2_000, 10, 40, (time) => nodeEnds.push({ node: "n2", time, reason: "bad log" })),
      'n2 crashed or exited 15 times in 30 s, the last time with "bad log"',
    ],
    [
      "messages of a node that logs nothing",
      ({ send }) => {
        every(100, 0, 10, (time) => send("n3", "n2", time, true));
        every(5, 10, 40, (time) => send("n1", "n2", time, true));
      },
      "n1 sent n2 the same messages again 6,000 times in 30 s, without progress",
    ],
    [
      "a system call",
      ({ tally }) => every(100, 10, 40, (time) => tally.called(time, "n2", "rename", "/data/snapshot")),
      'n2 made the system call "rename snapshot" 300 times in 30 s, without progress',
    ],
  ])("%s", (_name, plant, sentence) => {
    expect(sentences(plant)).toEqual([
      sentence instanceof RegExp ? expect.stringMatching(sentence) : sentence,
    ]);
  });

  it("the node that installs snapshots before the one that holds elections", () => {
    const found = sentences((scene) => [elections(scene), snapshots(scene)]);
    expect(found.map((sentence) => sentence.slice(0, 2))).toEqual(["n2", "n1"]);
  });
});

describe("takes for no livelock", () => {
  it.each([
    [
      "heartbeats, also those of a new leader",
      ({ log, send }) => {
        for (const [leader, from, until] of [
          ["n3", 0, 10],
          ["n1", 10, 40],
        ])
          every(10, from, until, (time) => [
            log(leader, time, "empty append"),
            send(leader, "n2", time, true),
          ]);
      },
    ],
    [
      "heartbeats that the load had replaced",
      ({ send }) => {
        every(2, 0, 10, (time) => send("n1", "n2", time, false));
        every(10, 10, 40, (time) => send("n1", "n2", time, true));
      },
    ],
    [
      "the tester's own probes",
      ({ log, tally }) =>
        every(100, 10, 40, (time) => [tally.probes.count(time, true), log("n1", time, "GET /health 503")]),
    ],
    [
      "a catch-up that logs its index now and then",
      ({ log }) => {
        every(10, 10, 40, (time) => log("n2", time, "received a batch"));
        every(2_000, 10, 40, (time, i) => log("n2", time, `applied up to ${200 * i}`));
      },
    ],
    [
      "a catch-up that only its messages show",
      ({ log, send }) =>
        every(10, 10, 40, (time) => [log("n2", time, "received a batch"), send("n1", "n2", time, false)]),
    ],
    [
      "the catch-up of a model",
      ({ event }) => every(10, 10, 40, (time, index) => event("n2", time, "batch-applied", { index })),
    ],
    [
      "one long search for the matching entry",
      ({ log }) => every(10, 10, 40, (time, i) => log("n1", time, `n2 rejected index ${5_000 - i}`)),
    ],
    [
      "a loop that ends",
      ({ declared }) => every(50, 10, 20, (time) => declared("n2", time, "snapshot-restored")),
    ],
    [
      "what a node that is cut off causes",
      ({ log, declared }) =>
        every(100, 10, 40, (time) => {
          declared("n3", time, "become-candidate");
          log("n1", time, "dial tcp 10.0.0.3:7000: i/o timeout");
          log("n2", time, "no response from n3");
        }),
    ],
  ])("%s", (_name, plant) => {
    expect(sentences(plant)).toEqual([]);
  });

  it("elections without a majority", () => {
    expect(sentences(elections, { dead: ["n2"] })).toEqual([]);
  });

  it("a loop in a run that has served", () => {
    expect(sentences(snapshots, { guarantee: "linearizability" })).toEqual([]);
  });
});

it.each([
  "\tat org.h2.mvstore.MVStore.readStoreHeader(MVStore.java:1052)",
  "\tat org.example.Node.startElection(Native Method)",
  "    at restoreSnapshot (/app/store.js:10:5)",
  "main.(*Node).installSnapshot(0xc000010000)",
])("takes no frame of a stack trace for a loop: %s", (frame) => {
  expect(sentences(({ tally }) => every(10, 10, 40, (time) => tally.logged(time, "n1", frame)))).toEqual([]);
});
