import { describe, expect, it } from "vitest";
import type { ClusterEvent } from "../../../core/cluster.ts";
import type { MessageRecord } from "../../../core/result.ts";
import { run } from "../../../core/runner/run.ts";
import { event as did, event } from "../../../reports/testdata/trace.ts";
import { assemble } from "../../../src/run/assemble.ts";
import { parsePlan } from "../../plan.ts";
import { reigns } from "./leadership.ts";
import { breaches, isOfTerm } from "./violations.ts";

/** "4 n2 vote-granted 3 to=1": at 4 s n2 voted for member 1 in term 3. */
function trace(text: string): ClusterEvent[] {
  return text
    .trim()
    .split("\n")
    .map((line) => {
      const [time, node, kind, term, ...fields] = line.trim().split(" ");
      const detail = Object.fromEntries(fields.map((field) => field.split("=")));
      return {
        time: Number(time) * 1e9,
        node: node as string,
        kind: kind as string,
        detail: { term: Number(term), ...detail },
      };
    });
}

function told(text: string, messages: readonly MessageRecord[] = []): string[] {
  const run = { trace: trace(text), messages };
  return breaches(run, ["n1", "n2", "n3"], reigns(run, [], 99e9)).map(({ sentence }) => sentence);
}

/** "4 n2>n1 alive, term 2": at 4 s n2 said so to n1. */
function messages(text: string): MessageRecord[] {
  return text
    .trim()
    .split("\n")
    .map((line) => {
      const [, sent, from = "", to = "", what = ""] = /(\S+) (\w+)>(\w+) (.*)/.exec(line) ?? [];
      return { from, to, what, sent: Number(sent) * 1e9, arrived: null };
    });
}

