import { describe, expect, it } from "vitest";
import type { ClusterEvent } from "../../../core/cluster.ts";
import type { Json } from "../../../core/history/op.ts";
import { copyOf, tellForgottenVote, tellLeftTail, tellUnreadable, tellUnsynced } from "./disks.ts";

type Detail = { readonly [field: string]: Json };

/** Of n1. */
function event(seconds: number, kind: string, detail: Detail = {}): ClusterEvent {
  return { time: seconds * 1e9, node: "n1", kind, detail };
}

const append = (first: number, last: number, of = 2) => ({ first, last, of });

describe("an entry on a disk", () => {
  const trace = [
    event(1, "written", append(5, 7)),
    event(2, "synced", append(5, 7)),
    event(3, "written", append(8, 8)),
  ];
  const copy = (index: number, seconds: number, more: readonly ClusterEvent[] = [], node = "n1") =>
    copyOf({ trace: [...trace, ...more] }, node, index, seconds * 1e9);

  it("is there from when it was written, and durable from when that very append was synced", () => {
    expect(copy(6, 0.5)).toBeUndefined();
    expect(copy(6, 1.5)).toMatchObject({ written: 1e9, synced: undefined });
    expect(copy(6, 4)).toMatchObject({ written: 1e9, synced: 2e9 });
    expect(copy(8, 4, [event(3.5, "synced", append(5, 7))])).toMatchObject({ synced: undefined });
    expect(copy(6, 4, [], "n2")).toBeUndefined();
  });

  it("is gone once its place was cut off, and another once it was written anew", () => {
    const cut = event(4, "written", append(5, 5, 3));
    expect(copy(6, 5, [cut])).toBeUndefined();
    expect(copy(5, 5, [cut])).toMatchObject({ written: 4e9, synced: undefined });
    expect(copy(8, 5, [event(4, "recovered", { last: 7 })])).toBeUndefined();
    expect(copy(7, 5, [event(4, "recovered", { last: 7 })])).toMatchObject({ synced: 2e9 });
  });

  it("that was counted too early was still being written, or not even that", () => {
    const told = (index: number, seconds: number, more: readonly ClusterEvent[] = []) =>
      tellUnsynced({ trace: [...trace, ...more] }, { node: "n1", index, time: seconds * 1e9 });
    expect(told(8, 4)).toEqual([
      "n1 had begun to write entry 8 to its disk at 3.000 s, and no fsync of that had ended yet.",
    ]);
    expect(told(9, 4)).toEqual(["n1 had not begun to write entry 9 to its disk yet."]);
    expect(told(8, 4, [event(4, "synced", append(5, 7))])[0]).toContain(
      "an earlier write, up to entry 7: it counted entry 8 along with that",
    );
    expect(told(7, 4)).toEqual([]);
  });

  it("is nothing to talk about where nobody saw the disk", () => {
    expect(tellUnsynced({ trace: [] }, { node: "n1", index: 9, time: 4e9 })).toEqual([]);
  });
});

