/** Hunts in a replicated store that does not say who leads. */
import { expect, it } from "vitest";
import { projectsOf, testCases } from "./testing/cases.ts";
import { MISTAKES } from "./testing/styled.ts";

const open = projectsOf("styled");
const HUNT = "hunt --system probed --seed 1 --jobs 1 --no-corpus --shrink-budget 0";

testCases(open, {
  "a former leader serves reads": {
    edits: MISTAKES["leader-reads"],
    args: `${HUNT} --set electionMs=3000 --trials 15`,
    code: 1,
    anomaly: "linearizable: stale read",
    omits: ["no recovery", "Liveness violation"],
  },
  "no leader is elected after a restart": {
    edits: MISTAKES["no-election"],
    args: `${HUNT} --faults kill --trials 12`,
    code: 1,
    anomaly: "conditions: no recovery",
  },
  "the correct store passes": { args: `${HUNT} --faults partition,kill,pause --trials 15`, code: 0 },
});

it("cuts off the inferred leader until the load reads from it after a failover", async () => {
  const project = open();
  await project.check({
    edits: MISTAKES["leader-reads"],
    args: `${HUNT} --set electionMs=3000 --faults partition --trials 6 --keep-going --shard 1/1`,
    code: 1,
    anomaly: "linearizable: stale read",
  });
  // Only a shard has a journal.
  const [journal = ""] = project.readAll("store/campaigns", "trials.jsonl");
  // The last stage of a run, which cuts off each node in turn, uses a key of nine digits.
  expect(journal).toMatch(/stale read\): On r\d{1,3},/);
});
