import { expect, it } from "vitest";
import type { ClusterEvent } from "../../../core/cluster.ts";
import type { Operation } from "../../../core/history/history.ts";
import { parseHistory } from "../../../core/history/notation.ts";
import { event } from "../../../reports/testdata/trace.ts";
import { tellDirtyReads, tellDrift, tellOrphans } from "./consequences.ts";
import { logEntries } from "./logs.ts";

const has = (node: string, number: number) => event(1, node, "entries-appended", { entries: [number] });
const done = (node: string, term: number, revision: number) =>
  event(2, node, "carried-out", { index: 2, term, revision });

/** n1 has confirmed a write as entry 2 of term 2; then `reader` answers a read. */
function known(reader: string, ...more: ClusterEvent[]) {
  const { client } = parseHistory(`
    1s 0@n1 invoke write(x) 1
    2s 0@n1 ok     write(x)
    5s 1@${reader} invoke read(x)
    6s 1@${reader} ok     read(x) null`);
  const made = event(1, "n1", "entry-made", { number: 0, index: 2, term: 2, process: 0, asked: 1e9 });
  return {
    log: logEntries({ trace: [made, has("n1", 0), done("n1", 2, 2), ...more] }, 9e9),
    run: { messages: [] },
    witness: client,
    answeredAt: ({ completeTime }: Operation) => completeTime,
    placeOf: ({ node = "" }: Operation) => ({ entries: [], isRefused: false, node, reached: 2 }),
  };
}

const rival = [
  event(1, "n2", "entry-made", { number: 1, index: 2, term: 3, what: "empty" }),
  has("n2", 1),
  event(1, "n2", "entries-committed", { index: 2 }),
  done("n2", 3, 1),
];
const orphans = (...given: Parameters<typeof known>) =>
  tellOrphans(known(...given)).map(({ sentence }) => sentence);

it("tells why a write was confirmed that nobody had committed, and who answered without it", () => {
  expect(orphans("n2", ...rival)).toEqual([
    expect.stringMatching(/^No leader had committed .* entry 2 of term 3 for one about its own/),
    expect.stringMatching(/^So n2 answered process 1's read .* without process 0's write/),
  ]);
  expect(orphans("n2", has("n2", 0))).toEqual([]);
});

it("tells that its own node missed it only if a snapshot had undone it there", () => {
  expect(orphans("n1", ...rival)).toHaveLength(1);
  expect(orphans("n1", ...rival, event(3, "n1", "snapshot-restored", { index: 2 })).slice(1)).toEqual([
    expect.stringContaining("that undid process 0's write"),
    expect.stringMatching(/^So n1 answered/),
  ]);
});

it("tells of a write behind the place at which a later leader's log went another way", () => {
  const earlier = (term: number) =>
    orphans(
      "n2",
      event(1, "n1", "entries-committed", { index: 2 }),
      event(3, "n2", "entry-made", { number: 1, index: 1, term, what: "empty" }),
      has("n2", 1),
      event(3, "n2", "entries-committed", { index: 1 }),
    );
  expect(earlier(3)).toEqual([
    expect.stringMatching(/put an entry 1 of its own before that place: nothing of term 2 can follow it/),
  ]);
  expect(earlier(2)).toEqual([]);
});

it("tells of an answer from a store that a write had changed which was never committed", () => {
  const put = event(2, "n1", "carried-out", { index: 2, term: 2, revision: 2, changed: "put x" });
  const dirty = (reader: string, deed: ClusterEvent, ...more: ClusterEvent[]) => {
    const made = event(1, "n1", "entry-made", { number: 0, index: 2, term: 2, what: "put of x" });
    const log = logEntries({ trace: [made, has("n1", 0), deed, ...more] }, 9e9);
    const given = known(reader);
    return tellDirtyReads({ ...given, log, witness: given.witness.slice(1) }).map(({ sentence }) => sentence);
  };
  expect(dirty("n1", put, ...rival)).toEqual([
    expect.stringMatching(/^So n1 answered process 1's read .* never committed: "put of x", its entry 2/),
  ]);
  expect(dirty("n2", put, ...rival)).toEqual([]);
  expect(dirty("n1", done("n1", 2, 1), ...rival)).toEqual([]);
  // It may yet be committed.
  expect(dirty("n1", put)).toEqual([]);
});

it("tells of nodes that one entry brought to different revisions", () => {
  const drift = (revision: number) => tellDrift(known("n2", has("n2", 0), done("n2", 2, revision)));
  expect(drift(3)[1]?.sentence).toMatch(/by n2, .* to revision 3; the same entry brought n1 to revision 2/);
  expect(drift(2)).toEqual([]);
});

it("tells of a node that came to another revision only after the answer, when it did", () => {
  const late = event(7, "n3", "carried-out", { index: 2, term: 2, revision: 3 });
  expect(tellDrift(known("n1", has("n3", 0), late))[0]).toEqual({
    time: 7e9,
    sentence: expect.stringContaining("brought n3 to revision 3 (later, at 7.000 s)"),
  });
});

it("does not hold what one node came to before its restart against what another came to after its own", () => {
  const again = (node: string) => event(4, node, "carried-out", { index: 2, term: 2, revision: 3 });
  const [drift] = tellDrift(known("n2", has("n2", 0), done("n2", 2, 2), again("n1"), again("n2")));
  expect(drift?.sentence).toMatch(/n1 and n2 to revision 2 \(before a restart\)/);
});
