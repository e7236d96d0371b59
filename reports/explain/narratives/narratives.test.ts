import { describe, expect, it } from "vitest";
import { redeliveryChecker } from "../../../checkers/collections/redelivery.ts";
import { Budget, type Facts } from "../../../core/checker.ts";
import type { Fields } from "../../../core/history/fault-spans.ts";
import { parseHistory } from "../../../core/history/notation.ts";
import { event } from "../../testdata/trace.ts";
import { definitionOf } from "../guarantees.ts";
import { eventsIn } from "../row.ts";
import { type Story, storyOf, storyOfHistory } from "../story.ts";

type Notes = readonly (readonly [seconds: number, note: Fields])[];

/** The notes are process 1's. The trace's clock is 3 s ahead of the history's. */
function found(
  checker: string,
  name: string,
  facts: Facts,
  text: string,
  notes: Notes = [],
  time?: number,
): Story & { text: string } {
  const witness = [facts.against ?? [], facts.culprit].flat();
  const anomalies = [{ name, guarantee: "g", explanation: "", witness, facts, time }];
  const finding = storyOf({
    history: parseHistory(text),
    trace: [
      event(3, "tester", "phase-load"),
      ...notes.map(([time, note]) => event(time + 3, "tester", "client-note", { process: 1, ...note })),
    ],
    result: { verdicts: [{ checker, validity: "invalid", anomalies }], nodeEnds: [], phases: { load: 0 } },
  } as never) as Story;
  return { ...finding, text: finding.steps.map((step) => step.text).join(" ") };
}

describe("a cache that lacks revision 8", () => {
  const stale = (...notes: Notes) =>
    found(
      "revisions",
      "stale value",
      { against: 2, culprit: 7, key: "k", revision: 9, seenRevision: 3, missedRevision: 8 },
      `4s nemesis invoke start-reset
       4s nemesis ok start-reset {"clients":true}
       5s 0@n2 invoke put {"key":"k","value":1}
       5s 0@n2 ok put {"revision":8}
       7s nemesis invoke start-kill
       7s nemesis ok start-kill {"nodes":["n1"]}
       8s 1@n1 invoke look null
       8s 1@n1 ok look {"revision":9}`,
      notes,
    );
  const watch = (start: number, head: number) => ({ did: "watch", revision: 7, start, head });
  const broken = { did: "unwatch", revision: 7, why: "broken" };
  const harmless: Notes = [
    [1, watch(8, 7)],
    [2, broken],
    [3, watch(8, 7)],
  ];

  it("names the break that lost it and its fault, and no earlier break or later fault", () => {
    const finding = stale(...harmless, [4, broken], [5, broken], [6, watch(9, 8)]);
    expect(finding).toMatchObject({
      title: "Lost watch event",
      anomaly: { name: "stale value" },
      faults: [{ fault: { fault: "reset" } }],
      operations: [{ isLocal: false }, { isLocal: true }],
    });
    expect(eventsIn(finding.steps)).toMatchObject([
      { process: 1, time: 4e9, until: 6e9 },
      { process: 1, time: 6e9 },
    ]);
    expect(finding.text).toMatch(/after revision 7.*at revision 8.*at revision 9 instead of 8/);
  });

  it("names all revisions that the watch has skipped", () => {
    const resumedAt = (start: number) =>
      stale(...harmless, [4, broken], [6, watch(start, start - 1)]).headline;
    expect([resumedAt(9), resumedAt(13)]).toEqual([
      expect.stringContaining("skipped revision 8,"),
      expect.stringContaining("skipped revisions 8 to 12,"),
    ]);
  });

  it("blames no break after which the watch resumed in time", () => {
    expect(stale(...harmless).headline).toMatch(/an open watch skipped revision 8/);
  });

  it("blames no watch without notes, for another process's, or if a list should have had it", () => {
    expect(stale().title).toBe("Stale cache");
    expect(stale([6, { ...watch(9, 8), process: 2 }]).title).toBe("Stale cache");
    expect(stale(...harmless, [6, { did: "cache", revision: 9 }]).title).toBe("Stale cache");
  });
});

