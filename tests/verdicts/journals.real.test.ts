/** Raft's invariants and the rules of progress on real processes, from the nodes' journals. */
import { expect, it } from "vitest";
import { projectsOf, testCases } from "./testing/cases.ts";

const open = projectsOf("journal");
const RAFT_KV = "run -s 1 --shrink-budget 0 --place processes --nodes 3 --workload register";
const SOLO = "run -s 1 --shrink-budget 0 --system ./solo.mjs --workload register";

it("the Raft KV keeps its invariants under partitions, kills and changes of membership", async () => {
  const { result } = await open().check({
    args: `${RAFT_KV} -d 12s --faults partition,kill,membership --set faultInterval=2 --set raftkv.snapshotEvery=50`,
    code: 0,
  });
  for (const checker of ["raft-invariants", "progress-invariants"])
    expect(result.verdicts).toContainEqual(expect.objectContaining({ checker, validity: "valid" }));
});

it("an acknowledgement before its fsync is found without a fault, and the report has the logs", async () => {
  const project = open();
  await project.check({
    args: `${RAFT_KV} -d 1s --faults none --bug ack-before-fsync`,
    code: 1,
    anomaly: "raft-invariants: acknowledge-durable",
  });
  expect(project.read("store/latest/report.html")).toContain("Logs at ");
});

it("repro confirms a broken invariant of the simulator by the stale read that follows it", async () => {
  const project = open();
  const { out } = await project.check({
    args: "hunt read-before-own-commit --blind --seed 1 --jobs 1",
    code: 1,
    anomaly: "raft-invariants: read-linearizable",
  });
  const [id] = /F-[0-9a-f]{6}/.exec(out);
  expect(await project.run({ args: `repro ${id} --place processes` })).toMatchObject({
    code: 1,
    out: expect.stringMatching(/THERE .* Stale read/),
  });
});

testCases(open, {
  "a real node reports that it has raised its term for a pre-vote": {
    args: `${RAFT_KV} -d 1s --faults none --bug pre-vote-raises-term`,
    code: 1,
    anomaly: "progress-invariants: disrupted leader",
  },
  "a user's store passes through restarts": {
    args: `${SOLO} -d 4s --faults kill --set faultInterval=1 --verbose`,
    code: 0,
    prints: [/valid +raft-invariants/],
  },
  "a user's store fails by its journal": {
    args: `${SOLO} -d 1s --faults none --bug acknowledges-early`,
    code: 1,
    anomaly: "raft-invariants: acknowledge-durable",
  },
  "a store that declares a journal and writes none does not pass": {
    args: `${SOLO} -d 1s --faults none --bug writes-no-journal`,
    code: 2,
    reason: 'n1 has written no record "start"',
  },
});
