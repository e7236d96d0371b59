import { expect, it } from "vitest";
import type { ClusterEvent } from "../../../core/cluster.ts";
import { parseHistory } from "../../../core/history/notation.ts";
import { event } from "../../../reports/testdata/trace.ts";
import { reigns } from "./leadership.ts";
import { logEntries } from "./logs.ts";
import { tellDoubleCount, tellReplication, tellStall, tellTwins, tellUsurper } from "./replication.ts";

const has = (node: string, number: number) => event(2.5, node, "entries-appended", { entries: [number] });
const commits = (seconds: number, node: string, term: number) =>
  event(seconds, node, "entries-committed", { index: 8, term, holders: ["n1", node] });
const own = [
  event(1, "n2", "become-leader", { term: 2 }),
  event(2.5, "n2", "entry-made", { number: 0, index: 8, term: 2, what: "put of x", process: 0, asked: 2e9 }),
  has("n2", 0),
];
const rival = [
  event(2.5, "n3", "become-leader", { term: 2 }),
  event(2.5, "n3", "entry-made", { number: 1, index: 8, term: 2, what: "empty" }),
];

/** Of a write through n1 from 2 s to 4 s, which n2 has made entry 8 of term 2. */
function told(type: string, ...more: ClusterEvent[]): string | undefined {
  const [write] = parseHistory(
    `2s 0@n1 invoke write(x) 1\n4s 0@n1 ${type} write(x)${type === "ok" ? "" : " ! timeout"}`,
  ).client;
  const run = { trace: [...own, ...more], messages: [] };
  const scene = { nodes: ["n1", "n2", "n3"], spans: [], reigns: reigns(run, [], 9e9) };
  return tellReplication({ run, scene, log: logEntries(run, 9e9) }, write!)[0]?.sentence;
}

it("tells which of two leaders of a term took a write, whom it counted, and who of these had another", () => {
  expect(told("ok", ...rival, has("n1", 0), commits(3, "n2", 2))).toMatch(
    /entry 8 in the log of n2, .* n1 had passed it on\. .* n1 and n2 to have it\.$/,
  );
  const twice = (number: number) =>
    tellDoubleCount(logEntries({ trace: [...own, ...rival, has("n1", number), commits(3, "n2", 2)] }, 9e9));
  expect(twice(1)[0]?.sentence).toContain("n2 counted n1 for its entry 8, though n1 had that of the other");
  expect(twice(0)).toEqual([]);
});

it("tells how a write that was given up came to be committed, and why its client did not hear of it", () => {
  expect(told("fail", has("n3", 0), commits(5, "n3", 3))).toMatch(
    /n3 had it when it came to lead term 3.* had not by 4\.000 s/,
  );
  const done = event(3, "n1", "carried-out", { index: 8, term: 2 });
  expect(told("fail", has("n1", 0), commits(3, "n2", 2), done)).not.toContain("had not by");
});

it("tells nothing of a write that went as it should, or that nobody committed", () => {
  expect(told("ok", commits(3, "n2", 2))).toBeUndefined();
  expect(told("fail")).toBeUndefined();
});

it("tells what two entries of one index and term hold", () => {
  const twins = (trace: ClusterEvent[]) => tellTwins(logEntries({ trace }, 9e9), { index: 8, term: 2 });
  expect(twins([...own, ...rival])).toEqual(['As entry 8, n2 had "put of x" and n3 had "empty".']);
  expect(twins(own)).toEqual([]);
});

it("tells of a long wait for a disk during an operation, and not of a short one", () => {
  const [read] = parseHistory("2s 1@n1 invoke read(x)\n6s 1@n1 ok read(x) 1").client;
  const stalls = (seconds: number) => {
    const trace = [
      ...own,
      has("n1", 0),
      commits(3, "n2", 2),
      event(seconds, "n1", "entries-synced", { entries: [0] }),
    ];
    return tellStall(logEntries({ trace }, 9e9), read!);
  };
  expect(stalls(5)[0]?.sentence).toMatch(/^n1 waited .* entry 8 from 2\.500 s to 5\.000 s/);
  expect(stalls(3.1)).toEqual([]);
});

it("tells whom a leader counted for an entry that was another there, and of one that had been cut off", () => {
  const later = event(2.5, "n3", "entry-made", { number: 1, index: 8, term: 3 });
  const usurped = (...more: ClusterEvent[]) =>
    tellUsurper(logEntries({ trace: [...own, later, ...more] }, 9e9), [], "n2", 8, 2).join();
  expect(usurped(has("n1", 1), commits(3, "n2", 2))).toContain("n2 counted n1 towards a majority");
  expect(usurped(commits(2.4, "n2", 2), has("n1", 1))).toContain("which had not got there");
  expect(usurped(has("n1", 0), commits(3, "n2", 2))).toBe("");
  expect(usurped(event(3, "n2", "log-truncated", { from: 8 }))).toContain("off its log at 3.000 s");
});

it("speaks of a follower's answer only if it gave one", () => {
  const later = event(2.5, "n3", "entry-made", { number: 1, index: 8, term: 3 });
  const done = event(2.8, "n1", "carried-out", { index: 8, term: 3 });
  const log = logEntries({ trace: [...own, later, has("n1", 1), done, commits(3, "n2", 2)] }, 9e9);
  const word = { from: "n1", to: "n2", sent: 2.9e9, arrived: 3e9, index: 8, term: 2 };
  expect(tellUsurper(log, [word], "n2", 8, 2).join()).toContain("just answers");
  expect(tellUsurper(log, [], "n2", 8, 2).join()).not.toContain("answers");
});
