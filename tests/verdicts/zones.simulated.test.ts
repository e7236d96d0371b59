/** A holder of a lease that goes on working while its zone is cut off, because its member of etcd still answers. */
import { expect, it } from "vitest";
import { projectsOf, testCases } from "./testing/cases.ts";

const SCRIPT = "run --plan zone.yaml --seed 1 --shrink-budget 0";
const anomaly = "one-leader: overlapping terms";

const open = projectsOf("zones");

testCases(open, {
  "a script cuts off the holder with the member that it uses": { args: SCRIPT, code: 1, anomaly },
  "a holder that reads from a quorum stops in time": { args: `${SCRIPT} --set fixed=true`, code: 0 },
  "a hunt cuts off zones without being told": {
    args: "hunt --faults partition --trials 3 --seed 1 --jobs 1 --shrink-budget 0",
    code: 1,
    anomaly,
  },
  "random faults of a correct election spare the effects service": {
    args: "sweep --faults partition,one-way,kill --trials 3 --duration 20 --jobs 1 --set fixed=true",
    code: 0,
    omits: [/could not reach the effects service/, /could not have been seen/],
  },
  "a fault that names the effects service hits it": {
    args: "run --faults partition --target worker|out --duration 5 --seed 1",
    code: 2,
    reason: "a second leader could not have been seen",
  },
  "a service outside all zones is refused": {
    args: "run --faults partition --target out:isolate-zone",
    code: 254,
    reason: "name worker, store",
  },
});

it("neither a study nor a night measures the requests to the effects service", async () => {
  const base = { faults: [], duration: 4 };
  const project = open()
    .write("study.json", { name: "s", question: "?", base, settings: { a: {} }, metrics: ["latency"] })
    .write("suite.json", { name: "s", matrices: [{ name: "m", seeds: 1, base }] });
  await project.check({ args: "tune study.json", code: 254, reason: "sends none to your system" });
  const { result } = await project.check({ args: "suite suite.json --jobs 1", code: 0 });
  expect(JSON.stringify(result)).toContain('"medians":{}');
});
