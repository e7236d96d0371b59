import { describe, expect, it } from "vitest";
import type { ClusterEvent } from "../../../core/cluster.ts";
import type { Operation } from "../../../core/history/history.ts";
import { parseHistory } from "../../../core/history/notation.ts";
import type { MessageRecord } from "../../../core/result.ts";
import { heardAt, watchWords } from "../../../reports/explain/watches.ts";
import { parsePlan } from "../../plan.ts";
import { snapshotBefore, tellCatchUp } from "./watches.ts";

const response = { revision: 4, events: [], fragment: false, compactRevision: 0 };
const event = { type: "put", key: "b", value: "v", revision: 4 };
const request = {
  key: "b",
  end: "",
  start: 9,
  previous: false,
  progress: true,
  fragment: false,
  filters: [],
};
const asked = { watches: [{ ...request, key: "a" }, request], ...{ continues: false, keep: false } };
const told = {
  watches: [
    { responses: [{ ...response, kind: "created", at: 1e6 }], ended: "" },
    {
      responses: [
        { ...response, kind: "created", at: 1e6 },
        { ...response, kind: "progress", at: 5e6 },
        { ...response, kind: "events", at: 7e6, events: [event] },
      ],
      ended: "",
    },
  ],
};
const history = parseHistory(`
  1s 1@n1 invoke watch ${JSON.stringify(asked)}
  3s 1@n1 ok     watch ${JSON.stringify(told)}`);
const [watch] = history.client as unknown as [Operation];
const anomaly = {
  name: "",
  guarantee: "",
  witness: [],
  explanation: "a watch (key b, from revision 9 on) got",
};

it("shows the watch that is meant, with what it was told at the moment in question and before", () => {
  expect(watchWords(history, { ...anomaly, time: 1.007e9 }, watch)).toEqual({
    asked: ["key b, from revision 9 on", "and 1 other watch"],
    told: ["1.005 s: all up to revision 4 was delivered (bookmark)", "1.007 s: put b = v (revision 4)"],
  });
});

it("counts the events of a watch that heard something else than what is in question", () => {
  expect(watchWords(history, { ...anomaly, explanation: "another", time: 2e9 }, watch)).toEqual({
    asked: ["key a, from revision 9 on", "key b, from revision 9 on"],
    told: ["1 event"],
  });
});

it("knows when a watch heard something, which is not when it ended", () => {
  expect(heardAt(watch, 1.005e9)).toBe(1.005e9);
  expect(heardAt(watch, 3e9)).toBeUndefined();
  expect(heardAt(watch, undefined)).toBeUndefined();
});

it("tells of a snapshot only if the watch lost something over it", () => {
  const told = (time: number, name = "missed event", node = "n1") => {
    const trace = [{ time, node, kind: "snapshot-restored", detail: {} }];
    return snapshotBefore({ history, trace }, { ...anomaly, name, time: 1.007e9 }, [watch]).join();
  };
  expect(told(1.006e9)).toMatch(
    /^The watch had been open since .* n1 had installed a snapshot, received at 1\.006 s/,
  );
  for (const other of [told(1.004e9), told(1.008e9), told(1.006e9, "missed event", "n2")])
    expect(other).toBe("");
});

it("goes by when a snapshot was installed, not by when it had come", () => {
  const told = (installed: number) => {
    const trace = [
      { time: 1.004e9, node: "n1", kind: "snapshot-restored", detail: { index: 9 } },
      { time: installed, node: "n1", kind: "restored", detail: { index: 9 } },
    ];
    return snapshotBefore({ history, trace }, { ...anomaly, name: "missed event", time: 1.007e9 }, [watch]);
  };
  expect(told(1.006e9)).toEqual([expect.stringContaining("had installed a snapshot, received at 1.004 s")]);
  expect(told(1.008e9)).toEqual([]);
});

it("tells of a snapshot between the first time and the second that a watch was told the same", () => {
  const twice = {
    watches: [
      {
        responses: [2, 4].map((ms) => ({ ...response, kind: "events", at: ms * 1e6, events: [event] })),
        ended: "",
      },
    ],
  };
  const history = parseHistory(`
    1s 1@n1 invoke watch ${JSON.stringify({ ...asked, watches: [request] })}
    3s 1@n1 ok     watch ${JSON.stringify(twice)}`);
  const told = (time: number) => {
    const trace = [{ time, node: "n1", kind: "snapshot-restored", detail: {} }];
    const again = { ...anomaly, name: "duplicate event", time: 1.004e9 };
    return snapshotBefore({ history, trace }, again, history.client);
  };
  expect(told(1.003e9)).toEqual([
    expect.stringContaining(
      "It had been told so at 1.002 s already. In between, at 1.003 s, n1 had installed a snapshot",
    ),
  ]);
  expect(told(1.001e9)).toEqual([]);
});

