import { describe, expect, it } from "vitest";
import { authorizationChecker, type RightsSignature } from "../../../checkers/etcd/authorization.ts";
import { Budget } from "../../../core/checker.ts";
import type { ClusterEvent } from "../../../core/cluster.ts";
import { parseHistory } from "../../../core/history/notation.ts";
import type { MessageRecord, RunResult } from "../../../core/result.ts";
import { tellStory } from "../../../reports/explain/story.ts";
import { parsePlan } from "../../plan.ts";
import { explainer } from "./explainer.ts";

/** What the administrator, process 0, does at n1 in the seconds 1, 2 and so on; each becomes an entry: 1, 2 and so on. */
const changes = ["setup", 'enrol {"user":"u"}', 'grant {"user":"u","from":0,"to":1,"access":"readwrite"}'];

/** Process 1 acts at n2 at 6 s, when that has carried out the log up to entry `reached`. */
function told(
  done: readonly string[],
  act: { readonly access: "read" | "write"; readonly allowed: boolean },
  reached: number,
  {
    before = "",
    more = [],
    messages = [],
    isLastSlow = false,
  }: { isLastSlow?: boolean; before?: string; more?: ClusterEvent[]; messages?: MessageRecord[] } = {},
): string {
  const settings = done.map((call, i) => {
    const output = call.startsWith("enrol") ? '{"user":"u"}' : "";
    return `${i + 1}s 0@n1 invoke ${call}\n${i + 1}s 0@n1 ok ${call.split(" ")[0]} ${output}`;
  });
  const deed = {
    user: "u",
    how: act.access === "read" ? "range" : "put",
    access: act.access,
    from: 0,
    to: 1,
  };
  const lines = settings.flatMap((setting) => setting.split("\n"));
  const slow = isLastSlow ? lines.pop()?.replace(/^\d+s/, "6s") : "";
  const text = `${lines.slice(0, 4).join("\n")}
    ${before}
    ${lines.slice(4).join("\n")}
    6s 1@n2 invoke act ${JSON.stringify(deed)}
    ${slow}
    7s 1@n2 ok     act {"allowed":${act.allowed}}`;
  const trace = done.flatMap((_, i): ClusterEvent[] => {
    const asked = (i + 1) * 1e9;
    const detail = { index: i + 1, term: 1, did: "auth", process: 0, asked };
    const nodes = i < reached ? ["n1", "n2"] : ["n1"];
    return nodes.map((node) => ({ time: asked, node, kind: "carried-out", detail }));
  });
  const verdict = authorizationChecker.check(parseHistory<RightsSignature>(text), new Budget(0));
  const run = {
    plan: parsePlan({}),
    history: parseHistory(text),
    torn: false,
    trace: [...trace, ...more],
    messages,
    result: { validity: "invalid", verdicts: [verdict], nodeEnds: [] } as unknown as RunResult,
  };
  const story = tellStory(run, { nodes: ["n1", "n2", "n3"], spans: [], reigns: [] }, explainer);
  return story?.chapters.find(({ title }) => title === "How it came to that")?.sentences.join(" ") ?? "";
}

describe("an act that was allowed without a right", () => {
  const enrolled = changes.slice(0, 2);
  const allowed = { access: "read", allowed: true } as const;
  const knew = "it was not behind, so the mistake is in how such a request is checked";

  it("was so by a node that knew better", () => {
    const found = told(enrolled, allowed, 2);
    expect(found).toContain("By 1.000 s process 0's setup had switched authentication on");
    expect(found).toContain(
      `When n2 allowed process 1's act, it had carried out the switch (entry 1) and process 0's enrol (entry 2): ${knew}.`,
    );
  });

  it("was so whether or not an enrol, which gives no right, was still under way", () => {
    expect(told(enrolled, allowed, 1, { isLastSlow: true })).toContain(
      `it had carried out the switch (entry 1): ${knew}.`,
    );
  });

  it("may have been so by one that was behind, or may have forgotten", () => {
    expect(told(enrolled, allowed, 1)).not.toContain(knew);
    const restarted = { time: 5e9, node: "n2", kind: "process-started", detail: {} };
    const again = {
      time: 5.5e9,
      node: "n2",
      kind: "carried-out",
      detail: { index: 3, term: 1, did: "nothing" },
    };
    expect(told(enrolled, allowed, 2, { more: [again] })).toContain(knew);
    expect(told(enrolled, allowed, 2, { more: [restarted, again] })).not.toContain(knew);
  });
});

describe("an act that was refused in spite of a right", () => {
  const refused = { access: "write", allowed: false } as const;
  const fits = "its refusal fits the rights that u had before that.";
  const lookedUp = "had been looked up before the grant";

  it("was so by a node that had carried out the grant, and may go by what it had looked up", () => {
    const found = told(changes, refused, 3);
    expect(found).toContain(
      "When n2 refused process 1's act, it had carried out process 0's grant, entry 3, already",
    );
    expect(found).toContain(fits);
    expect(found).not.toContain(lookedUp);
    const act = (user: string) => `
      2s 2@n2 invoke act {"user":"${user}","how":"range","access":"read","from":0,"to":1}
      2s 2@n2 ok     act {"allowed":false}`;
    expect(told(changes, refused, 3, { before: act("u") })).toContain(
      `${lookedUp}, for process 2's act of 2.000 s.`,
    );
    expect(told(changes, refused, 3, { before: act("v") })).not.toContain(lookedUp);
  });

  it("was so without the log by a node that did not know of the grant", () => {
    const answer = {
      from: "n2",
      to: "clients",
      what: "error",
      process: 1,
      asked: 6e9,
      sent: 6.5e9,
      arrived: 7e9,
    };
    const alone = "n2 refused .* act by itself, at 6.500 s";
    expect(told(changes, refused, 2, { messages: [answer] })).toMatch(
      new RegExp(`${alone}.* would have come after process 0's grant, entry 3, and been allowed`),
    );
    expect(told(changes, refused, 3, { messages: [answer] })).not.toContain(alone);
    // What only reads needs no entry.
    expect(told(changes, { ...refused, access: "read" }, 2, { messages: [answer] })).not.toContain(alone);
  });
});
