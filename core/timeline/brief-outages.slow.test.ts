import { expect, it } from "vitest";
import { seededRandom } from "../runtime/random.ts";
import { isPrecise } from "./outages.ts";
import { historyOf, killed, steady } from "./testing/model-server.ts";
import { timelineOf } from "./timeline.ts";

const NODES = ["n1", "n2", "n3"];
const REFUSED = { took: 0.001, error: "status 503" };

/** n1 is dead from 10 s to 20 s. */
function timelineWith(respond, gap = 0.04) {
  const answer = ({ at, node }) => (node === "n1" && at >= 10 && at < 20 ? REFUSED : respond(at));
  return timelineOf(historyOf(steady(30, gap, NODES), answer, killed(["n1"], 10, 20)));
}

const holding = (latency, length) => (at) => ({
  took: latency + (at >= 10 ? Math.max(0, 10 + length - at) : 0),
});
const refusing = (latency, length) => (at) => (at >= 10 && at < 10 + length ? REFUSED : { took: latency });

it.each([holding, refusing])("recovers the length of an outage at any latency: %o", (way) => {
  for (const latency of [0.002, 0.05, 0.15, 0.3, 0.6, 1.5])
    for (const length of [0.5, 1, 2, 4]) {
      const timeline = timelineWith(way(latency, length));
      const found = timeline.outageOf(timeline.faults[0]);
      const story = `${length} s at a latency of ${latency} s`;
      expect.soft(Math.abs(found.length / 1e9 - length), story).toBeLessThan(0.21);
      expect.soft(found.least / 1e9, story).toBeLessThanOrEqual(length);
      expect.soft(timeline.longestWait / 1e9, story).toBeGreaterThan(length - 0.05);
      expect.soft(timeline.longestWait / 1e9, story).toBeLessThan(length + latency + 0.2);
      expect.soft(timeline.failovers([(10 + length) * 1e9]), story).toEqual([found]);
    }
});

it.each([holding, refusing])("recovers the length of an outage that no fault explains: %o", (way) => {
  for (const latency of [0.002, 0.05, 0.15, 0.3, 0.6, 1.5])
    for (const length of [0.5, 1, 2, 4]) {
      const { longestOutage } = timelineOf(
        historyOf(steady(30, 0.04, NODES), ({ at }) => way(latency, length)(at)),
      );
      const found = (longestOutage?.length ?? 0) / 1e9;
      expect.soft(Math.abs(found - length), `${length} s at a latency of ${latency} s`).toBeLessThan(0.21);
    }
});

it("leaves a gap unresolved if no fault explains it, and few requests were due in it", () => {
  const { outages, possibleOutages } = timelineOf(
    historyOf(steady(60, 0.3, NODES), ({ at }) => holding(0.6, 1.2)(at)),
  );
  expect([outages, possibleOutages]).toMatchObject([[], [{ isUnresolved: true }]]);
});

it("finds no outage in a slow store, however its latency varies or rises", () => {
  const random = seededRandom(1);
  const latencies = [
    () => 0.6,
    () => random.pick([0.3, 0.6, 0.9]),
    () => 0.3 + 0.9 * random.next(),
    () => 0.3 - 0.15 * Math.log(1 - random.next()),
    (at) => (at >= 10 && at < 20 ? 0.9 : 0.3),
  ];
  for (const latency of latencies)
    for (let i = 0; i < 10; i++)
      expect(timelineWith((at) => ({ took: latency(at) })).outages, String(latency)).toEqual([]);
});

it("does not take 0 for a precise figure if too few requests were due", () => {
  const outage = (length) => {
    const timeline = timelineWith(holding(0.6, length), 0.5);
    return timeline.outageOf(timeline.faults[0]);
  };
  expect([outage(0.9).length, isPrecise(outage(0.9))]).toEqual([0, false]);
  expect([outage(0).length, isPrecise(outage(0))]).toEqual([0, true]);
});

it("never gives a precise 0 for an outage within the spread of the latency, but does for a harmless fault", () => {
  const random = seededRandom(2);
  const isNone = (length) => {
    const timeline = timelineWith((at) => holding(0.6 + 0.6 * random.next(), length)(at));
    const outage = timeline.outageOf(timeline.faults[0]);
    return outage.length === 0 && isPrecise(outage);
  };
  for (let i = 0; i < 10; i++) expect([isNone(0.8), isNone(0.6), isNone(0)]).toEqual([false, false, true]);
});

it("does not take 0 for a precise figure if a slow start has made the tail too long to compare with", () => {
  const outage = (length) => {
    const timeline = timelineWith((at) => holding(at < 4 ? 1.4 : 0.3, length)(at));
    return timeline.outageOf(timeline.faults[0]);
  };
  expect([outage(0.8).length, isPrecise(outage(0.8)), isPrecise(outage(0))]).toEqual([0, false, true]);
});

it("proves a brief outage once requests have waited for longer than they can be under way", () => {
  const leastOf = (length) => {
    const timeline = timelineWith(holding(0.3, length));
    return timeline.outageOf(timeline.faults[0]).least;
  };
  expect(leastOf(0.5)).toBe(0);
  expect(leastOf(1.1)).toBeGreaterThan(0);
});
