/** Go services on etcd, whose bugs lie outside of requests: in a watch, a keep-alive or a timer. */
import { projectsOf, testCases } from "./testing/cases.ts";
import { ETCD_SERVICES } from "./testing/planted/others.ts";
import { testReplays } from "./testing/searches.ts";

const open = projectsOf("etcd-services");
const LATE_JOB = "run --system late-job --faults none --duration 1s --rate 3 --seed 1 --shrink-budget 0";

testReplays(open, ETCD_SERVICES);
testCases(open, {
  "a job may take ten minutes": {
    args: `${LATE_JOB} --set workloadOptions.withinMs=600000`,
    code: 0,
    prints: ["jobs"],
  },
  "a job may take as long as the timer that was seen": { args: LATE_JOB, code: 0, prints: ["jobs"] },
  "a later job than was stated is lost": {
    args: `${LATE_JOB} --set workloadOptions.withinMs=60000`,
    code: 1,
    anomaly: "jobs: lost effect",
    prints: ["Lost effect"],
  },
});
