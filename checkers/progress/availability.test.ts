import { expect, it } from "vitest";
import { Budget } from "../../core/checker.ts";
import { parseHistory } from "../../core/history/notation.ts";
import { withProbes } from "../../core/history/probe-records.ts";
import { SECOND } from "../../core/runtime/runtime.ts";
import { historyOf, killed, probesOf, steady, TIMEOUT } from "../../core/timeline/testing/model-server.ts";
import { availability } from "./availability.ts";

const DOWN = { error: "UNAVAILABLE" };

function verdictOf(probes, { outage, recovery }: Record<string, number>, calls = killed(["n1"], 2, 4)) {
  const history = historyOf(steady(10, 0.5, ["n1", "n2", "n3"]), () => ({}), calls);
  const bounds = { outage: outage && outage * SECOND, recovery: recovery && recovery * SECOND };
  return availability(bounds).check(withProbes(history, probes), new Budget(1));
}

/** No node serves a write from 2 s to 5 s, and n1 serves nothing until 7 s. */
const failover = probesOf(10, ({ at, f, node }) =>
  at > 2 && (node === "n1" ? at < 7 : f === "write" && at < 5) ? DOWN : {},
);

it.each([
  [{ outage: 3.1, recovery: 3.1 }, []],
  [{ outage: 2.9, recovery: 3.1 }, ["long outage"]],
  [{ outage: 3.1, recovery: 2.9 }, ["slow recovery"]],
  [{}, []],
])("with the limits %j finds %j", (limits, names) => {
  const { anomalies, validity } = verdictOf(failover, limits);
  expect(anomalies.map(({ name }) => name)).toEqual(names);
  expect(validity).toBe(names.length === 0 ? "valid" : "invalid");
});

it("does not let reads end an outage of writes", () => {
  const { anomalies, evidence } = verdictOf(failover, { outage: 2 });
  expect(anomalies).toMatchObject([{ facts: { unserved: "write" } }]);
  expect(evidence).toMatchObject({
    longestOutageMs: expect.closeTo(3_050, -2),
    slowestRecoveryMs: expect.closeTo(3_050, -2),
  });
});

it.each([
  ["hang", "invalid", ({ at }) => ({ took: Math.max(0.002, 1.8 - at) })],
  ["fail", "invalid", ({ at }) => (at < 1.8 ? DOWN : {})],
  ["are as slow as all others", "valid", () => ({ took: 1.8 })],
])("finds a system whose first probes %s %s", (_, validity, respond) => {
  expect(verdictOf(probesOf(10, respond), { outage: 1 }).validity).toBe(validity);
});

it("checks nothing in a history without probes", () => {
  expect(verdictOf(undefined, { outage: 1 })).toMatchObject({
    validity: "unknown",
    checked: 0,
    reason: expect.stringContaining("no probes"),
  });
});

it.each([
  [2, "invalid"],
  [4, "unknown"],
])("finds a limit of %d s on an outage that has not ended after 3 s %s", (outage, validity) => {
  const probes = probesOf(10, ({ at }) => (at > 7 ? TIMEOUT : {}));
  expect(verdictOf(probes, { outage }).validity).toBe(validity);
});

it("blames no system for the time in which the probes were sent late", () => {
  const probes = probesOf(10, () => ({})).map((probe) =>
    probe.due > 5 && probe.due < 8 ? { ...probe, sent: 8, end: 8.002 } : probe,
  );
  expect(verdictOf(probes, { outage: 2 })).toMatchObject({
    validity: "unknown",
    reason: expect.stringContaining("sent its probes late"),
  });
});

it("says for how much of an outage the faults left no majority", () => {
  const probes = probesOf(10, ({ at }) => (at > 2 && at < 5 ? DOWN : {}));
  const [{ facts }] = verdictOf(probes, { outage: 1 }, killed(["n1", "n2"], 2, 4)).anomalies;
  expect(facts.unavoidableNs).toBeCloseTo(2 * SECOND, -8);
});

it.each([
  [1, "valid"],
  [5, "unknown"],
  [30, "invalid"],
])("finds a store that needs %d s after the heal that follows the probes %s", (seconds, validity) => {
  const history = parseHistory(`
    2s nemesis invoke start-pause {}
    2s nemesis ok     start-pause {"nodes":["n1"]}
    11s nemesis invoke heal-all
    ${11 + seconds}s nemesis ok heal-all {"nodes":["n1"],"recovered":${seconds * SECOND}}`);
  const checker = availability({ outage: undefined, recovery: 2 * SECOND });
  expect(
    checker.check(
      withProbes(
        history,
        probesOf(10, () => ({})),
      ),
      new Budget(1),
    ).validity,
  ).toBe(validity);
});
