import { describe, expect, it } from "vitest";
import { Budget } from "../../core/checker.ts";
import { History } from "../../core/history/history.ts";
import { parseHistory } from "../../core/history/notation.ts";
import { seededRandom } from "../../core/runtime/random.ts";
import { Findings } from "../findings.ts";
import { PENDING } from "../linearizable/model.ts";
import { isLinearizable } from "../linearizable/testing/exhaustive.ts";
import { etcd } from "../models/etcd.ts";
import { etcdChecker } from "./checker.ts";
import { reportContradictions } from "./contradictions.ts";
import { Gaps } from "./gaps.ts";
import { Origins } from "./mismatch.ts";
import { checkOrder } from "./order.ts";
import { Replay } from "./replay.ts";
import { search } from "./search.ts";
import { deafened, honest } from "./testing/histories.ts";
import { Timeline } from "./timeline.ts";

const SEEDS = 400;

/** Undefined if the revisions alone are wrong. */
function prepared(history) {
  const timeline = new Timeline(history, 1);
  const findings = new Findings();
  const deadlines = checkOrder(timeline, findings);
  return findings.none ? { timeline, deadlines, findings } : undefined;
}

/** One answer says something else, which may or may not be possible. */
function falsified(events, random) {
  const step = random.pick([-1, 1]);
  const lies = events.flatMap((event) => {
    if (event.type !== "ok") return [];
    const { entries = [], count, deleted, previous } = event.value;
    const [entry, ...others] = entries;
    const changed = (field) => ({ entries: [{ ...entry, [field]: entry[field] + step }, ...others] });
    return [
      ...(entry === undefined ? [] : ["version", "modRevision", "createRevision"].map(changed)),
      ...(entry === undefined ? [] : [{ entries: others, count: count - 1 }]),
      ...(count === undefined ? [] : [{ count: count + 1 }]),
      ...(deleted > 1 ? [{ deleted: deleted - 1, previous: previous.slice(1) }] : []),
    ].map((lie) => events.with(event.index, { ...event, value: { ...event.value, ...lie } }));
  });
  return lies.length === 0 ? events : random.pick(lies);
}

function isValid(history) {
  const actions = history.client
    .filter(({ type, f }) => type === "ok" || (type === "info" && f !== "range"))
    .map(({ f, input, output, type, invokeIndex, completeIndex }) => ({
      input: { f, value: input },
      output,
      invoked: invokeIndex,
      completed: type === "ok" ? completeIndex : PENDING,
    }));
  return isLinearizable(etcd(), actions);
}

describe("the search for the writes that made revisions", () => {
  it("agrees with trying all orders, however soon the replay gives up", () => {
    const seen = { valid: 0, invalid: 0, contradictory: 0 };
    for (let seed = 0; seed < SEEDS; seed++) {
      const random = seededRandom(seed);
      const events = honest(random.fork("honest"), 11, 0.65);
      // The model knows one order of equals only.
      if (events.some(({ value }) => JSON.stringify(value).includes("sortOrder"))) continue;
      const history = new History(seed % 4 === 0 ? events : falsified(events, random.fork("lie")));
      const parts = prepared(history);
      if (parts === undefined) continue;
      const { timeline, deadlines, findings } = parts;
      const valid = isValid(history);
      const { doubt } = search(timeline, deadlines, findings, new Budget(1_000_000), 0);
      expect([seed, findings.none, findings.none && doubt]).toEqual([seed, valid, valid && undefined]);
      const direct = new Findings();
      reportContradictions(timeline, new Gaps(timeline, deadlines), direct);
      expect([seed, valid && !direct.none]).toEqual([seed, false]);
      seen[valid ? "valid" : "invalid"]++;
      if (!direct.none) seen.contradictory++;
    }
    expect(Math.min(...Object.values(seen))).toBeGreaterThan(5);
  });

  it("finds them in long stretches without answers, where backtracking alone gives up", () => {
    for (const seed of [2, 4]) {
      const random = seededRandom(seed);
      const history = new History(deafened(honest(random.fork("honest"), 300), random.fork("deaf")));
      const { validity, reason } = etcdChecker().check(history, new Budget(300_000));
      expect(validity, `${seed}: ${reason}`).toBe("valid");
      const { timeline, deadlines, findings } = prepared(history);
      const gaps = new Gaps(timeline, deadlines);
      const known = {
        timeline,
        deadlines,
        origins: new Origins(history),
        gaps: () => gaps,
        guess: new Map(),
      };
      expect(new Replay(known, findings, new Budget(1_000), 1_000).run()).toContain("ran out");
    }
  });

  it("is not needed for replies that contradict each other", () => {
    const read = (version) =>
      `0 invoke range {"key":"a"}\n0 ok range {"revision":3,"count":1,"entries":[{"key":"a","modRevision":3,"createRevision":2,"version":${version}}]}\n`;
    const lost = (process) =>
      `${process} invoke put {"key":"a","value":${process}}\n${process} info put {"key":"a","value":${process}} ! timeout\n`;
    const history = parseHistory(lost(1) + lost(2) + read(2) + read(3));
    const { validity, anomalies } = etcdChecker().check(history, new Budget(0));
    expect(validity).toBe("invalid");
    expect(anomalies).toMatchObject([{ name: "impossible version", witness: [4, 5, 6, 7] }]);
  });
});
