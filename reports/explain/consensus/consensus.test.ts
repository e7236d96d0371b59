import { describe, expect, it } from "vitest";
import { History } from "../../../core/history/history.ts";
import { parseHistory } from "../../../core/history/notation.ts";
import { NEMESIS } from "../../../core/history/op.ts";
import { BEAT, VOTE, Wire } from "../../../protocols/raft/testing/wire.ts";
import { withNames } from "../../names.ts";
import { evidenceOf } from "../../pages/first-screen.ts";
import { sceneOf } from "../scene.ts";
import { storyOf } from "../story.ts";

const event = (seconds, node, kind, detail = {}) => ({ time: seconds * 1e9, node, kind, detail });
const sent = (seconds, from, to, body) => ({
  from,
  to,
  what: JSON.stringify(body),
  sent: seconds * 1e9,
  arrived: seconds * 1e9 + 1,
});
const nineTimes = (make) => Array.from({ length: 9 }, (_, i) => make(2 + i)).flat();
const exchange = (at, type, request, reply) => [
  sent(at, "n1", "n2", { type, ...request }),
  ...(reply ? [sent(at + 0.1, "n2", "n1", { type: `${type}Reply`, ...reply })] : []),
];

function outage({ trace = [], messages = [], start = 1 }, key = "x") {
  const history = parseHistory(
    `${start * 1000}ms 0@n1 invoke write 1\n${start * 1000}ms 0@n1 fail write 1 ! refused\n12s 1@n2 invoke write 2\n12s 1@n2 fail write 2 ! refused`,
  );
  const anomalies = [
    { name: "stuck", guarantee: "liveness", explanation: `n2 lacks "n1" in ${key}`, witness: [0, 3] },
  ];
  return {
    history,
    trace,
    messages,
    result: { verdicts: [{ checker: "c", validity: "invalid", anomalies }], nodeEnds: [] },
  };
}

describe("an outage", () => {
  const told = (parts): string =>
    storyOf(outage(parts))
      .steps.map(({ text }) => text)
      .join(" ");

  const candidacies = nineTimes((term) => event(term, "n1", "become-candidate", { term }));
  const firstTerm = [true, false].map((leads, i) => event(i / 2, "n2", "role", { leads, term: 1 }));

  it.each([
    ["never says who leads", []],
    ["names its leaders without a term", [event(0, "n2", "logged", { event: "become-leader" })]],
    ["is only probed", [event(0, "n2", "seen-leading", { term: 1 })]],
  ])("claims no election without a winner if the store %s", (_, trace) => {
    expect(told({ trace: [...trace, ...candidacies] })).not.toContain("no winner");
  });

  it.each([
    ["9 elections have no winner: only n1 stands", { trace: [...firstTerm, ...candidacies] }],
    [
      "A leader is elected 9 times",
      { trace: nineTimes((term) => event(term, "n1", "role", { leads: true, term })) },
    ],
    [
      "n1 sends the snapshot of index 7 again and again: 9 times",
      { trace: nineTimes((at) => event(at, "n1", "snapshot-sent", { index: 7 })) },
    ],
    [
      "n1 sends n2 Snapshot (index=7) 9 times, and n2 replies (matchIndex=0)",
      {
        messages: nineTimes((at) => exchange(at, "Snapshot", { index: 7 }, { success: true, matchIndex: 0 })),
      },
    ],
    [
      "n1 sends n2 Vote (lastLogIndex=5) 9 times, and n2 refuses (granted=false)",
      {
        messages: nineTimes((term) =>
          exchange(term, "Vote", { term, lastLogIndex: 5 }, { term, granted: false }),
        ),
      },
    ],
    [
      "Append 8 times, and n2 neither accepts nor refuses",
      { messages: nineTimes((at) => exchange(at, "Append", {}, at === 2 && { success: true })) },
    ],
    ["no node hears from another", { messages: [sent(1, "n1", "n2", {}), sent(11, "clients", "n2", {})] }],
  ])("says: %s", (text, parts) => {
    expect(told(parts)).toContain(text);
  });

  it("says when a silence ends", () => {
    const messages = [sent(2, "n1", "n2", {}), sent(11, "clients", "n2", {}), sent(13, "n1", "n2", {})];
    expect(told({ messages })).toMatch(/From 2[.0]* s to 12[.0]* s, no node hears/);
  });

  const pending = (at) => nineTimes(() => exchange(at, "Append", {}));
  const answered = exchange(0.5, "Append", {}, { success: true });
  it.each([
    ["a short pause", 11.9, [sent(11.5, "n1", "n2", {}), sent(11.99, "clients", "n2", {})]],
    ["a slow message", 1, [{ ...sent(1, "n1", "n2", {}), arrived: 10e9 }, sent(11, "clients", "n2", {})]],
    ["requests that have only just arrived", 11.9, [...answered, ...pending(11.99)]],
    [
      "requests that get their replies after the outage",
      1,
      [
        ...answered,
        ...pending(9),
        ...nineTimes(() => sent(13, "n2", "n1", { type: "AppendReply", success: true })),
      ],
    ],
  ])("claims no silence for %s", (_, start, messages) => {
    expect(told({ start, messages })).toBe(told({ start }));
  });

  it("says nothing of heartbeats, or of snapshots that advance", () => {
    const messages = nineTimes((index) => [
      ...exchange(index, "Append", { term: 1 }, { success: true }),
      ...exchange(index, "Ping", {}),
      ...exchange(index, "Snapshot", { index }, { success: true }),
    ]);
    expect(told({ messages })).toBe(told({}));
  });
});