describe("a vote that a node no longer knew", () => {
  const yes = event(2, "vote-sent", { term: 4, to: "n2", isOwn: false });
  const vote = (seconds: number, kind: string) => event(seconds, kind, { term: 4, vote: 2 });
  const lost = (detail: Detail = {}) => event(3, "power-lost", detail);
  const told = (trace: readonly ClusterEvent[], sent = [yes]) =>
    tellForgottenVote({ trace: [...trace, ...sent].sort((a, b) => a.time - b.time) }, "n1", 5e9).join(" ");

  it("had not reached the disk when the power went", () => {
    expect(told([event(1, "written", append(5, 5)), lost()])).toMatch(
      /^At 2\.000 s n1 had sent its vote of term 4 to n2, before it had given that vote to its disk, .* 3\.000 s/,
    );
    expect(told([vote(1.9, "written"), lost({ lostPages: 1 })])).toContain(
      "still being written to its disk (since 1.900 s)",
    );
  });

  it("is not said to be missing on a disk that nobody saw", () => {
    expect(told([lost()], [])).toBe("");
  });

  it("was durable, but for the name of its file", () => {
    const synced = [vote(1.8, "written"), vote(1.9, "synced")];
    expect(told([...synced, lost({ lostNames: 1, gone: ["wal/1.wal"] })])).toContain("that name was lost");
    expect(told([...synced, lost({ lostNames: 1, gone: ["snap/9.snap"] })])).not.toContain("name was lost");
    expect(told([...synced, lost({ lostPages: 1 })])).toContain(
      "its write for that had been synced at 1.900 s",
    );
    expect(told([...synced, lost()])).toContain("all that it had written was synced");
  });

  it("was durable, but a later write that was not whole was read as if it were", () => {
    const before = [vote(1.8, "written"), vote(1.9, "synced"), event(2.5, "written", append(5, 5))];
    const readBack = (last: number, torn: number, file = "wal/1.wal") =>
      told([
        ...before,
        lost({ lostPages: 1, files: [file] }),
        event(4, "recovered", { term: 4, last, torn }),
      ]);
    expect(readBack(5, 0)).toMatch(/that of entry 5, begun at 2\.500 s\. .* n1 found no damage, and kept/);
    for (const other of [readBack(4, 0), readBack(5, 30), readBack(5, 0, "snap/9.snap")])
      expect(other).not.toContain("checksums");
  });

  it("was left out or not read back, if only the process had ended", () => {
    const back = (term: number) =>
      told([vote(1.9, "written"), event(3, "process-ended"), event(4, "recovered", { term })]);
    expect(back(4)).toMatch(/takes nothing from a disk.* with that term but without the vote/);
    expect(back(3)).toContain("neither that term nor the vote");
  });

  it("was reported as saved, though no byte was written", () => {
    expect(told([vote(1.9, "not-written"), lost()])).toMatch(/At 1\.900 s .* wrote no byte/);
    expect(told([event(1, "not-written", { term: 3, vote: 2 }), lost()])).not.toContain("no byte");
  });

  it("is the latest that bound the node before it went down", () => {
    const earlier = event(1, "vote-sent", { term: 3, to: "n3", isOwn: true });
    expect(told([lost()], [yes, earlier])).toContain("its vote of term 4");
    expect(told([lost()], [{ ...yes, time: 4e9 }, earlier])).toContain("voted for itself in term 3");
    expect(told([])).toBe("");
  });
});

it("tells of what a node wrote behind a damaged place of its log, unless that was repaired", () => {
  const start = (seconds: number, torn: number) => event(seconds, "recovered", { last: 7, torn });
  const told = (...trace: ClusterEvent[]) => tellUnreadable({ trace }, "n1", 9e9).join(" ");
  expect(told(event(1, "power-lost"), start(2, 30), event(4, "process-ended"), start(5, 80))).toMatch(
    /read its log at 2\.000 s, .* since it had lost its power at 1\.000 s: the last 30 bytes could not be read\./,
  );
  expect(told(start(2, 30), event(4.9, "wal-repaired"), start(5, 80))).toBe("");
  expect(told(start(2, 30))).toBe("");
  const torn = (seconds: number) => event(seconds, "power-lost", { files: ["wal/1.wal"] });
  expect(told(torn(1), start(2, 0), start(5, 80))).toContain("at 2.000 s, it noticed no damage");
  expect(told(torn(1), start(2, 0), torn(4), start(5, 80))).toBe("");
  expect(told(start(2, 30), start(5, 80), start(6, 0))).toBe("");
});

it("tells of a torn end that a node left in its log, if it later refuses that log", () => {
  const started = [event(1, "process-started"), event(2, "recovered", { torn: 56 })];
  const told = (reason: string, trace = started) => tellLeftTail({ trace }, "n1", 5e9, reason).join();
  const damaged = "wal/2.wal is damaged at byte 423 of 593";
  expect(told(damaged)).toMatch(/at 2\.000 s, .* the last 56 bytes .* wrote on behind them/);
  expect(told("the disk is full")).toBe("");
  expect(told(damaged, started.toSpliced(1, 0, event(1.5, "wal-repaired")))).toBe("");
});
