import { describe, expect, it } from "vitest";
import { Budget } from "../../core/checker.ts";
import type { History } from "../../core/history/history.ts";
import { parseHistory } from "../../core/history/notation.ts";
import { type LapseSettings, type LapseSignature, type Lapsing, lapse } from "./lapse.ts";

const check = (checks: Lapsing[], ...lines: string[]) => checkWith({ checks }, lines);

function checkWith(settings: Partial<LapseSettings>, lines: string[]): string {
  const history = parseHistory(lines.join("\n")) as unknown as History<LapseSignature>;
  const retention = { mode: "periodic", time: 1e9 } as const;
  const checker = lapse({
    checks: [],
    election: 0.5e9,
    tokens: "jwt",
    tokenTtl: 3e9,
    retention,
    ...settings,
  });
  const { validity, anomalies } = checker.check(history, new Budget(0));
  return anomalies[0]?.name ?? validity;
}
const op = (time: number, f: string, out: object | null) =>
  `${time}s 0 invoke ${f}\n${time}s 0 ok ${f} ${JSON.stringify(out)}`;
const fault = (time: number, name = "clock") =>
  ["start", "heal"].flatMap((verb) =>
    ["invoke", "ok"].map((type) => `${time}s nemesis ${type} ${verb}-${name}`),
  );
const token = (time: number, accepted = true) => op(time, "token", { fresh: time === 0, accepted });

describe("lapse", () => {
  const both = ["watch", "keep-alive"];
  const poll = (time: number, out = {}) =>
    op(time, "streams", { leader: "0", open: both, ended: [], ...out });
  const polls = (...times: number[]) => times.map((time) => poll(time));

  it.each([
    ["stream outlives leader", "stay open", polls(0, 1, 2, 3, 4)],
    ["valid", "end", [poll(0), poll(1, { open: [], ended: both })]],
    ["unknown", "end, but only one kind", [poll(0), poll(1, { open: ["watch"], ended: ["keep-alive"] })]],
    ["unknown", "were never open", [poll(0, { open: [] }), poll(1, { open: [], ended: both })]],
    ["unknown", "had a leader meanwhile", [...polls(0, 1), poll(2, { leader: "1" }), ...polls(3, 4)]],
    ["unknown", "were not polled meanwhile", polls(0, 1, 4, 5)],
  ])("says %s of streams that %s", (expected, _, lines) => {
    expect(check(["streams"], ...lines)).toBe(expected);
  });

  it.each([
    ["token not expired", "is accepted late", [token(5)]],
    ["valid", "is refused in time", [token(3), token(4, false)]],
    ["unknown", "is refused early", [token(1, false)]],
    ["unknown", "has met a fault", [...fault(1), token(5)]],
    ["token not expired", "has met a fault that moves no clock", [...fault(1, "partition"), token(5)]],
  ])("says %s of a token that %s", (expected, _, lines) => {
    expect(check(["token"], token(0), ...lines)).toBe(expected);
  });

  it.each([
    ["token not expired", "is accepted after a long pause", [op(3, "token", null), token(6)]],
    ["valid", "lives while it is used", [token(4), token(8), token(14, false)]],
    ["unknown", "is refused soon after a use", [token(4), token(5, false)]],
  ])("says %s of a simple token that %s", (expected, _, lines) => {
    expect(checkWith({ checks: ["token"], tokens: "simple" }, [token(0), ...lines])).toBe(expected);
  });

  const read = (time: number, out = {}) =>
    op(time, "history", { fresh: time === 0, term: 2, revision: 7, kept: true, ...out });

  it.each([
    ["missing compaction", "is kept", [read(6)]],
    ["valid", "is compacted", [read(5), read(6, { kept: false })]],
    ["unknown", "is kept by a new leader", [read(6, { term: 3 })]],
    ["unknown", "a fault may have compacted", [...fault(1), read(2, { kept: false })]],
  ])("says %s of a revision that %s", (expected, _, lines) => {
    expect(check(["history"], read(0), ...lines)).toBe(expected);
  });

  const lost = (revision: number, head: number) => ({ kept: false, head: 40, lost: { revision, head } });

  it.each([
    ["missing compaction", "keeps too much", [read(1, { head: 18 }), read(6, { head: 19 })]],
    ["unknown", "has nothing to compact", [read(1, { head: 17 }), read(6, { head: 17 })]],
    ["unknown", "is due only lately", [read(5, { head: 18 }), read(6, { head: 19 })]],
    ["valid", "keeps its revisions", [read(1, lost(20, 31))]],
    ["premature compaction", "keeps one too few", [read(1, lost(20, 30))]],
    ["valid", "follows a fault's", [...fault(1), read(2, { head: 21 }), read(3, lost(20, 30))]],
  ])("says %s of a compaction by revision that %s", (expected, _, lines) => {
    const retention = { mode: "revision", revisions: 10, interval: 1e9 } as const;
    expect(checkWith({ checks: ["history"], retention }, [read(0, { head: 8 }), ...lines])).toBe(expected);
  });

  it("does not know unless each check saw a lapse", () => {
    expect(check(["token", "streams"], token(0), token(3, false))).toBe("unknown");
  });
});
