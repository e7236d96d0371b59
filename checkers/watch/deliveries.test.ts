import { expect, it } from "vitest";
import { Budget } from "../../core/checker.ts";
import { parseHistory } from "../../core/history/notation.ts";
import { recordedWatches } from "../etcd/watches.ts";
import { watchChecker } from "./checker.ts";
import { copyChecker } from "./copies.ts";

const done = (process: number, f: string, input: unknown, output: unknown) =>
  `${process} invoke ${f} ${JSON.stringify(input)}\n${process} ok ${f} ${JSON.stringify(output)}`;
const check = (checker, lines: string[]) => checker.check(parseHistory(lines.join("\n")), new Budget(1_000));
const REVISIONS = Array.from({ length: 20 }, (_, i) => i + 2);
const version = (revision: number) => ({
  value: `v${revision}`,
  created: 2,
  revision,
  version: revision - 1,
});
const put = (revision: number, more = {}) =>
  done(0, "put", { key: "a", value: `v${revision}`, ...more }, { revision });

/** A watch of all versions, which the store ends after these. */
function watch(versions: readonly { revision: number }[], previous = false) {
  const asked = { key: "a", end: "", start: 2, previous, progress: false, fragment: false, filters: [] };
  const events = versions.map((each) => ({ type: "put", key: "a", ...each }));
  const response = { kind: "events", at: 0, revision: 21, events, fragment: false, compactRevision: 0 };
  const input = { watches: [asked], lifetime: 1, ask: [], until: 0, continues: false, keep: false };
  return done(1, "watch", input, { watches: [{ responses: [response], ended: "reset" }] });
}

it.each([
  [1, "unknown"],
  [2, "valid"],
])("finds watches that the store ends after %i of 20 events %s", (count, validity) => {
  const lines = [
    ...REVISIONS.map((revision) => put(revision)),
    watch(REVISIONS.slice(0, count).map(version)),
  ];
  expect(check(watchChecker, lines).validity).toBe(validity);
});

it.each([
  ["only the first change", [2], "unknown"],
  ["a tenth of the changes", [2, 3], "valid"],
  ["the last change", [21], "valid"],
])("checks a copy that gets %s from its watch, and the others by lists", (_, delivered, validity) => {
  const look = (revision: number) =>
    done(1, "look", null, { revision, entries: [], ...(!delivered.includes(revision) && { listed: true }) });
  const lines = [look(1), ...REVISIONS.flatMap((revision) => [put(revision), look(revision)])];
  const verdict = check(copyChecker, lines);
  expect([verdict.validity, verdict.notCompared !== undefined]).toEqual([validity, delivered.includes(21)]);
});

it.each([
  [["7", "7", ""], []],
  [[undefined, undefined, undefined], []],
  [["", "7", ""], ["wrong lease in event"]],
  [["7", "", ""], ["wrong lease in event"]],
  [["7", "7", "7"], ["wrong lease in event"]],
])("compares the leases %j of two events with their puts", ([first, previous, second], names) => {
  const events = [
    { ...version(2), lease: first },
    { ...version(3), lease: second, previous: { ...version(2), lease: previous } },
  ];
  const { anomalies } = check(recordedWatches(), [put(2, { lease: "7" }), put(3), watch(events, true)]);
  expect(anomalies.map(({ name }) => name)).toEqual(names);
});
