import { expect, it } from "vitest";
import type { Operation } from "../src/history/history.ts";
import { parseHistory } from "../src/history/notation.ts";
import type { FinishedRun } from "../src/store/run-directory.ts";
import { Journeys } from "./journeys.ts";
import { reigns } from "./leadership.ts";
import { tellReplication } from "./replication-story.ts";
import { event } from "./testdata/trace.ts";

const [write] = parseHistory("2s 0@n1 invoke write(x) 1\n4s 0@n1 ok write(x) 1").client;

/** n2 leads term 2, and so does n3 from that second on; `words` are those of n1 to n2. */
function told(rival: number, ...words: string[]): string | undefined {
  const trace = [
    event(1, "n2", "become-leader", { term: 2 }),
    event(rival, "n3", "become-leader", { term: 2 }),
    event(3, "n2", "carried-out", { index: 8, term: 2, process: 0, asked: 2e9 }),
  ];
  const messages = words.map((what) => ({ from: "n1", to: "n2", what, sent: 2.1e9, arrived: 2.2e9 }));
  const run = { trace, messages } as unknown as FinishedRun;
  const scene = { nodes: ["n1", "n2", "n3"], spans: [], reigns: reigns(run, [], 9e9) };
  return tellReplication({ run, scene, journeys: new Journeys(run) }, write as Operation)[0]?.sentence;
}

it("tells which of two leaders of a term took a write, and who confirmed it", () => {
  expect(told(1, "propose 1", "has 8, term 2")).toMatch(
    /entry 8 in the log of n2, .* n1 confirmed that to n2/,
  );
  expect(told(1, "propose 1", "has 7, term 2")).toContain("No other node had confirmed it");
});

it("tells nothing while the term had one leader, or if the way of the write is not known", () => {
  expect(told(5, "propose 1", "has 8, term 2")).toBeUndefined();
  expect(told(1)).toBeUndefined();
});