describe("breaches of raft in a trace", () => {
  it("has a second vote in one term, the first may have been for itself", () => {
    expect(
      told(`
        1 n2 become-candidate 2
        2 n2 vote-granted 2 to=3
        3 n1 vote-granted 2 to=3
        4 n1 vote-granted 2 to=3
        5 n1 vote-granted 2 to=2`),
    ).toEqual([
      "In term 2, n2 voted for itself at 1.000 s, and for n3 at 2.000 s; a node has one vote in a term.",
      "In term 2, n1 voted for n3 at 3.000 s, and for n2 at 5.000 s; a node has one vote in a term.",
    ]);
  });

  describe("has two leaders of one term", () => {
    const both = `
      1 n1 become-candidate 2
      1 n3 become-candidate 2
      2 n1 become-leader 2
      3 n3 become-leader 2`;
    /** What the candidates got, each word in the moment in which it was sent. */
    const elected = (answers: string) =>
      told(
        both,
        messages(answers).map((message) => ({ ...message, arrived: message.sent })),
      );

    it("with the votes that each had got, and the word on which it took itself for elected", () => {
      const [sentence, ...others] = elected(`
        2 n2>n1 yes, term 2
        3 n2>n3 no, term 2
        4 n1>n3 yes, term 2`);
      expect(others).toEqual([]);
      expect(sentence).toMatch(/^From 3\.000 s on, n1 and n3 both led term 2;/);
      expect(sentence).toContain("n1 had got that of n2, and n3 had got none when it became leader");
      expect(sentence).not.toContain("n1 had received");
      expect(sentence).toContain('n3 had received "no, term 2" from n2 at 3.000 s, but a refusal is no vote');
    });

    it("of which one had counted a vote for an earlier term", () => {
      expect(elected("2 n2>n1 yes, term 2\n3 n2>n3 yes, term 1")[0]).toMatch(
        /n3 had got none when .* "yes, term 1" from n2 .* that was a vote for an earlier term: it had been under way since /,
      );
    });

    it("that had nothing but promises, unless somebody had answered", () => {
      const promises = "0.5 n2>n1 I would, term 2\n0.5 n2>n3 I would, term 2";
      expect(elected(promises)[0]).toMatch(/Both had become leader before anybody had answered .* promises/);
      const one = elected(`${promises}\n1.5 n2>n1 yes, term 2`)[0];
      expect(one).toMatch(/ n3 had become leader before anybody had answered .* promises/);
      expect(one).not.toContain("n1 had become leader before");
    });
  });

  describe("has a leader without a majority", () => {
    const leads = "1 n1 become-candidate 2\n3 n1 become-leader 2";
    const asks = "1 n1>n2 vote for me, term 2";
    const elected = (words: string, text = leads) =>
      told(
        text,
        messages(words).map((message) => ({ ...message, arrived: message.sent })),
      );

    it("also if the other leader of its term had stepped down before", () => {
      const before = "1 n3 become-candidate 2\n2 n3 become-leader 2\n2.5 n3 become-follower 2";
      const words = `${asks}\n1 n3>n2 vote for me, term 2\n2 n2>n3 yes, term 2`;
      expect(elected(words, `1 n1 become-candidate 2\n${before}\n3 n1 become-leader 2`)).toEqual([
        expect.stringMatching(/n1 became leader of term 2, though no vote/),
      ]);
    });

    it("by the votes of that term that had reached it by then", () => {
      expect(elected(`${asks}\n4 n2>n1 yes, term 2`)).toEqual([
        expect.stringMatching(/n1 became leader of term 2, though no vote .* but its own .* 2 votes of 3/),
      ]);
      expect(elected(`${asks}\n3 n2>n1 yes, term 1`)[0]).toContain("a vote for an earlier term");
      expect(elected(`${asks}\n3 n2>n1 yes, term 2`)).toEqual([]);
    });

    it("unless the messages of its election were not kept, or members changed", () => {
      expect(elected("4 n2>n1 alive, term 2")).toEqual([]);
      expect(elected(asks, `0.5 n1 config-applied 1\n${leads}`)).toEqual([]);
    });
  });

  it("has a cut into what the node had got in the same term, though it had told nobody of it", () => {
    const cut = (last: number, of: number) => {
      const steps = [
        event(4, "n2", "written", { first: 6, last, of }),
        event(5, "n2", "log-truncated", { term: 2, from: 7, previousLast: 8 }),
      ];
      return breaches({ trace: steps, messages: [] }, ["n1", "n2", "n3"], []);
    };
    expect(cut(8, 2)[0]?.sentence).toMatch(/n2 cut entries 7 to 8 .* from the same leader, in term 2/);
    for (const innocent of [cut(8, 1), cut(6, 2)]) expect(innocent).toEqual([]);
  });

  it("has a log that was cut on the word of a leader of an earlier term", () => {
    expect(
      told(`
        1 n2 become-follower 3
        2 n2 log-truncated 3 from=7 previousLast=9
        3 n2 log-truncated 2 from=6 previousLast=6`),
    ).toEqual([
      "At 3.000 s n2, in term 3 since 1.000 s, obeyed a late append of the leader of term 2, and replaced entry 6 of its log; a node has to refuse leaders of terms before its own.",
    ]);
  });

  it("has a second cut of a log for one leader, but not one for the next leader or after a restart", () => {
    expect(
      told(`
        1 n2 log-truncated 2 from=7 previousLast=9
        2 n3 log-truncated 2 from=7 previousLast=9
        3 n2 log-truncated 3 from=7 previousLast=7
        4 n3 process-started
        5 n3 log-truncated 2 from=7 previousLast=9
        6 n2 log-truncated 3 from=8 previousLast=8`),
    ).toEqual([
      "At 6.000 s n2 cut entry 8 off its log, though its log had agreed with that of the leader of term 3 since 3.000 s; a follower has to keep what its leader sent, and may cut only where an entry conflicts, which none did.",
    ]);
  });

  it("does not have a cut for each of two leaders of one term", () => {
    expect(
      told(`
        1 n1 become-leader 2
        2 n2 log-truncated 2 from=7 previousLast=9
        3 n1 process-ended 2
        4 n3 become-leader 2
        5 n2 log-truncated 2 from=7 previousLast=7`),
    ).toEqual([]);
  });

  it("has an answer to a read from before a leader's first commit", () => {
    const leads = "3 n1 become-leader 2\n4 n1 first-commit-of-term 2 index=9";
    const answer = (index: number) => messages(`5 n1>n2 read-index-response ${index}, term 2`);
    expect(told(leads, answer(8))).toEqual([
      "At 5.000 s n1, leader of term 2 since 3.000 s, gave n2 the read index 8, which it had fixed when the question came, and which is before the first that n1 committed in that term, entry 9; until it has committed one, a new leader cannot know what is committed.",
    ]);
    expect(told(leads, answer(9))).toEqual([]);
  });

  it("has what a cut was answered to, and whether that came for the second time", () => {
    const cut = "3 n1 become-leader 2\n5 n2 log-truncated 2 from=7 previousLast=8";
    const [has, append] = messages("4 n2>n1 has 7, term 2\n3 n1>n2 append 7, term 2") as [
      MessageRecord,
      MessageRecord,
    ];
    const now = { ...append, arrived: 5e9 };
    expect(told(cut, [has, now])[0]).toMatch(
      /^At 5\.000 s, when "append 7, term 2" arrived from n1, n2 cut /,
    );
    expect(told(cut, [has, now, { ...append, arrived: 4e9 }])[0]).toContain(
      'when "append 7, term 2" arrived from n1 for the second time, n2 cut',
    );
  });

  it("has the first cut into what the node had told its leader of having", () => {
    const cut = "3 n1 become-leader 2\n5 n2 log-truncated 2 from=7 previousLast=8";
    const has = (index: number, sent: number, term = 2) =>
      messages(`${sent} n2>n1 has ${index}, term ${term}`);
    expect(told(cut, has(7, 4))).toEqual([
      "At 5.000 s n2 cut entries 7 to 8 off its log, though it had told n1, the leader of term 2, at 4.000 s of having entry 7; a follower has to keep what its leader sent, and may cut only where an entry conflicts, which none did.",
    ]);
    expect(told(cut, has(9, 4))[0]).toContain("of having all up to entry 9;");
    for (const innocent of [has(6, 4), has(7, 6), has(7, 2, 1)]) expect(told(cut, innocent)).toEqual([]);
    expect(told(`4 n3 become-leader 2\n${cut}`, has(7, 4))).toHaveLength(1);
  });

  it("has the first answer to a leader of an earlier term as its follower", () => {
    const answers = messages(`
      1 n2>n1 alive, term 2
      4 n2>n1 alive, term 2
      5 n2>n1 alive, term 2`);
    expect(told("3 n2 become-follower 3", answers)).toEqual([
      expect.stringMatching(
        /^At 4\.000 s n2, in term 3 since 3\.000 s, still confirmed n1 as the leader of term 2; a node has to refuse leaders of terms before its own/,
      ),
    ]);
  });

  it("says with it what the old leader was told of the log since", () => {
    const answers = messages(`
      2 n2>n1 has 5, term 2
      4 n2>n1 alive, term 2
      5 n2>n1 has 7, term 2
      6 n2>n3 has 8, term 2
      6 n2>n1 has 9, term 3`);
    expect(told("3 n2 become-follower 3", answers)[0]).toContain(
      "as the leader of term 2, and told it at 5.000 s of having entry 7, in an answer that bore the old term, instead of refusing its append of that term; a node has to refuse",
    );
  });

  it("does not have an answer that left as the next term began, a refusal, or one after a restart", () => {
    const answers = messages(`
      3 n2>n1 alive, term 2
      4 n2>n1 has 0, term 3
      6 n2>n1 alive, term 2`);
    expect(told("3 n2 become-follower 3\n5 n2 process-started", answers)).toEqual([]);
  });

  it("has the first read that a new leader let be answered before it had committed anything", () => {
    const early = messages(`
      4 n1>n2 read-index-response, term 3
      5 n1>n3 read-index-response, term 3`);
    expect(told("3 n1 become-leader 3", early)).toEqual([
      "At 4.000 s n1, leader of term 3 since 3.000 s, let n2 answer a read, and had committed no entry of that term yet; until it has, a new leader cannot know what is committed.",
    ]);
    expect(told("3 n1 become-leader 3\n4 n1 first-commit-of-term 3", early)).toEqual([]);
  });

  it("does not have what a node may do after a restart, or in another term", () => {
    expect(
      told(`
        1 n2 vote-granted 2 to=3
        2 n2 process-started
        3 n2 vote-granted 2 to=1
        4 n2 vote-granted 3 to=3`),
    ).toEqual([]);
  });

  it("has nothing of healthy runs with elections, restarts and changes of members", async () => {
    for (let seed = 1; seed <= 3; seed++) {
      const faults = ["kill", "pause", "partition", "membership"];
      const plan = parsePlan({ workload: "register", faults, faultInterval: 1, seed, duration: 20 });
      const done = await run(assemble(plan), { messages: true, record: () => {} });
      expect(done.trace.filter(({ kind }) => kind === "become-leader").length).toBeGreaterThan(1);
      expect(breaches(done, ["n1", "n2", "n3", "n4", "n5"], [])).toEqual([]);
    }
  });
});

it("does not take a cut for one into the leader's own entries if a restart came after they were written", () => {
  const written = did(1, "n2", "written", { first: 12, last: 12, of: 3 });
  const cut = did(3, "n2", "log-truncated", { term: 3, from: 12, previousLast: 13 });
  expect(isOfTerm([written], cut)).toBe(true);
  expect(isOfTerm([written, did(2, "n2", "recovered", { last: 13 })], cut)).toBe(false);
});
