import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { Budget } from "../../core/checker.ts";
import { History } from "../../core/history/history.ts";
import { parseHistory } from "../../core/history/notation.ts";
import type { Op } from "../../core/history/op.ts";
import { seededRandom } from "../../core/runtime/random.ts";
import { draws } from "../../core/testing/thorough.ts";
import type { ObservedEvent, ObservedResponse } from "../watch/signature.ts";
import { etcdChecker } from "./checker.ts";
import type { EtcdEntry, EtcdSignature } from "./signature.ts";
import { deafened, honest } from "./testing/histories.ts";
import { recordedWatches } from "./watches.ts";

function check(text: string) {
  return etcdChecker().check(parseHistory<EtcdSignature>(text), new Budget(100_000));
}

const put = (process: number, key: string, value: number, revision: number) =>
  `${process} invoke put {"key":"${key}","value":${value}}\n${process} ok put {"revision":${revision}}\n`;
/** A put of which nothing more is heard. */
const lost = (process: number, key: string, value: number) =>
  `${process} invoke put {"key":"${key}","value":${value}}\n${process} info put {"key":"${key}","value":${value}} ! timeout\n`;
const get = (process: number, asked: object, revision: number, ...entries: object[]) =>
  `${process} invoke range ${JSON.stringify(asked)}\n${process} ok range ${JSON.stringify({ revision, entries, count: entries.length })}\n`;
const entry = (key: string, value: number, modRevision: number, more: object = {}) => ({
  key,
  value,
  modRevision,
  ...more,
});
/** Puts m in any case, and deletes k if c is 1. */
const GUARDED = JSON.stringify({
  compare: [{ key: "c", target: "value", operator: "=", operand: 1 }],
  success: [
    { kind: "put", key: "m", value: 7 },
    { kind: "delete", key: "k" },
  ],
  failure: [{ kind: "put", key: "m", value: 7 }],
});
const ALL = { key: "a", end: "z" };
const NEWEST = { sortTarget: "mod", sortOrder: "descend" };
const LEAST_CHANGED = { sortTarget: "version", sortOrder: "ascend" };
const limited = (asked: object, revision: number, count: number, ...entries: object[]) =>
  `0 invoke range ${JSON.stringify(asked)}\n0 ok range ${JSON.stringify({ revision, entries, count, more: true })}\n`;

