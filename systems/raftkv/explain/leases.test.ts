import { describe, expect, it } from "vitest";
import type { ClusterEvent } from "../../../core/cluster.ts";
import { faultSpans } from "../../../core/history/fault-spans.ts";
import { parseHistory } from "../../../core/history/notation.ts";
import type { Json } from "../../../core/history/op.ts";
import type { MessageRecord } from "../../../core/result.ts";
import { parsePlan } from "../../plan.ts";
import { Beliefs, reigns } from "./leadership.ts";
import { renewedBy, tellExpiry, tellLeftKey } from "./leases.ts";

const carriedOut = (
  seconds: number,
  node: string,
  index: number,
  detail: { [field: string]: Json },
): ClusterEvent => ({ time: seconds * 1e9, node, kind: "carried-out", detail: { index, ...detail } });

/**
 * Who led since when: "1 n1, 7 n2" is n1 since 1 s in the first term, and n2 since 7 s in the second. Lease 77 is found due
 * at 9 s, by the last of them if by nobody else.
 */
function told(
  history: string,
  leaders: string,
  {
    finder,
    more = [],
    messages = [],
  }: { finder?: string; messages?: readonly MessageRecord[]; more?: readonly ClusterEvent[] } = {},
): string {
  const list = leaders.split(", ").map((leader) => leader.split(" "));
  const trace = list.flatMap(([seconds, node = ""], i): ClusterEvent[] => {
    const event = { time: Number(seconds) * 1e9, detail: { term: i + 1 } };
    const before = list[i - 1]?.[1];
    return [
      ...(before === undefined ? [] : [{ ...event, node: before, kind: "become-follower" }]),
      { ...event, node, kind: "become-leader" },
    ];
  });
  const node = finder ?? list.at(-1)?.[1] ?? "";
  const parsed = parseHistory(history);
  const spans = faultSpans(parsed);
  const all = reigns({ trace, messages: [] }, spans, 20e9);
  const revoked = carriedOut(9.5, node, 12, { did: "lease-revoke", lease: "77" });
  return tellExpiry(
    { trace: [...trace, ...more, revoked], messages, history: parsed, plan: parsePlan({}) },
    {
      nodes: ["n1", "n2", "n3"],
      spans,
      reigns: all,
      beliefs: new Beliefs({ trace, messages: [] }, all),
      answeredAt: ({ completeTime }) => completeTime,
    },
    { time: 9e9, node, kind: "lease-expired", detail: { lease: "77" } },
    "the lease",
  ).join(" ");
}

const granted = `
  2s 0@n1 invoke grant {"ttl":5}
  2s 0@n1 ok     grant {"lease":"77","ttl":5}`;
const renewed = `${granted}
  6s 0@n1 invoke keepalive {"lease":"77"}
  6s 0@n1 ok     keepalive {"ttl":5}`;

