import { expect, it } from "vitest";
import { Budget } from "../../core/checker.ts";
import { parseHistory } from "../../core/history/notation.ts";
import { SECOND } from "../../core/runtime/runtime.ts";
import { historyOf, killed, steady, TIMEOUT } from "../../core/timeline/testing/model-server.ts";
import { availability } from "./availability.ts";

const history = parseHistory(`
  0s nemesis invoke start-pause {}
  0s nemesis ok     start-pause {"nodes":["n1"]}
  1s 0 invoke read
  2s 0 fail   read ! DEADLINE_EXCEEDED: no answer
  3s 0 invoke read
  4s nemesis invoke heal-pause
  4s nemesis ok     heal-pause {}
  5s 0 ok     read 1
  7s 0 invoke read
  8s 0 fail   read ! UNAVAILABLE: no leader
  9s 0 invoke read
  9s 0 fail   read ! FAILED_PRECONDITION: there is none
  10s nemesis invoke heal-all
  10s nemesis ok     heal-all {}
  20s 0 invoke read
  40s 0 ok     read 1
`);
const verdictOf = (outage?: number, recovery?: number) => {
  const nanos = (bound: number | undefined) => (bound === undefined ? undefined : bound * SECOND);
  return availability({ outage: nanos(outage), recovery: nanos(recovery) }).check(history, new Budget(1));
};

it.each([
  [4, 3, []],
  [3.9, 3, ["long outage"]],
  [4, 2.9, ["slow recovery"]],
  [undefined, undefined, []],
])("with an outage of %s s and a recovery of %s s allowed finds %j", (outage, recovery, names) => {
  const { anomalies, validity } = verdictOf(outage, recovery);
  expect(anomalies.map(({ name }) => name)).toEqual(names);
  expect(validity).toBe(names.length === 0 ? "valid" : "invalid");
});

it("says how much was served, and a refusal that answers is service", () => {
  expect(verdictOf(10).evidence).toMatchObject({
    served: 2,
    longestOutageMs: 4_000,
    slowestRecoveryMs: 3_000,
  });
});

/** Every 100 ms for eight seconds, a request of each kind. Its function gives the error, "" for a success, or null for no request. */
function outageIn(kinds, bound, hasFault = true) {
  const lines = hasFault ? ["0s nemesis invoke start-kill {}", "0s nemesis ok start-kill {}"] : [];
  for (let ms = 100; ms < 8_000; ms += 100)
    for (const [i, [f, errorAt]] of Object.entries(kinds).entries()) {
      const [error, at] = [errorAt(ms / 1_000), ms + 10 * i];
      if (error !== null)
        lines.push(`${at}ms 0 invoke ${f}`, `${at + 5}ms 0 ${error ? `fail ${f} ! ${error}` : `ok ${f}`}`);
    }
  return availability({ outage: bound * SECOND }).check(parseHistory(lines.join("\n")), new Budget(1));
}
const between = (from, until, error) => (second) => (second >= from && second < until ? error : "");

it("does not let reads end an outage of writes", () => {
  const kinds = { get: () => "", put: between(2, 5, "UNAVAILABLE") };
  expect(outageIn(kinds, 2).anomalies).toMatchObject([{ name: "long outage", facts: { unserved: "put" } }]);
  expect(outageIn(kinds, 3.1).validity).toBe("valid");
});

it.each([
  ["request", true],
  ["put", false],
])("finds an outage of %s alone (with a fault: %s)", (f, hasFault) => {
  const kinds = { get: () => "", [f]: between(2, 5, "UNAVAILABLE") };
  expect(outageIn(kinds, 2, hasFault).anomalies).toMatchObject([{ facts: { unserved: f } }]);
});

it("takes no refusal of one kind for an outage, and says so", () => {
  expect(outageIn({ list: () => "", buy: between(2, 9, "HTTP 409 sold out") }, 1)).toMatchObject({
    validity: "valid",
    notCompared: [{ what: "errors of buy" }],
  });
});

it("proves no outage by the failures of a dead node, while nobody asks the others", () => {
  const at = (ms, node, f, error = "") => [
    `${ms}ms 0@${node} invoke ${f}`,
    `${ms + 5}ms 0@${node} ${error ? `fail ${f} ! ${error}` : `ok ${f}`}`,
  ];
  const dead = (from, until) =>
    Array.from({ length: (until - from) / 100 }, (_, i) =>
      at(from + 100 * i, "n1", i % 2 ? "get" : "put", "UNAVAILABLE"),
    ).flat();
  const lines = [
    ...[...at(0, "n1", "get"), ...at(10, "n1", "put"), "1s nemesis invoke start-kill {}"],
    ...[...dead(1_100, 4_000), ...at(4_000, "n2", "get"), ...dead(4_100, 4_500), ...at(4_500, "n1", "put")],
  ];
  const verdict = availability({ outage: 2 * SECOND }).check(parseHistory(lines.join("\n")), new Budget(1));
  expect(verdict.validity).toBe("unknown");
});

it("is unknown if one kind keeps failing with an error that may be an answer", () => {
  const kinds = { get: () => "", put: between(2, 5, "try later") };
  expect(outageIn(kinds, 2)).toMatchObject({
    validity: "unknown",
    reason: expect.stringContaining("every put failed for 2.9 s"),
  });
  expect(outageIn(kinds, 3.1).validity).toBe("valid");
});

it.each([
  [0.5, "invalid"],
  [3, "unknown"],
  [5.1, "valid"],
])("with a second of failures and four without a request, finds a bound of %s s %s", (bound, validity) => {
  const put = (second) => between(2, 3, "UNAVAILABLE")(second) || between(3, 7, null)(second);
  expect(outageIn({ put }, bound).validity).toBe(validity);
});