describe("etcd", () => {
  it("takes a refusal as compacted for true only as far as the nemesis has compacted", () => {
    const compacted = (to: number) =>
      `nemesis invoke start-trim {"compacts":true}\nnemesis ok start-trim {"compactedTo":${to}}\n`;
    const writes = put(0, "a", 1, 2) + put(0, "a", 2, 3);
    const refusal =
      '0 invoke range {"key":"a","revision":2}\n0 fail range {"key":"a","revision":2} ! mvcc: required revision has been compacted\n';
    expect(check(writes + compacted(3) + refusal).validity).toBe("valid");
    expect(check(writes + compacted(2) + refusal).validity).toBe("invalid");
    expect(check(writes + refusal + compacted(3)).validity).toBe("invalid");
  });

  it.each<[string, string]>([
    [
      "ranges of what was put, deleted and put again",
      put(0, "a", 1, 2) +
        put(0, "b", 2, 3) +
        '0 invoke delete {"key":"a","previous":true}\n0 ok delete {"revision":4,"deleted":1,"previous":[{"key":"a","value":1,"modRevision":2,"version":1}]}\n' +
        get(0, ALL, 4, entry("b", 2, 3, { createRevision: 3, version: 1, lease: "" })) +
        put(0, "a", 3, 5) +
        get(0, ALL, 5, entry("a", 3, 5, { createRevision: 5, version: 1 }), entry("b", 2, 3)),
    ],
    [
      "an old revision, and a serializable read of the past",
      put(0, "a", 1, 2) +
        put(0, "a", 2, 3) +
        get(0, { key: "a", revision: 2 }, 3, entry("a", 1, 2)) +
        get(0, { key: "a", serializable: true }, 2, entry("a", 1, 2)),
    ],
    [
      "a limit and a count",
      put(0, "a", 1, 2) +
        put(0, "b", 2, 3) +
        '0 invoke range {"key":"a","end":"z","limit":1}\n0 ok range {"revision":3,"entries":[{"key":"a","value":1,"modRevision":2}],"count":2,"more":true}\n' +
        '0 invoke range {"key":"a","end":"z","countOnly":true}\n0 ok range {"revision":3,"entries":[],"count":2}',
    ],
    [
      "ranges in another order than that of the keys, with equals in any",
      put(0, "a", 1, 2) +
        put(0, "b", 2, 3) +
        put(0, "c", 3, 4) +
        put(0, "a", 4, 5) +
        get(0, { ...ALL, ...NEWEST }, 5, entry("a", 4, 5), entry("c", 3, 4), entry("b", 2, 3)) +
        get(0, { ...ALL, ...LEAST_CHANGED }, 5, entry("b", 2, 3), entry("c", 3, 4), entry("a", 4, 5)) +
        get(0, { ...ALL, ...LEAST_CHANGED }, 5, entry("c", 3, 4), entry("b", 2, 3), entry("a", 4, 5)) +
        limited({ ...ALL, ...LEAST_CHANGED, limit: 1 }, 5, 3, entry("c", 3, 4)),
    ],
    [
      "a limit behind which a key is hidden, unless a deletion of unknown outcome took place",
      put(0, "a", 1, 2) +
        put(0, "b", 2, 3) +
        lost(1, "zz", 9) +
        '2 invoke delete {"key":"a"}\n2 info delete {"key":"a"} ! timeout\n' +
        put(0, "c", 3, 5) +
        '0 invoke range {"key":"a","end":"z","limit":1}\n0 ok range {"revision":5,"entries":[{"key":"a","value":1,"modRevision":2}],"count":3,"more":true}\n',
    ],
    [
      "keys that go with their lease, in one revision",
      '0 invoke grant "7"\n0 ok grant {"revision":1}\n0 invoke txn {"success":[{"kind":"put","key":"a","value":1,"lease":"7"},{"kind":"put","key":"b","value":2,"lease":"7"}]}\n' +
        '0 ok txn {"revision":2,"succeeded":true,"results":[{"kind":"put"},{"kind":"put"}]}\n0 invoke revoke "7"\n0 ok revoke {"revision":3}\n' +
        get(0, ALL, 3),
    ],
    [
      "a write of unknown outcome that is seen later, and one that never took place",
      lost(0, "a", 1) +
        lost(1, "b", 2) +
        put(2, "a", 3, 3) +
        get(2, ALL, 3, entry("a", 3, 3), entry("b", 2, 2)),
    ],
    [
      "a write of unknown outcome that only the versions reveal",
      lost(0, "a", 1) +
        lost(1, "b", 2) +
        put(2, "a", 3, 3) +
        get(2, ALL, 3, entry("a", 3, 3, { version: 2 })),
    ],
    [
      "a deletion of unknown outcome that only the missing key reveals",
      put(0, "a", 1, 2) +
        lost(0, "b", 2) +
        '1 invoke delete {"key":"a"}\n1 info delete {"key":"a"} ! timeout\n' +
        put(2, "c", 3, 4) +
        get(2, { key: "a", end: "b" }, 4),
    ],
    [
      "a transaction of unknown outcome, certain in its place, that did what an uncertain one before it decides",
      put(0, "c", 0, 2) +
        put(0, "k", 5, 3) +
        lost(1, "c", 1) +
        lost(2, "z", 9) +
        `3 invoke txn ${GUARDED}\n3 info txn ${GUARDED} ! timeout\n` +
        put(0, "q", 1, 6) +
        get(0, { key: "m" }, 6, entry("m", 7, 5)) +
        get(0, { key: "k" }, 6),
    ],
    [
      "a transaction in another, whose comparisons are made before anything is changed",
      '0 invoke txn {"success":[{"kind":"put","key":"a","value":1},{"kind":"txn","compare":[{"key":"a","target":"version","operator":"=","operand":0}],"success":[{"kind":"range","key":"a"}]}]}\n' +
        '0 ok txn {"revision":2,"succeeded":true,"results":[{"kind":"put"},{"kind":"txn","succeeded":true,"results":[{"kind":"range","entries":[{"key":"a","value":1,"modRevision":2}],"count":1}]}]}',
    ],
    [
      "what was refused because of a compaction",
      put(0, "a", 1, 2) +
        put(0, "a", 2, 3) +
        "0 invoke compact 3\n0 ok compact null\n" +
        '0 invoke range {"key":"a","revision":2}\n0 fail range {"key":"a","revision":2} ! mvcc: required revision has been compacted\n' +
        '0 invoke range {"key":"a","revision":4}\n0 fail range {"key":"a","revision":4} ! mvcc: required revision is a future revision',
    ],
  ])("accepts %s", (_, text) => {
    expect(check(text)).toMatchObject({ anomalies: [], validity: "valid" });
  });

  it("tells a revision that nobody made from one for which too few writes are left", () => {
    const told = (text: string) => check(text).anomalies[0]?.explanation;
    expect(told(put(0, "a", 1, 2) + get(1, { key: "b" }, 3))).toBe(
      "the range by client 1 (event 2) shows that there was a revision 3, but no write accounts for it: none was acknowledged with it, and none of unknown outcome had begun by then. The last acknowledged write before it made revision 2: the put by client 0 (event 0).",
    );
    expect(told(lost(0, "a", 1) + put(1, "b", 2, 2) + get(1, { key: "c" }, 4))).toContain(
      "no write was left to make it: up to there 2 revisions belong to no acknowledged write, and only 1 of unknown outcome had begun by then.",
    );
  });

  it.each<[name: string, text: string, witness: readonly number[]]>([
    [
      "two writes share a revision",
      '0 invoke put {"key":"a","value":1}\n1 invoke put {"key":"b","value":2}\n0 ok put {"revision":2}\n1 ok put {"revision":2}',
      [0, 1, 2, 3],
    ],
    ["revision did not grow", put(0, "a", 1, 3) + put(1, "b", 2, 2), [0, 1, 2, 3]],
    ["revision without a write", put(0, "a", 1, 2) + put(1, "b", 2, 4), [0, 1, 2, 3]],
    [
      "revision without a write",
      // The revocation that could have made revision 3 began when that was known already.
      '0 invoke grant "7"\n0 ok grant {"revision":1}\n0 invoke put {"key":"b","value":0,"lease":"7"}\n0 ok put {"revision":2}\n' +
        '1 invoke grant "8"\n1 ok grant {"revision":3}\n0 invoke revoke "7"\n0 ok revoke {"revision":3}',
      [4, 5],
    ],
    [
      "revision without a write",
      lost(0, "a", 1) + put(1, "b", 2, 3) + get(1, { key: "a" }, 3, entry("a", 9, 2)),
      [4, 5],
    ],
    [
      "stale read",
      put(0, "a", 1, 2) + put(0, "a", 2, 3) + get(1, { key: "a" }, 2, entry("a", 1, 2)),
      [2, 3, 4, 5],
    ],
    [
      "stale read",
      put(0, "a", 1, 2) + put(0, "a", 2, 3) + get(1, { key: "a" }, 3, entry("a", 1, 2)),
      [2, 3, 4, 5],
    ],
    [
      "stale value",
      put(0, "a", 1, 2) + put(0, "a", 2, 3) + get(1, { key: "a", revision: 3 }, 3, entry("a", 1, 2)),
      [2, 3, 4, 5],
    ],
    ["lost write", put(0, "a", 1, 2) + get(1, ALL, 2), [0, 1, 2, 3]],
    [
      "aborted read",
      '0 invoke put {"key":"a","value":1}\n0 fail put {"key":"a","value":1} ! refused\n' +
        put(0, "a", 2, 2) +
        get(1, { key: "a" }, 2, entry("a", 1, 2)),
      [0, 1, 4, 5],
    ],
    [
      "refused transaction took effect",
      '0 invoke txn {"success":[{"kind":"put","key":"a","value":1},{"kind":"range","key":"a","revision":9}]}\n' +
        "0 fail txn null ! future revision\n" +
        put(0, "a", 2, 2) +
        get(1, { key: "a" }, 2, entry("a", 1, 2)),
      [0, 1, 4, 5],
    ],
    ["value never written", put(0, "a", 1, 2) + get(1, { key: "a" }, 2, entry("a", 9, 2)), [2, 3]],
    [
      "wrong answer",
      put(0, "a", 1, 2) +
        put(0, "b", 2, 3) +
        '1 invoke range {"key":"a","end":"z","limit":1}\n1 ok range {"revision":3,"entries":[{"key":"a","modRevision":2},{"key":"b","modRevision":3}],"count":2,"more":false}\n',
      [4, 5],
    ],
    [
      "wrong order",
      put(0, "a", 1, 2) +
        put(0, "b", 2, 3) +
        get(1, { ...ALL, ...NEWEST }, 3, entry("a", 1, 2), entry("b", 2, 3)),
      [0, 1, 2, 3, 4, 5],
    ],
    [
      "wrong order",
      // The limit was applied before the order.
      put(0, "a", 1, 2) +
        put(0, "b", 2, 3) +
        limited({ ...ALL, ...NEWEST, limit: 1 }, 3, 2, entry("a", 1, 2)),
      [0, 1, 2, 3, 4, 5],
    ],
    [
      "lost write",
      put(0, "a", 1, 2) + put(0, "b", 2, 3) + get(1, { ...ALL, ...NEWEST }, 3, entry("b", 2, 3)),
      [0, 1, 4, 5],
    ],
    [
      "lost write",
      put(0, "a", 1, 2) +
        put(0, "b", 2, 3) +
        '1 invoke range {"key":"a","end":"z","limit":1}\n1 ok range {"revision":3,"entries":[{"key":"b","modRevision":3}],"count":2,"more":true}\n',
      [0, 1, 4, 5],
    ],
    [
      "one revision, two values",
      put(0, "a", 1, 2) + put(0, "a", 2, 3) + get(1, { key: "a" }, 3, entry("a", 1, 3)),
      [2, 3, 4, 5],
    ],
    [
      "impossible version",
      put(0, "a", 1, 2) + get(1, { key: "a" }, 2, entry("a", 1, 2, { version: 2 })),
      [0, 1, 2, 3],
    ],
    [
      "wrong lease",
      put(0, "a", 1, 2) + get(1, { key: "a" }, 2, entry("a", 1, 2, { lease: "7" })),
      [0, 1, 2, 3],
    ],
    ["read from the future", put(0, "a", 1, 2) + get(1, { key: "a" }, 2, entry("a", 1, 3)), [2, 3]],
    [
      "wrong count",
      put(0, "a", 1, 2) +
        '1 invoke range {"key":"a","end":"z","countOnly":true}\n1 ok range {"revision":2,"entries":[],"count":2}',
      [2, 3],
    ],
    [
      "lost update",
      put(0, "a", 1, 2) +
        put(0, "a", 2, 3) +
        '1 invoke txn {"compare":[{"key":"a","target":"mod","operator":"=","operand":2}],"success":[{"kind":"put","key":"a","value":3}]}\n' +
        '1 ok txn {"revision":4,"succeeded":true,"results":[{"kind":"put"}]}',
      [2, 3, 4, 5],
    ],
    [
      "guard that should have held",
      put(0, "a", 1, 2) +
        '1 invoke txn {"compare":[{"key":"a","target":"mod","operator":"=","operand":2}],"success":[{"kind":"put","key":"a","value":3}]}\n' +
        '1 ok txn {"revision":2,"succeeded":false,"results":[]}',
      [0, 1, 2, 3],
    ],
    [
      "put under a missing lease",
      '0 invoke put {"key":"a","value":1,"lease":"7"}\n0 ok put {"revision":2}',
      [0, 1],
    ],
    [
      "key outlived its lease",
      '0 invoke grant "7"\n0 ok grant {"revision":1}\n0 invoke put {"key":"a","value":1,"lease":"7"}\n0 ok put {"revision":2}\n0 invoke revoke "7"\n0 ok revoke {"revision":2}',
      [4, 5],
    ],
    [
      "lease granted twice",
      '0 invoke grant "7"\n0 ok grant {"revision":1}\n0 invoke grant "7"\n0 ok grant {"revision":1}',
      [2, 3],
    ],
    [
      "read of what was compacted",
      put(0, "a", 1, 2) +
        put(0, "a", 2, 3) +
        "0 invoke compact 3\n0 ok compact null\n" +
        get(0, { key: "a", revision: 2 }, 3, entry("a", 1, 2)),
      [4, 5, 6, 7],
    ],
    [
      "false compaction",
      put(0, "a", 1, 2) +
        '0 invoke range {"key":"a","revision":2}\n0 fail range {"key":"a","revision":2} ! mvcc: required revision has been compacted',
      [2, 3],
    ],
    [
      "refusal of a past revision",
      put(0, "a", 1, 2) +
        '0 invoke range {"key":"a","revision":2}\n0 fail range {"key":"a","revision":2} ! mvcc: required revision is a future revision',
      [0, 1, 2, 3],
    ],
  ])("names: %s", (name, text, witness) => {
    const { validity, anomalies } = check(text);
    expect(validity).toBe("invalid");
    expect(anomalies[0]).toMatchObject({ name, witness });
  });

  describe("explains", () => {
    const explanation = (text: string) => check(text).anomalies[0]?.explanation;

    it.each([
      ["nothing", [], 2, []],
      ["a change of that key", [{ kind: "put", key: "a", value: 3 }], 3, [{ kind: "put" }]],
    ])(
      "a failed guard by the numbers that its key had; done instead: %s",
      (_, failure, revision, results) => {
        const compare = [{ key: "a", target: "mod", operator: "=", operand: 2 }];
        const asked = JSON.stringify({ compare, success: [{ kind: "put", key: "a", value: 2 }], failure });
        const answer = JSON.stringify({ revision, succeeded: false, results });
        expect(explanation(`${put(0, "a", 1, 2)}1 invoke txn ${asked}\n1 ok txn ${answer}`)).toContain(
          `At revision ${revision}, the txn by client 1 (event 2) reports that a comparison failed, but all hold: the last revision of a was to be = 2, and it had create revision 2, last revision 2 and version 1`,
        );
      },
    );

    it("a wrong guard of a range by the key for which it fails, and by its place among several", () => {
      const below = (operand: number) => ({ key: "a", end: "z", target: "mod", operator: "<", operand });
      const asked = JSON.stringify({ compare: [below(9), below(3)], success: [], failure: [] });
      const answer = JSON.stringify({ revision: 3, succeeded: true, results: [] });
      expect(
        explanation(`${put(0, "b", 1, 2)}${put(0, "c", 2, 3)}1 invoke txn ${asked}\n1 ok txn ${answer}`),
      ).toMatch(/last revision of c was < 3 \(its comparison number 2; .* had changed it at revision 3/);
    });

    it("a wrong guard by the other numbers for which it would have come out so, if there are any", () => {
      /** Of a key that was created at revision 2 and changed at revision 3. */
      const guard = (operator: string, operand: number, succeeded: boolean) => {
        const compare = [{ key: "a", target: "mod", operator, operand }];
        const asked = JSON.stringify({ compare, success: [], failure: [] });
        const answer = JSON.stringify({ revision: 3, succeeded, results: [] });
        return explanation(
          `${put(0, "a", 1, 2)}${put(0, "a", 2, 3)}1 invoke txn ${asked}\n1 ok txn ${answer}`,
        );
      };
      expect(guard("=", 3, false)).toMatch(
        /comparing the create revision or the version instead would give\.$/,
      );
      expect(guard(">", 1, false)).toMatch(/last revision 3 and version 2\.$/);
      expect(guard("<", 3, true)).toMatch(
        /comparing the create revision or the version instead would give\.$/,
      );
      expect(guard("=", 7, true)).toMatch(/last revision 3 and version 2\.$/);
    });

    /** Of a, b and c, put in this order. */
    const shown = (keys: string, limit: number, sortOrder = "descend") => {
      const entries = [...keys].map((key) => entry(key, 1, "  abc".indexOf(key)));
      const asked = JSON.stringify({ ...ALL, sortTarget: "mod", sortOrder, limit });
      const answer = JSON.stringify({ revision: 4, entries, count: 3, more: limit < 3 });
      const puts = put(0, "a", 1, 2) + put(0, "b", 1, 3) + put(0, "c", 1, 4);
      return explanation(`${puts}1 invoke range ${asked}\n1 ok range ${answer}`);
    };

    it("a wrong order by what belongs there, and how many keys the limit left out", () => {
      const wrong =
        "sorted by last revision, the greatest first, b, whose last revision is 3, where c belongs, whose last revision is 4.";
      const range = "At revision 4, the range by client 1 (event 6) shows,";
      expect(shown("bca", 3)).toBe(`${range} ${wrong}`);
      expect(shown("bc", 2)).toBe(`${range} as the first 2 of 3 keys ${wrong}`);
    });

    it("a wrong order by a limit that came before sorting, if the first keys by name are shown", () => {
      const why = "by name: the limit has to be applied after sorting.";
      expect(shown("a", 1)).toContain(`the first key ${why}`);
      expect(shown("ba", 2)).toContain(`as if only a, b had been sorted, the first 2 keys ${why}`);
      // A member may fetch one key more, to know whether there are more.
      expect(shown("b", 1)).toMatch(
        /as if only a, b had been sorted, the first 2 keys by name .* applied after sorting\.$/,
      );
    });

    it("a wrong order of the right keys without blaming the limit", () => {
      expect(shown("ba", 2, "ascend")).toMatch(/where a belongs, whose last revision is 2\.$/);
    });
  });

  it("tries first what a later reply asks for", () => {
    const text =
      put(0, "a", 1, 2) +
      lost(1, "x", 5) +
      [2, 3, 4, 5].map((process) => lost(process, `y${process}`, process)).join("") +
      put(0, "b", 1, 4) +
      '0 invoke delete {"key":"x"}\n0 ok delete {"revision":5,"deleted":1}\n';
    // One step is one write that is tried.
    const verdict = etcdChecker().check(parseHistory<EtcdSignature>(text), new Budget(1));
    expect(verdict.validity).toBe("valid");
  });

  it("says unknown, and why, when the budget does not suffice to fill the gaps", () => {
    const verdict = etcdChecker().check(
      parseHistory<EtcdSignature>(lost(0, "a", 1) + put(1, "b", 2, 3)),
      new Budget(0),
    );
    expect(verdict).toMatchObject({ validity: "unknown", anomalies: [] });
    expect(verdict.reason).toContain("budget");
  });

  it("is unknown without a reply", () => {
    expect(check(lost(0, "a", 1)).validity).toBe("unknown");
  });
});

const verdictOf = (events: readonly Op<EtcdSignature>[], budget = 200_000) =>
  etcdChecker().check(new History(events), new Budget(budget));

describe("histories of one copy", () => {
  it("are valid, however many answers were lost", async () => {
    await fc.assert(
      fc.property(fc.nat(), (seed) => {
        const { validity, anomalies } = verdictOf(honest(seededRandom(seed), 60));
        expect([validity, anomalies]).toEqual(["valid", []]);
      }),
      // Some others may be too much to find out.
      { numRuns: draws(60), seed: 1 },
    );
  });

  it("are never invalid, though nothing was heard for whole stretches of them", async () => {
    await fc.assert(
      fc.property(fc.nat(), (seed) => {
        const random = seededRandom(seed);
        // What happened in them may be too much to find out.
        const { anomalies } = verdictOf(
          deafened(honest(random.fork("honest"), 80), random.fork("deaf")),
          20_000,
        );
        expect(anomalies).toEqual([]);
      }),
      { numRuns: draws(20), seed: 1 },
    );
  });

  it("are valid at once if a watch told what happened in such stretches", () => {
    const verdict = (watched: boolean, seed: number, budget = 20_000) => {
      const random = seededRandom(seed);
      const events = honest(random.fork("honest"), 300, 0.85, watched);
      const [watch, others] = watched ? [events.slice(-2), events.slice(0, -2)] : [[], events];
      const { validity, anomalies } = verdictOf([...deafened(others, random.fork("deaf")), ...watch], budget);
      expect(anomalies).toEqual([]);
      return validity;
    };
    const seeds = Array.from({ length: 20 }, (_, seed) => seed);
    expect(new Set(seeds.map((seed) => verdict(true, seed)))).toEqual(new Set(["valid"]));
    expect(seeds.some((seed) => verdict(false, seed, 500) === "unknown")).toBe(true);
  });

  /** The same history with other values, and with a watch that asks for less or has lost responses. */
  function retold(
    events: readonly Op<EtcdSignature>[],
    values: number,
    request: object = {},
    kept: (event: ObservedEvent) => boolean = () => true,
  ): History<EtcdSignature> {
    const text = JSON.stringify(events, (name, value) => {
      if (name === "value" && typeof value === "string" && /^\d+$/.test(value))
        return `${Number(value) % values}`;
      if (name === "events") return value.filter(kept);
      if (name === "responses") return value.filter(({ events }: ObservedResponse) => events.some(kept));
      return value?.filters === undefined ? value : { ...value, ...request };
    });
    // The value of a grant or a revocation is a lease.
    const isLease = ({ f }: Op<EtcdSignature>): boolean => f === "grant" || f === "revoke";
    const parsed = JSON.parse(text) as Op<EtcdSignature>[];
    return new History<EtcdSignature>(
      events.map((event, i) => (isLease(event) ? event : parsed[i])) as never,
    );
  }

  it.each([1, 3, 1000])(
    "are never invalid with %i different values, whichever keys are watched",
    (values) => {
      for (let seed = 0; seed < draws(60); seed++) {
        const events = honest(seededRandom(seed), 40, 0.7, true);
        for (const history of [
          retold(events, values),
          retold(events, values, { key: "b", end: "d" }, ({ key }) => key === "b" || key === "c"),
          retold(events, values, { filters: ["no-put"] }, ({ type }) => type === "delete"),
          retold(events, values, { filters: ["no-delete"] }, ({ type }) => type === "put"),
        ])
          for (const checker of [etcdChecker(), recordedWatches()])
            expect([seed, checker.check(history, new Budget(20_000)).anomalies]).toEqual([seed, []]);
      }
    },
  );

  it.each([1, 1000])(
    "are invalid if a watch of all keys skips any revision, with %i different values",
    (values) => {
      for (let seed = 0; seed < 10; seed++) {
        const events = honest(seededRandom(seed), 25, 0.6, true);
        const [watch] = new History<EtcdSignature>(events).byFunction("watch");
        for (const { revision } of watch?.output?.watches[0]?.responses.slice(0, -1) ?? []) {
          const history = retold(events, values, {}, (event) => event.revision !== revision);
          const { validity } = recordedWatches().check(history, new Budget(20_000));
          expect([seed, revision, validity]).toEqual([seed, revision, "invalid"]);
        }
      }
    },
  );

  it("name the last revision of a gap that no response accounts for", () => {
    const request = {
      key: "\0",
      end: "\0",
      start: 2,
      previous: false,
      progress: false,
      fragment: false,
      filters: [],
    };
    const event = { type: "put", key: "a", value: "3", revision: 4, created: 4, version: 1, lease: "" };
    const responses = [
      { kind: "created", at: 0, revision: 4, compactRevision: 0, events: [] },
      { kind: "events", at: 1, revision: 4, compactRevision: 0, events: [event] },
    ];
    const history = parseHistory(
      `1s 0 invoke put {"key":"b","value":"1"}
       1s 1 invoke put {"key":"c","value":"2"}
       1s 2 invoke put {"key":"a","value":"3"}
       2s 2 ok put {"revision":4}
       3s 3 invoke watch ${JSON.stringify({ watches: [request] })}
       4s 3 ok watch ${JSON.stringify({ watches: [{ responses, ended: "" }] })}`,
    );
    const { anomalies } = recordedWatches().check(history, new Budget(20_000));
    expect(anomalies).toMatchObject([{ name: "missed event", facts: { revision: 2, lastRevision: 3 } }]);
  });

  it("do not blame watches for members that a refused transaction has divided", () => {
    const asked = {
      key: "a",
      end: "",
      start: 2,
      previous: false,
      progress: true,
      fragment: false,
      filters: [],
    };
    const progress = {
      kind: "progress",
      at: 0,
      revision: 2,
      events: [],
      fragment: false,
      compactRevision: 0,
    };
    const input = { watches: [asked], lifetime: 1, ask: [], until: 0, continues: false, keep: false };
    const output = { watches: [{ responses: [progress], ended: "" }] };
    const missing = `${put(0, "a", 2, 2)}1 invoke watch ${JSON.stringify(input)}\n1 ok watch ${JSON.stringify(output)}\n`;
    const names = (text: string) => {
      const { anomalies } = recordedWatches().check(parseHistory<EtcdSignature>(text), new Budget(1_000));
      return anomalies.map(({ name }) => name);
    };
    expect(names(missing)).toEqual(["event behind a bookmark"]);
    const refused =
      '0 invoke txn {"success":[{"kind":"put","key":"a","value":1},{"kind":"range","key":"a","revision":9}]}\n' +
      "0 fail txn null ! future revision\n";
    expect(names(refused + missing + get(1, { key: "a" }, 2, entry("a", 1, 2)))).toEqual([
      "refused transaction took effect",
    ]);
    // Somebody else wrote the same.
    const same =
      refused + missing.replaceAll('"value":2', '"value":1') + get(1, { key: "a" }, 2, entry("a", 1, 2));
    expect(names(same)).toEqual(["event behind a bookmark"]);
    expect(check(refused + put(0, "a", 1, 2) + get(1, { key: "a" }, 2, entry("a", 1, 2))).validity).toBe(
      "valid",
    );
  });

  it("are valid for their watches, too, and invalid once one of these lies", () => {
    const lies: Record<string, (event: ObservedEvent) => readonly ObservedEvent[]> = {
      truth: (event) => [event],
      silence: () => [],
      repetition: (event) => [event, event],
      "another value": (event) => [{ ...event, value: `${event.value}0` }],
      "another key": (event) => [{ ...event, key: "e" }],
      "another revision": (event) => [{ ...event, revision: event.revision + 1 }],
      "another kind": (event) => [{ ...event, type: event.type === "put" ? "delete" : "put" }],
    };
    for (let seed = 0; seed < 10; seed++) {
      const random = seededRandom(seed);
      const events = honest(random, 40, 1, true);
      const told = events.pop() as Op<EtcdSignature> & { readonly f: "watch"; readonly type: "ok" };
      const responses = told.value.watches[0]?.responses ?? [];
      // Of what a revocation deleted only the watch tells, and nobody vouches for what would come after the last.
      const puts = responses.slice(0, -1).filter(({ events }) => events.every(({ type }) => type === "put"));
      const one = random.pick(puts);
      for (const [name, lie] of Object.entries(lies)) {
        const faulty = responses.map((response) =>
          response === one ? { ...response, events: response.events.flatMap(lie) } : response,
        );
        const value = { watches: [{ responses: faulty, ended: "" }] };
        const history = new History<EtcdSignature>([...events, { ...told, value }]);
        const validities = [etcdChecker(), recordedWatches()].map(
          (checker) => checker.check(history, new Budget(100_000)).validity,
        );
        expect([seed, name, validities.includes("invalid")]).toEqual([seed, name, name !== "truth"]);
      }
    }
  });

  it("are invalid once a range shows what nobody can have written, or forgets a key", async () => {
    await fc.assert(
      fc.property(fc.nat(), fc.nat(), (seed, at) => {
        const events = honest(seededRandom(seed), 60);
        const shown = events.filter(
          (event) =>
            event.type === "ok" &&
            event.f === "range" &&
            event.value.entries.length > 0 &&
            event.value.entries.every(({ value }) => value !== undefined),
        );
        fc.pre(shown.length > 0);
        const faulty = shown[at % shown.length] as Op<EtcdSignature> & { f: "range"; type: "ok" };
        const { entries, ...rest } = faulty.value;
        const lies: readonly (readonly EtcdEntry[])[] = [
          entries.map((entry) => ({ ...entry, value: -1 })),
          entries.map((entry) => ({ ...entry, createRevision: 0 })),
          [...entries, { key: "zz", value: 1, modRevision: 2 }],
          entries.slice(1),
        ];
        for (const lie of lies) {
          const value = { ...rest, entries: lie };
          const changed = events.map((event) => (event === faulty ? { ...faulty, value } : event));
          expect(verdictOf(changed as Op<EtcdSignature>[]).validity).toBe("invalid");
        }
      }),
      { numRuns: draws(40) },
    );
  });

  interface Told {
    readonly revision: number;
    readonly entries?: readonly EtcdEntry[];
    readonly count?: number;
    readonly succeeded?: boolean;
    readonly deleted?: number;
    readonly previous?: readonly EtcdEntry[];
  }
  /** Of the first key that is shown. */
  const first = (lie: (entry: EtcdEntry) => Partial<EtcdEntry>) => (answer: Told) => {
    const [entry, ...others] = answer.entries ?? [];
    return entry && { entries: [{ ...entry, ...lie(entry) }, ...others] };
  };
  it.each<[what: string, lie: (answer: Told, f: string) => Partial<Told> | undefined]>([
    ["the revision of a write", ({ revision }, f) => (f === "put" ? { revision: revision + 1 } : undefined)],
    [
      "the revision of a write, to one before",
      ({ revision }, f) => (f === "put" ? { revision: revision - 1 } : undefined),
    ],
    [
      "a range, which misses a key and counts accordingly",
      ({ entries = [], count = 0 }) =>
        entries.length > 0 ? { entries: entries.slice(1), count: count - 1 } : undefined,
    ],
    ["a count", ({ count }) => (count === undefined ? undefined : { count: count + 1 })],
    ["the revision of a key's last change", first(({ modRevision }) => ({ modRevision: modRevision - 1 }))],
    ["a version", first(({ version = 0 }) => ({ version: version + 1 }))],
    ["a lease", first(({ lease }) => ({ lease: lease === "7" ? "" : "7" }))],
    [
      "the branch of a transaction",
      ({ succeeded }) => (succeeded === undefined ? undefined : { succeeded: !succeeded }),
    ],
    [
      "how many were deleted",
      ({ deleted }) => (deleted === undefined ? undefined : { deleted: deleted + 1 }),
    ],
    [
      "what was there before",
      ({ deleted = 0, previous = [] }) => (deleted > 0 ? { previous: previous.slice(1) } : undefined),
    ],
  ])("are invalid once an answer lies about %s", async (_, lie) => {
    let told = 0;
    await fc.assert(
      fc.property(fc.nat(), fc.nat(), (seed, nth) => {
        const events = honest(seededRandom(seed), 40, 1);
        const lies = events.flatMap((event) => {
          if (event.type !== "ok" || event.value === null || typeof event.value !== "object") return [];
          const wrong = lie(event.value as unknown as Told, event.f);
          return wrong === undefined ? [] : [{ event, value: { ...event.value, ...wrong } }];
        });
        if (lies.length === 0) return;
        told++;
        const { event, value } = lies[nth % lies.length] as (typeof lies)[number];
        const changed = events.map((other) => (other === event ? { ...event, value } : other));
        expect(verdictOf(changed as Op<EtcdSignature>[]).validity).toBe("invalid");
      }),
      { numRuns: 25 },
    );
    expect(told).toBeGreaterThan(10);
  });
});
