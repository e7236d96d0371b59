/** A dependency has the faults that it has as a system, and a service that handles them passes. */
import { it } from "vitest";
import { projectsOf, testCases } from "./testing/cases.ts";

const open = projectsOf("etcd-services");

it("a restore leaves a watch waiting for a future revision, and the writes that it loses are no finding", async () => {
  const script = [
    { at: 1, f: "start-restore", value: { ageMs: 2_000 } },
    { at: 2, thread: 1, f: "set", value: { flag: "a" } },
    { at: 2.5, thread: 1, f: "set", value: { flag: "b" } },
    { at: 5, f: "conclude" },
  ];
  const project = open().write("own.json", { system: "restore", seed: 1, faults: ["restore"], script });
  const args = "run --plan own.json --shrink-budget 0";
  await project.check({
    args,
    code: 1,
    anomaly: "the copy is complete: wrong final state",
    prints: ['{"stored":0,"copied":2}', "restored from a backup"],
  });
  await project.check({ args: `${args} --set fixed=true`, code: 0 });
});

const RIGHT = "run --system compaction --set fixed=true --rate 3 --seed 1 --shrink-budget 0";

testCases(open, {
  "a service goes on while etcd changes its leader and a member": {
    args: `${RIGHT} --faults transfer,membership,defragment --set store.replicas=3 -d 4s --fault-interval 1s`,
    code: 0,
  },
  "a service goes on while etcd changes its version": {
    args: `${RIGHT} --upgrade-to '${process.env.ETCD_35}' -d 3s`,
    code: 0,
  },
});
