import { expect, it } from "vitest";
import { withProbes } from "../../../core/history/probe-records.ts";
import { SECOND } from "../../../core/runtime/runtime.ts";
import { historyOf, killed, probesOf, steady } from "../../../core/timeline/testing/model-server.ts";
import { MeasuredRun } from "../../metrics/measured-run.ts";
import { duringFaults, incidentOf } from "./incident.ts";

/** The leader is dead from 10 s to 20 s, and requests wait for the first 3 s of that time. */
const respond = ({ at }) => (at > 10 && at < 13 ? { took: 13 - at } : { took: 0 });
const history = withProbes(
  historyOf(steady(30, 0.5, ["n1", "n2", "n3"]), respond, killed(["n1"], 10, 20)),
  probesOf(30, respond),
);

it.each([
  ["failover", "n2", 2_750],
  ["failover", "n1", 0],
  ["outage", "n2", 0],
])("a goal on %s, with %s as the leader, leaves a latency of %d ms", (goal, node, ms) => {
  const trace = [{ time: SECOND, node, kind: "become-leader", detail: { term: 1 } }];
  const result = { phases: { load: 0, recovery: 30 * SECOND }, verdicts: [] };
  const incident = incidentOf(
    new MeasuredRun({ plan: { timeout: 5, duration: 30 }, history, trace, result }),
    [goal, "latency-p99"],
  );
  const demands = { goal, limits: { "latency-p99": 100 } };
  const { figures } = duringFaults(demands, "latency-p99", { duringFaults: incident });
  expect(figures["latency-p99"].value).toBe(ms);
});