describe("how a change came to a watch that was told wrongly of it", () => {
  const from = (start: number, first: readonly number[]) =>
    parseHistory(`
    1s 1@n1 invoke watch ${JSON.stringify({ ...asked, watches: [{ ...request, start }] })}
    3s 1@n1 ok     watch ${JSON.stringify({
      watches: [
        {
          responses: [
            { ...response, kind: "created", at: 1e6 },
            ...first.map((revision) => ({
              ...response,
              kind: "events",
              at: 2e6,
              events: [{ ...event, revision }],
            })),
            { ...response, kind: "events", at: 7e6, events: [event] },
          ],
          ended: "",
        },
      ],
    })}`);
  interface Known {
    readonly start?: number;
    readonly revision?: number;
    readonly name?: string;
    readonly most?: number;
    /** Revisions that it was told of before, each in a response of its own. */
    readonly first?: readonly number[];
    readonly trace?: readonly ClusterEvent[];
    readonly messages?: readonly MessageRecord[];
    /** What proves it besides the watch. */
    readonly others?: readonly Operation[];
  }
  const tell = ({
    start = 0,
    revision = 4,
    name = "",
    most = 100,
    first = [],
    trace = [],
    messages = [],
    others = [],
  }: Known) => {
    const history = from(start, first);
    const plan = parsePlan({ raftkv: { watchMaxEvents: most } });
    const explanation = `a watch got "put b = v" of revision ${revision}`;
    const found = { ...anomaly, name, explanation, time: 1.007e9 };
    return tellCatchUp({ history, trace, messages, plan }, found, [...others, ...history.client])
      .map(({ sentence }) => sentence)
      .join(" ");
  };
  const sent = (ms: number, process = 1): MessageRecord => ({
    from: "n1",
    to: "clients",
    what: "watch: events of revision 4",
    process,
    sent: 1e9 + ms * 1e6,
    arrived: 1.007e9,
  });

  it("from the store's history, if it lay in the past when the watch was opened", () => {
    expect(tell({ start: 2 })).toMatch(
      /n1 had come to revision 4 already: revisions 2 to 4 had to be taken from the store's history, and/,
    );
    expect(tell({ start: 4 })).toContain("already: revision 4 had to be taken");
    expect(tell({ start: 2, most: 2 })).toContain("history, at most 2 events at a time");
    expect(tell({ start: 2, revision: 5 })).toBe("");
    expect(tell({})).toBe("");
  });

  it("not at all, if it was the first that did not fit into a response", () => {
    const skipped = { name: "missed event", start: 2, first: [2], revision: 3, most: 1 };
    expect(tell(skipped)).toContain("revision 2 was full, and revision 3 was the first that did not fit");
    for (const other of [{ most: 2 }, { first: [] }, { name: "duplicate event" }])
      expect(tell({ ...skipped, ...other })).not.toContain("did not fit");
  });

  it("from there as well, if its node had stopped telling this very client anything", () => {
    const trace = [{ time: 1.005e9, node: "n1", kind: "watch-paused", detail: {} }];
    expect(tell({ trace, messages: [sent(5), sent(6)] })).toMatch(
      /^At 1\.005 s n1 took this client for slow /,
    );
    // That came after the wrong response, and explains nothing.
    expect(tell({ trace, messages: [sent(5)] })).toBe("");
    expect(tell({ trace, messages: [sent(5, 2)] })).toBe("");
  });

  it("twice, if its node sent it twice, and not if the network copied it", () => {
    const name = "duplicate event";
    expect(tell({ name, messages: [sent(3), sent(5)] })).toContain("2 times, at 1.003 s and 1.005 s");
    expect(tell({ name, messages: [sent(3), sent(3)] })).toBe("");
    expect(tell({ messages: [sent(3), sent(5)] })).toBe("");
  });

  it("in pieces, if its node sent these in one moment", () => {
    const piece = {
      from: "n1",
      to: "clients",
      process: 1,
      what: "watch: events of revision 4",
      sent: 2e9,
      arrived: 3e9,
    };
    const name = "revision split over responses";
    expect(tell({ name, messages: [piece, piece] })).toContain("itself had sent revision 4 in several");
    expect(tell({ name, messages: [piece] })).toBe("");
  });

  it("not at all, if it was deleted at the revision at which somebody had compacted", () => {
    const { client } = parseHistory(`
      500ms 2@n1 invoke compact {"revision":4}
      600ms 2@n1 ok     compact {"revision":4}`);
    const told = (name: string) => tell({ name, others: client });
    expect(told("missed delete at a compaction")).toMatch(
      /process 2's compact had compacted the history at revision 4, answered at 0\.600 s/,
    );
    expect(told("missed event")).toBe("");
  });
});