it.each([
  [1, "valid"],
  [5, "unknown"],
  [30, "invalid"],
])("finds a store that is ready, but lacks a leader for %s s after a script, %s", (seconds, validity) => {
  const healed = parseHistory(`
    0s 0@n1 invoke read
    0s 0@n1 ok     read 1
    0s nemesis invoke start-pause {}
    0s nemesis ok     start-pause {"nodes":["n1"]}
    1s nemesis invoke heal-all
    1s nemesis ok     heal-all {"nodes":["n1"],"recovered":0}
    ${1 + seconds}s 0@n1 invoke read
    ${1 + seconds}s 0@n1 fail   read ! no leader`);
  expect(availability({ recovery: 2 * SECOND }).check(healed, new Budget(1)).validity).toBe(validity);
});

it.each([
  [0.5, "invalid"],
  [15, "unknown"],
])("finds 30 s of final reads that fail every %s s %s", (gap, validity) => {
  const reads = Array.from({ length: 30 / gap }, (_, i) => 1_000 * (1 + gap * (i + 1))).map(
    (ms) => `${ms}ms 0@n1 invoke read\n${ms}ms 0@n1 fail read ! no leader`,
  );
  const healed = parseHistory(`
    1s nemesis invoke heal-all
    1s nemesis ok     heal-all {"nodes":["n1"],"recovered":0}
    ${reads.join("\n")}`);
  expect(availability({ outage: 2 * SECOND }).check(healed, new Budget(1)).validity).toBe(validity);
});

it.each([
  ["time out", () => TIMEOUT],
  ["succeed at its end", (at) => ({ took: 50.01 - at })],
])("does not let a habit of brief waits excuse an outage in which the writes %s", (_, during) => {
  const checked = (unconditional, limit = 2) => {
    const answer = ({ at, f }) =>
      f !== "write" ? {} : at >= 30 && at < 50 ? during(at) : { took: Math.floor(at) % 4 === 0 ? 1 : 0.01 };
    const load = steady(70, 0.25, ["n1", "n2", "n3"], ["read", "write"]);
    const calls = [...killed(["n1"], 30, 50, "pause"), [70, "heal-all", { unconditional }]];
    const checker = availability({ outage: limit * SECOND, recovery: undefined });
    return checker.check(historyOf(load, answer, calls), new Budget(1));
  };
  expect(checked(["write"]).anomalies).toMatchObject([{ name: "long outage" }]);
  expect(checked([])).toMatchObject({
    validity: "unknown",
    reason: expect.stringContaining("waits for at most 1.0 s without faults"),
  });
  expect(checked([], 25).validity).toBe("valid");
});

it.each([
  ["most", "write", 4.5],
  ["a third", "write", 9],
  ["most", "read", 4.5],
  ["a third", "read", 9],
  ["most", "cas", 4.5],
  ["a third", "cas", 9],
])("finds stalls that keep coming and hold %s of the requests to %s", (_, kind, period) => {
  const requests = steady(70, 0.25, ["n1"], ["read", "write", "cas"]);
  const checked = (took, limit = 2, unconditional = ["write"]) =>
    availability({ outage: limit * SECOND }).check(
      historyOf(requests, ({ at, f }) => (f === kind ? { took: took(at) } : {}), [
        [75, "heal-all", { unconditional }],
      ]),
      new Budget(1),
    );
  const stalls = (at) => (at > 5 && at < 59 ? Math.max(0, 4.5 - ((at - 5) % period)) : 0) + 0.002;
  expect(checked(stalls).anomalies).toMatchObject([{ name: "long outage" }]);
  expect(checked(stalls, 6).validity).toBe("valid");
  // Without such a write, the stalls may be waits on purpose. They still never pass in silence.
  const { validity, notCompared = [] } = checked(stalls, 2, []);
  expect(validity === "invalid" || notCompared.some(({ what }) => what === `waits of ${kind}`)).toBe(true);
  // Slow requests that are served all the time are no outage.
  expect(checked(() => 3).validity).toBe("valid");
});

it("names the waits beyond the limit that a habit excuses", () => {
  const answer = ({ at, f }) => ({ took: f === "write" && Math.floor(at) % 8 === 0 ? 3 : 0.01 });
  const history = historyOf(steady(70, 0.25, ["n1", "n2", "n3"]), answer);
  expect(
    availability({ outage: 2 * SECOND, recovery: undefined }).check(history, new Budget(1)),
  ).toMatchObject({
    validity: "valid",
    notCompared: [{ what: "waits of write", detail: "the longest took 3.0 s" }],
  });
});

it("gives no more time without a majority than the length of the outage that it reports", () => {
  const reads = (from: number, until: number, type: string, result: string) =>
    [1, 2, 3].map((n) => `${from}s ${n}@n${n} invoke read`).join("\n") +
    [1, 2, 3].map((n) => `\n${until}s ${n}@n${n} ${type} read ${result}`).join("");
  const hanging = parseHistory(`
    ${reads(0, 0, "ok", "1")}
    1s nemesis invoke start-kill {}
    1s nemesis ok     start-kill {"nodes":["n1","n2"]}
    ${[1, 2, 3, 4, 5, 6].map((at) => reads(at, at, "fail", "! UNAVAILABLE: no leader")).join("\n")}
    ${reads(6, 14, "fail", "! timed out")}
    15s nemesis invoke heal-kill
    15s nemesis ok     heal-kill {}
    ${reads(15, 15, "ok", "1")}
  `);
  const [{ facts }] = availability({ outage: 2 * SECOND }).check(hanging, new Budget(1)).anomalies;
  expect(facts.elapsedNs).toBeLessThan(13 * SECOND);
  expect(facts.unavoidableNs).toBe(facts.elapsedNs);
});