it("draws the logs at a breach, with the entry at fault", () => {
  const wire = new Wire().elect("ab", 1).append("ab", 0, { term: 1, success: true });
  wire.post("ab", "/append", {
    term: 1,
    ...BEAT,
    prevLogIndex: 1,
    prevLogTerm: 1,
    entries: [{ term: 1 }],
    leaderCommit: 1,
  });
  wire
    .post("cb", "/vote", { term: 2, ...VOTE }, { term: 2, voteGranted: true })
    .post("ac", "/snapshot", { lastIncludedIndex: 1 });
  const story = storyOf({
    history: parseHistory(""),
    trace: wire.events,
    messages: [],
    result: { verdicts: [wire.verdict], nodeEnds: [] },
  });
  const [head, ...rows] = evidenceOf(story, () => "red").text.split('<th scope="row">');
  expect(head).toContain('class="marked">1</th>');
  expect(
    rows.map((row) => [...row.matchAll(/<td class="((?:entry|none).*?)"/g)].map(([, kind]) => kind)),
  ).toEqual([
    ["entry committed", "entry"],
    ["entry", "none"],
    ["none", "none"],
  ]);
});

it("ends a leadership when a later term arrives, unless the node goes on", () => {
  const trace = [
    event(1, "n1", "role", { leads: true, term: 1, isElected: true }),
    event(9, "n1", "role", { leads: false, term: 3 }),
  ];
  const messages = [
    sent(2, "n1", "n2", { term: 1 }),
    sent(3, "n2", "n1", { type: "PreVote", term: 2 }),
    sent(4, "n2", "n1", { term: 2 }),
  ];
  const end = (more) => sceneOf(outage({ trace, messages: [...messages, ...more] })).leaderships[0].until;
  expect([end([]), end([sent(5, "n1", "n2", { term: 1 })])]).toEqual([4e9 + 1, 9e9]);
});

it("calls nodes as the user does, and leaves values alone", () => {
  const run = outage({ messages: [sent(1, "n1", "n2", { id: "n1" })] }, "r999999999");
  const named = withNames({ ...run, result: { ...run.result, nodeNames: { n1: "east", n2: "west" } } });
  expect(storyOf(named)).toMatchObject({
    headline: 'Stuck: west lacks "n1" in faultline-probe',
    scene: { nodes: ["east", "west"] },
  });
  expect(named.messages).toMatchObject([{ from: "east", to: "west", what: '{"id":"n1"}' }]);
});

const storyWith = (history, anomalies) =>
  storyOf({
    history,
    trace: [],
    messages: [],
    result: { verdicts: [{ checker: "c", validity: "invalid", anomalies }], nodeEnds: [] },
  });
const TWO_WRITES = parseHistory(
  "1s 0@n1 invoke write 1\n2s 0@n1 ok write 1\n3s 0@n1 invoke write 2\n4s 0@n1 ok write 2\n5s 1@n2 invoke read null\n6s 1@n2 ok read null",
);
const lost = (newerValue, against, culprit) => ({
  ...{ name: "lost write", guarantee: "durability", explanation: "gone" },
  ...{ witness: [against, culprit - 1, culprit], facts: { key: "x", newerValue, against, culprit } },
});

it("names the last of a register's lost writes", () => {
  expect(storyWith(TWO_WRITES, [lost(2, 3, 5), lost(1, 1, 5)]).headline).toContain("write of 2");
});

it("keeps the step of the last stage's cut during which the wrong result came", () => {
  const value = { isOwn: true, away: ["n2"], entry: ["n1", "n3"], fault: "partition" };
  const call = (f, time) => ["invoke", "ok"].map((type) => ({ process: NEMESIS, type, f, value, time }));
  const events = [...call("await-majority", 0), ...TWO_WRITES.events, ...call("end-minority", 7e9)];
  const story = storyWith(new History(events.map((each, index) => ({ ...each, index }))), [lost(2, 5, 7)]);
  expect(story.steps[0]).toMatchObject({ text: expect.stringContaining("n2 is cut off"), isEssential: true });
  expect(evidenceOf(story, () => "red").text).toContain("minority test");
});
