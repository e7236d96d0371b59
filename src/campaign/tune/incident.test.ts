import { expect, it } from "vitest";
import { parseHistory } from "../../../core/history/notation.ts";
import { SECOND } from "../../../core/runtime/runtime.ts";
import { Measured } from "../../metrics/measured.ts";
import { duringFaults, incidentOf } from "./incident.ts";

const history = parseHistory(`
  9900ms 0 invoke read
  9900ms 0 ok     read 1
  10s nemesis invoke start-kill {"target":"leaders"}
  10s nemesis ok     start-kill {"nodes":["n1"]}
  10s 0 invoke read
  13s 0 ok     read 1
  14s 0 invoke read
  14s 0 ok     read 1
  20s nemesis invoke heal-kill
  20s nemesis ok     heal-kill {}
`);

it.each([
  ["failover", [], 3_000],
  ["failover", [12], 0],
  ["outage", [], 0],
])("a goal on %s, with elections at %j s, leaves a latency of %d ms", (goal, elected, ms) => {
  const trace = elected.map((at) => ({ time: at * SECOND, node: "n2", kind: "become-leader", detail: {} }));
  const result = { phases: { load: 0, recovery: 100 * SECOND }, verdicts: [] };
  const incident = incidentOf(new Measured({ history, trace, result }), [goal, "latency-p99"]);
  const demands = { goal, limits: { "latency-p99": 100 } };
  const { samples } = duringFaults(demands, "latency-p99", { duringFaults: incident });
  expect(samples["latency-p99"].value).toBe(ms);
});
