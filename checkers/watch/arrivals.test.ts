import { expect, it } from "vitest";
import { Budget } from "../../core/checker.ts";
import { parseHistory } from "../../core/history/notation.ts";
import { etcdChecker } from "../etcd/checker.ts";
import { ownWatchChecker } from "./checker.ts";

const json = JSON.stringify;
const MS = 1e6;
const ASKED = { key: "a", end: "", start: 2, previous: false, progress: false, fragment: false, filters: [] };

/** A put times out. A watch from 10 ms to `end` listens for 100 ms, and has the put's event after 20 ms. */
function history(end: number, readAt: number, read: readonly string[], isTimed = false, fields = {}) {
  const event = { type: "put", key: "a", value: "1", created: 2, revision: 2, version: 1 };
  const response = {
    kind: "events",
    at: 20 * MS,
    revision: 2,
    events: [event],
    fragment: false,
    compactRevision: 0,
    ...fields,
  };
  const input = { watches: [ASKED], lifetime: 100 * MS, ask: [], until: 0, continues: false, keep: false };
  const lines = [
    [0, '0 invoke put {"key":"a","value":"1"}'],
    [5, '0 info put {"key":"a","value":"1"} ! timeout'],
    [10, `1 invoke watch ${json(input)}`],
    [end, `1 ok watch ${json({ watches: [{ responses: [response], ended: "", isTimed }] })}`],
    [readAt, `2 invoke ${read[0]}`],
    [readAt + 1, `2 ok ${read[1]}`],
  ] as const;
  return parseHistory(
    lines
      .toSorted(([a], [b]) => a - b)
      .map(([ms, text]) => `${ms}ms ${text}`)
      .join("\n"),
  );
}

const range = (serializable = false) => [
  `range ${json({ key: "a", serializable })}`,
  'range {"revision":1,"entries":[],"count":0}',
];
const namesOf = (checker, recorded) =>
  checker.check(recorded, new Budget(1_000)).anomalies.map(({ name }) => name);

it.each([
  ["after the event", 110, 40, ["stale read"]],
  ["before the event", 110, 25, []],
  ["before the event, if the client was slow to begin", 150, 60, []],
  ["after the event, even if the client was slow to begin", 150, 80, ["stale read"]],
  ["before the end of a watch that was cut short", 60, 50, []],
])("checks an old read that begins %s", (_, end, readAt, names) => {
  expect(namesOf(etcdChecker(1, true), history(end, readAt, range()))).toEqual(names);
  expect(namesOf(ownWatchChecker, history(end, readAt, ["read null", 'read {"revision":1}']))).toEqual(names);
});

it.each([
  ["has the event's time", history(110, 40, range(), true), ["stale read"]],
  ["has the same time for both", history(110, 30, range(), true), []],
  ["has the event's time from the invocation", history(110, 40, range()), ["stale read"]],
  ["has only the watch's end", history(110, 40, range(), false, { at: 0 }), []],
  ["has the read after the watch's end", history(110, 120, range()), ["stale read"]],
  ["has a serializable read", history(110, 120, range(true), true), []],
])("checks an old read in another tool's history that %s", (_, recorded, names) => {
  expect(namesOf(etcdChecker(), recorded)).toEqual(names);
});

it("does not call a read stale whose result has no revision, as in the model config", () => {
  const read = ["read null", 'read [{"version":0,"token":0}]'];
  expect(namesOf(ownWatchChecker, history(110, 40, read))).toEqual([]);
});

it("does not pass another tool's history whose verdict depends on when the client began to count", () => {
  const check = (readAt: number) => etcdChecker().check(history(150, readAt, range()), new Budget(1_000));
  expect(check(25).validity).toBe("valid");
  expect(check(60)).toMatchObject({ validity: "unknown", reason: expect.stringContaining("isTimed") });
});

it.each([
  [1, "read", 2, ["wrong header revision"]],
  [0, "read", 2, ["wrong header revision"]],
  [3, "read", 2, ["wrong header revision"]],
  [3, "read", 3, []],
  [3, "put", 3, ["wrong header revision"]],
  [3, "put", 4, []],
])(
  "checks the header %i over an event of revision 2, before a %s of revision %i",
  (header, f, revision, names) => {
    const later = [
      `${f} ${f === "put" ? json({ key: "b", value: "2" }) : null}`,
      `${f} ${json({ revision })}`,
    ];
    expect(namesOf(ownWatchChecker, history(110, 120, later, false, { revision: header }))).toEqual(names);
  },
);

it("blames a wrong create flag, and not the right previous value of the next event", () => {
  const version = (revision, created, count) => ({
    value: `v${revision}`,
    created,
    revision,
    version: count,
  });
  const events = [
    version(2, 2, 1),
    { ...version(3, 3, 1), previous: version(2, 2, 1) },
    { ...version(4, 2, 3), previous: version(3, 2, 2) },
  ].map((each) => ({ type: "put", key: "a", ...each }));
  const response = { kind: "events", at: 0, revision: 4, events, fragment: false, compactRevision: 0 };
  const input = {
    watches: [{ ...ASKED, previous: true }],
    lifetime: 1,
    ask: [],
    until: 0,
    continues: false,
    keep: false,
  };
  const puts = events.map(
    ({ value, revision }) => `0 invoke put ${json({ key: "a", value })}\n0 ok put ${json({ revision })}\n`,
  );
  const text = `${puts.join("")}1 invoke watch ${json(input)}\n1 ok watch ${json({ watches: [{ responses: [response], ended: "" }] })}`;
  const { anomalies } = ownWatchChecker.check(parseHistory(text), new Budget(0));
  expect(anomalies.map(({ name, facts }) => [name, facts.revision])).toEqual([["wrong create flag", 3]]);
});

it.each([
  [0, ["the header revision of some responses of watches"]],
  [2, undefined],
])("names what it cannot check of the header %i in another tool's history", (revision, unchecked) => {
  const recorded = history(110, 25, range(), true, { revision });
  const { validity, notCompared } = etcdChecker().check(recorded, new Budget(1_000));
  expect([validity, notCompared?.map(({ what }) => what)]).toEqual(["valid", unchecked]);
});