describe("the end of a lease", () => {
  it("came so long after its last renewal", () => {
    expect(told(renewed, "1 n1")).toBe(
      "At 9.000 s n1, leader of term 1 since 1.000 s, found the lease due and began to end it, only 3.0 s after a renewal for 5.0 s had been confirmed by n1 itself. At 9.500 s entry 12 ended it, first on n1.",
    );
    expect(told(granted, "1 n1")).toContain(
      "began to end it, rightly: it had last been granted at 2.000 s, for 5.0 s.",
    );
    expect(told(renewed.replaceAll('"77"', '"78"'), "1 n1")).toMatch(/began to end it\. At/);
  });

  it("was right if a client that keeps it alive by itself had got no renewal in time", () => {
    const acquired = granted.replaceAll("grant", "acquire(l)");
    const tried = {
      from: "clients",
      to: "n1",
      what: "lease-keep-alive",
      process: 0,
      sent: 6e9,
      arrived: null,
    };
    const answer = (kind: string, asked: number) => ({
      ...tried,
      from: "n1",
      to: "clients",
      what: `${kind}: revision 1`,
      asked,
      sent: asked,
    });
    const tell = (...more: MessageRecord[]) =>
      told(acquired, "1 n1", { messages: [answer("lease-grant", 2e9), ...more] });
    expect(tell()).toMatch(/rightly: .* for 5\.0 s upon a request of 2\.000 s, .* had sent no keepalive /);
    expect(tell(tried)).toMatch(/rightly: .* no keepalive that its client had sent since \(1 in all/);
    expect(tell(tried, answer("lease-keep-alive", 6e9))).not.toContain("rightly");
  });

  it("may have come as if it had never been renewed", () => {
    const prolongedNothing = "That is 5.0 s after it had been granted for 5.0 s";
    const grant = granted.replaceAll("2s", "4s");
    expect(told(`${grant}${renewed.slice(granted.length)}`, "1 n1")).toContain(prolongedNothing);
    expect(told(renewed, "1 n1")).not.toContain("prolonged");
  });

  it("may not have kept a leader from renewing it", () => {
    const late = renewed.replace("6s 0@n1 ok", "12s 0@n1 ok");
    expect(told(late, "1 n1")).toMatch(
      /After that, at 12\.000 s, a renewal for 5\.0 s was confirmed all the same: .* must not be renewed/,
    );
    expect(told(late, "1 n2, 10 n1", { finder: "n2" })).toContain("n1 renewed it as a new leader");
  });

  it("may have been asked for by one that did not lead, and did not know of a renewal", () => {
    expect(told(renewed, "1 n1", { finder: "n2" })).toMatch(
      /^At 9\.000 s n2 found the lease due .* though it did not lead\. It did not know that n1 had renewed the lease at 6\.000 s/,
    );
    const deposed = told(granted, "1 n2, 1.5 n1", { finder: "n2" });
    expect(deposed).toContain(
      "n2, which had taken itself for the leader of term 1 until 1.500 s, found the lease due",
    );
    expect(deposed).not.toContain("did not know");
  });

  describe("came too early if a new leader did not count anew", () => {
    const rule = "A new leader has to give a lease its full time again, unless the log";

    it("which gave it less than its time", () => {
      expect(told(renewed, "1 n1, 7 n2")).toMatch(
        new RegExp(`${rule} .*; n2 found it due 2\\.0 s after taking office\\.$`),
      );
      expect(told(granted, "1 n1, 3 n2")).not.toContain(rule);
    });

    it("as it went by a checkpoint that a renewal had made void", () => {
      const checkpoint = (seconds: number, left: number) =>
        told(renewed, "1 n1, 7 n2", {
          more: [carriedOut(seconds, "n1", 8, { did: "lease-checkpoint", remaining: { 77: left } })],
        });
      const isVoid = "does not count the renewal of 6.000 s";
      expect(checkpoint(5, 1)).toMatch(/checkpoint, entry 8, of 5\.000 s, which said that 1\.0 s were left/);
      expect(checkpoint(5, 1)).toContain(isVoid);
      expect(checkpoint(5, 1)).not.toContain("on its way");
      // So soon after the renewal, more than a second was left.
      expect(checkpoint(6.5, 1)).toContain(`${isVoid}, at which the checkpoint was already on its way`);
      expect(checkpoint(6.5, 4.5)).not.toContain(isVoid);
      expect(checkpoint(5, 3)).not.toContain(isVoid);
    });

    it("as it went by what it knew from an earlier time in office", () => {
      const known = (ttl: number, leaders = "1 n2, 4 n1, 7 n2") =>
        told(renewed.replaceAll('"ttl":5', `"ttl":${ttl}`), leaders);
      expect(known(7)).toContain(
        "n2 had led before, in term 1, when the lease was granted at 2.000 s: by what n2 knew then, the lease was due at 9.000 s",
      );
      for (const other of [known(5), known(8), known(7, "1 n2, 1.5 n1, 7 n2")])
        expect(other).not.toContain("led before");
    });

    it("as it did not know of a renewal by another, though it still took itself for the leader then", () => {
      // n1 renews the lease at 6 s, which is within n2's first reign.
      const history = renewed.replaceAll('"ttl":5', '"ttl":7');
      expect(told(history, "1 n2, 6.5 n1, 7 n2")).toContain("when the lease was granted");
    });
  });

  it("may have come from a wall clock that jumped since the last renewal", () => {
    const clock = (node: string, start: number, heal: number) => {
      const did = { kind: "jump-forward", offsets: { [node]: 10e9 }, nodes: [node] };
      const lines = [
        ...renewed.trim().split("\n"),
        `${start}s nemesis invoke start-clock {}`,
        `${start}s nemesis ok     start-clock ${JSON.stringify(did)}`,
        `${heal}s nemesis invoke heal-clock`,
        `${heal}s nemesis ok     heal-clock {"bites":1}`,
      ];
      const inOrder = lines.sort((a, b) => Number.parseInt(a, 10) - Number.parseInt(b, 10));
      return told(inOrder.join("\n"), "1 n1");
    };
    expect(clock("n1", 7, 12)).toContain("Since 7.000 s, on n1 the wall clock was 10 s ahead");
    expect(clock("n1", 3, 8)).toContain("At 8.000 s the wall clock of n1 had jumped, as it was set right");
    for (const other of [clock("n2", 7, 12), clock("n1", 3, 5), clock("n1", 10, 12)])
      expect(other).not.toContain("wall clock");
  });
});

it("a lease may have ended without its key, unless the store went on or the key was no longer its own", () => {
  const revoked = (revision: number, ...between: readonly ClusterEvent[]) => {
    const trace = [
      carriedOut(1, "n1", 5, { did: "put", key: "k", lease: "77", revision: 6 }),
      ...between,
      carriedOut(3, "n1", 8, { did: "lease-revoke", lease: "77", revision }),
    ];
    return tellLeftKey({ trace }, 4e9).map(({ sentence }) => sentence);
  };
  expect(revoked(6)).toEqual([
    expect.stringMatching(
      /^On n1, entry 8 ended the lease at 3\.000 s, but did not delete its key k, which entry 5 had put on it/,
    ),
  ]);
  expect(revoked(7)).toEqual([]);
  expect(revoked(7, carriedOut(2, "n1", 6, { did: "put", key: "k", revision: 7 }))).toEqual([]);
});

it("a lease was renewed by the leader whom a follower asked, when that answered", () => {
  const history = parseHistory(`
    2s 0@n1 invoke keepalive {"lease":"77"}
    6s 0@n1 ok     keepalive {"ttl":5}`);
  const answer = { from: "n3", to: "n1", what: "leader-answer", sent: 4e9, arrived: 5e9, asked: 3e9 };
  const by = (...messages: MessageRecord[]) => renewedBy({ messages }, history.client[0]!);
  expect(by(answer, { ...answer, to: "n2", sent: 4.5e9 })).toEqual({ node: "n3", time: 4e9 });
  const question = { from: "n1", to: "n3", what: "ask-leader", sent: 3e9, arrived: 3.5e9 };
  expect(by(question, answer)?.asked).toBe(3.5e9);
  expect(by({ ...question, sent: 2.5e9 }, answer)?.asked).toBeUndefined();
  // Another client may have had its lease renewed meanwhile: a node passes on an answer as it arrives.
  const own = { from: "n1", to: "clients", what: "lease-keep-alive", process: 0, sent: 5e9, arrived: 6e9 };
  expect(by(answer, { ...answer, sent: 4.5e9, arrived: 5.5e9 }, own)?.time).toBe(4e9);
  for (const arrived of [null, 1e9, 7e9]) expect(by({ ...answer, arrived })).toBeUndefined();
});