it.each([
  [9, "a watch never received the put of k at revision 8"],
  [13, "a watch skipped revisions 8 to 12, including the put of k"],
])("a watch that lacks revision 8 and goes on at %i: %s", (revision, clause) => {
  const request = { key: "k", end: "", start: 8, filters: [] };
  const response = {
    kind: "events",
    at: 1e9,
    revision,
    events: [{ type: "put", key: "k", value: 2, revision }],
  };
  const { headline } = found(
    "watch",
    "missed event",
    { against: 0, culprit: 3, key: "k", revision: 8, change: "put", watch: request },
    `1s 0 invoke put {"key":"k","value":1}
     1s 0 ok put {"revision":8}
     2s 1 invoke watch ${JSON.stringify({ watches: [request] })}
     4s 1 ok watch ${JSON.stringify({ watches: [{ responses: [response], ended: "" }] })}`,
    [],
    3e9,
  );
  expect(headline).toBe(`Lost watch event: ${clause}`);
});

it("names all versions for which a one-shot watch came too late", () => {
  const { headline } = found(
    "znode-watch",
    "missed notification",
    { against: 0, culprit: 3 },
    "2s 0 invoke write 1\n2s 0 ok write 5\n8s 1 invoke compare null\n8s 1 ok compare null",
    [
      [1, { did: "cache", revision: 4 }],
      [3, { did: "watch", revision: 4, start: 8, head: 7 }],
    ],
  );
  expect(headline).toContain("too late for versions 5 to 7,");
});

it.each([
  [2, true],
  [9, false],
])("a holder with a lease of %i s has outlived it after 3 s: %s", (ttl, isOutlived) => {
  const { text } = found(
    "mutual-exclusion",
    "lost update under lock",
    { against: 6, culprit: 7 },
    `1s 1 invoke acquire {}
     1s 1 ok acquire {"lease":"7","fence":1,"ttl":${ttl},"renewed":0}
     2s 1 invoke increment {"think":3000000000}
     4s 0 invoke acquire {}
     4s 0 ok acquire {"lease":"8","fence":2,"ttl":2,"renewed":0}
     4s 0 invoke increment {"think":0}
     4s 0 ok increment {"before":0,"revision":3}
     5s 1 ok increment {"before":0,"revision":4}`,
  );
  expect(text.includes("lease expires")).toBe(isOutlived);
});

it.each([
  [1e9, "Lost update"],
  [9e9, "Missed increment"],
])("a low counter after a pause of 3 s under a lock of %i ns is a %s", (ttl, title) => {
  const history =
    "1s 1 invoke add 1\n3s 0 invoke add 5\n4s 0 ok add null\n5s 1 ok add null\n6s 0 invoke read null\n6s 0 ok read 1";
  const pause = { did: "pause", read: 0, length: 3e9, ttl };
  expect(
    found("counter", "value below the bounds", { culprit: 5, least: 6 }, history, [[2, pause]]).title,
  ).toBe(title);
});

it("calls a slow recovery no retry storm without messages that show one", () => {
  const facts = { culprit: 1, elapsedNs: 5e9, limitNs: 1e9 };
  expect(
    found("availability", "slow recovery", facts, "8s 0 invoke read null\n9s 0 info read null ! timeout")
      .title,
  ).toBe("Slow recovery");
});

it("says that the consumer of a lost element left without an ack", () => {
  const history = parseHistory(
    `1s 0 invoke enqueue 1
     1s 0 ok enqueue null
     2s 1 invoke dequeue null
     2s 1 ok dequeue 1
     3s 1 invoke abandon null
     3s 1 ok abandon null
     9s 2 invoke dequeue null
     9s 2 ok dequeue null`,
  );
  const verdict = redeliveryChecker({ within: 1e9, confirmsAcks: false }).check(
    history as never,
    new Budget(1e6),
  );
  const story = storyOfHistory(history, [verdict]);
  expect(story?.steps[1]?.text).toBe("Client 1 dequeues 1, and disconnects without an ack.");
  expect(definitionOf(verdict.anomalies[0].guarantee)).toContain("delivered again");
});
