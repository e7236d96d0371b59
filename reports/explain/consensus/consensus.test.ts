import { expect, it } from "vitest";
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

it("explains an outage by the livelock that the run has found, from its first repetition", () => {
  const run = outage({ trace: [event(4, "n2", "snapshot-restored")] });
  const livelocks = [
    { node: "n2", kind: "event", what: "snapshot-restored", count: 9, from: 1e9, until: 12e9 },
  ];
  expect(storyOf({ ...run, result: { ...run.result, livelocks } }).steps).toContainEqual(
    expect.objectContaining({
      text: "n2 installed snapshots 9 times in 11 s, and never caught up.",
      time: 4e9,
    }),
  );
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
