import { expect, it } from "vitest";
import { History } from "../../history/history.ts";
import { NEMESIS } from "../../history/op.ts";
import { ENDPOINT_BACK, ENDPOINT_LOST, withoutLostEndpoints } from "./lost-endpoints.ts";

const S = 1e9;
/** n1 is killed from 100 s to 150 s. */
const history = new History(
  [
    [100, "invoke", "start-kill"],
    [100, "ok", "start-kill"],
    [150, "invoke", "heal-kill"],
    [150, "ok", "heal-kill"],
    [300, "invoke", "heal-all"],
    [300, "ok", "heal-all"],
  ].map(([at, type, f], index) => ({
    index,
    time: at * S,
    process: NEMESIS,
    type,
    f,
    value: { nodes: ["n1"] },
  })),
);

function validityOf(anomalies, [node, from, until]) {
  const event = (kind, at) => ({
    node,
    kind,
    time: at * S,
    detail: { since: at * S, symptom: "", advice: "" },
  });
  const trace = [event(ENDPOINT_LOST, from), ...(until === undefined ? [] : [event(ENDPOINT_BACK, until)])];
  const validity = anomalies.length > 0 ? "invalid" : "valid";
  const verdict = { checker: "liveness", validity, reason: "", checked: 1, anomalies };
  return withoutLostEndpoints([verdict], history, trace)[0].validity;
}

const lack = (guarantee, from, until) => [
  { guarantee, witness: [], facts: { fromNs: from * S, elapsedNs: (until - from) * S, limitNs: 40 * S } },
];

it.each([
  ["a loss that lasts", lack("liveness", 200, 250), ["n1", 200], "unknown"],
  ["a loss until shortly before the limit", lack("liveness", 200, 250), ["n1", 200, 245], "unknown"],
  ["a loss that ended long before", lack("liveness", 200, 250), ["n1", 200, 215], "invalid"],
  ["a loss that began afterwards", lack("liveness", 200, 250), ["n1", 260], "invalid"],
  ["the kill that follows a standstill", lack("liveness", 50, 100), ["n1", 100.1, 151], "invalid"],
  ["the victim of a missing failover", lack("liveness", 100, 145), ["n1", 100.1, 151], "invalid"],
  ["another node during a missing failover", lack("liveness", 100, 145), ["n2", 90, 151], "unknown"],
  ["a slow return under a limit on outages", lack("availability", 150, 195), ["n1", 100.1, 195], "invalid"],
  ["no return under a limit on outages", lack("availability", 150, 300), ["n1", 100.1], "unknown"],
  ["a loss during a stale read", lack("linearizability", 200, 250), ["n1", 200], "invalid"],
  ["a loss that lasts, without an anomaly", [], ["n1", 200], "unknown"],
  ["a loss that ends, without an anomaly", [], ["n1", 100.1, 151], "valid"],
])("settles the verdict after %s", (_, anomalies, loss, validity) => {
  expect(validityOf(anomalies, loss)).toBe(validity);
});
