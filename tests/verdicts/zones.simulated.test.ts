/** A holder of a lease that goes on working while its zone is cut off, because its member of etcd still answers. */
import { projectsOf, testCases } from "./testing/cases.ts";

const SCRIPT = "run --plan zone.yaml --seed 1 --shrink-budget 0";
const anomaly = "one-leader: overlapping terms";

testCases(projectsOf("zones"), {
  "a script cuts off the holder with the member that it uses": { args: SCRIPT, code: 1, anomaly },
  "a holder that reads from a quorum stops in time": { args: `${SCRIPT} --set fixed=true`, code: 0 },
  "a hunt cuts off zones without being told": {
    args: "hunt --faults partition --trials 3 --seed 1 --jobs 1 --shrink-budget 0",
    code: 1,
    anomaly,
  },
  "a service outside all zones is refused": {
    args: "run --faults partition --target out:isolate-zone",
    code: 254,
    reason: "name worker, store",
  },
});
