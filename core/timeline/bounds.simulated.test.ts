/** Draws the outages of a model server, and compares them with the timeline of its history. */
import * as fc from "fast-check";
import { expect, it } from "vitest";
import { seededRandom } from "../runtime/random.ts";
import { longestOutageIn } from "./summary.ts";
import {
  closedLoop,
  historyOf,
  LATENCY,
  type Request,
  type Response,
  steady,
  TIMEOUT,
} from "./testing/model-server.ts";
import { timelineOf } from "./timeline.ts";

const WAYS = ["refuses", "hangs", "drops", "serves only reads", "lets only writes hang"] as const;
const seconds = (min: number, max: number) =>
  fc.integer({ min: 100 * min, max: 100 * max }).map((n) => n / 100 + 0.0003);

/** Each outage has a slot of 30 s, so the server is well for most of the time. */
const outages = fc
  .array(fc.record({ way: fc.constantFrom(...WAYS), start: seconds(10, 15), length: seconds(2, 9) }), {
    minLength: 1,
    maxLength: 3,
  })
  .map((all) =>
    all.map(({ way, start, length }, i) => ({
      way,
      length,
      from: 30 * i + start,
      until: 30 * i + start + length,
    })),
  );
type Truth = typeof outages extends fc.Arbitrary<(infer One)[]> ? One : never;
const clusters = fc.constantFrom(["n1"], ["n1", "n2", "n3"]);

function respond(all: readonly Truth[], { at, f }: Request): Response {
  const outage = all.find(({ from, until }) => from <= at && at < until);
  if (outage === undefined || (outage.way.includes("only") && f === "read")) return {};
  if (outage.way === "drops") return TIMEOUT;
  if (!outage.way.includes("hang")) return { error: "status 503" };
  return outage.until - at > 5 ? TIMEOUT : { took: outage.until - at + LATENCY };
}

/** The bounds of what the timeline has found of each true outage. It must find nothing else. */
function boundsOf(all: readonly Truth[], requests: readonly Request[]) {
  const timeline = timelineOf(historyOf(requests, (request) => respond(all, request)));
  const found = [...timeline.outages, ...timeline.possibleOutages];
  const matched = all.map((truth) => ({
    truth,
    own: found
      .filter(({ from }) => truth.from <= from / 1e9 && from / 1e9 <= truth.until)
      .map(({ least, length, most }) => ({ least: least / 1e9, length: length / 1e9, most: most / 1e9 })),
  }));
  expect(matched.flatMap(({ own }) => own)).toHaveLength(found.length);
  for (const { truth, own } of matched)
    for (const { least, length, most } of own) {
      expect(least).toBeLessThanOrEqual(Math.min(truth.length, length));
      expect(most).toBeGreaterThanOrEqual(Math.max(truth.length, length));
    }
  return matched;
}

it("bounds the true length under any load", async () => {
  await fc.assert(
    fc.property(outages, clusters, fc.constantFrom(0.1, 0.3, 0.6), fc.nat(), (all, nodes, gap, seed) => {
      const random = seededRandom(seed);
      const requests: Request[] = [];
      for (let at = 0; at < 30 * all.length + 10; at += 2 * gap * random.next())
        requests.push({ at, f: random.pick(["read", "write"]), node: random.pick(nodes) });
      boundsOf(all, requests);
    }),
    { seed: 1, numRuns: 500 },
  );
});

it("finds each outage once under a steady load, with bounds that are at most two gaps between requests apart", async () => {
  await fc.assert(
    fc.property(outages, clusters, fc.constantFrom(0.05, 0.11, 0.25), (all, nodes, gap) => {
      for (const { truth, own } of boundsOf(all, steady(30 * all.length + 10, gap, nodes))) {
        // Only every second request is a write. A request is served at some moment between its two events.
        const allowed = 2 * (truth.way.includes("only") ? 2 * gap : gap) + 5 * LATENCY;
        expect(own).toHaveLength(1);
        for (const { least, most } of own) expect(most - least).toBeLessThanOrEqual(allowed);
      }
    }),
    { seed: 1, numRuns: 300 },
  );
});

/** Outages follow each other closely, so that a client whose request was lost in one outage may ask again in the next. */
const closeOutages = fc
  .array(fc.record({ way: fc.constantFrom(...WAYS), rest: seconds(1.5, 5), length: seconds(0.5, 7) }), {
    minLength: 2,
    maxLength: 5,
  })
  .map((all) => {
    let until = 8;
    return all.map(({ way, rest, length }) => {
      until += rest + length;
      return { way, length, from: until - length, until };
    });
  });

it("bounds each outage, and names a kind that was not served, if all clients wait for lost requests", async () => {
  let proven = 0;
  await fc.assert(
    fc.property(closeOutages, clusters, fc.boolean(), fc.nat(), (all, nodes, isOneWay, seed) => {
      const random = seededRandom(seed);
      const truths = isOneWay ? all.map((each) => ({ ...each, way: all[0].way })) : all;
      const next = () => ({ f: random.pick(["read", "read", "write"]), think: 0.4 * random.next() });
      const answer = (request: Request) => respond(truths, request);
      const requests = closedLoop(truths.at(-1).until + 10, [...nodes, ...nodes, ...nodes], next, answer);
      // A brief fault causes each outage.
      const faults = truths.flatMap(({ from }) => [
        [from, "start-blip"] as const,
        [from + 0.1, "heal-blip"] as const,
      ]);
      const history = historyOf(requests, answer, faults);
      for (const { inner, outer, least, most, f, from, until } of timelineOf(history).outages) {
        const met = truths.filter((each) => each.from < outer.until / 1e9 && each.until > inner.from / 1e9);
        expect(least / 1e9).toBeLessThanOrEqual(Math.max(...met.map(({ length }) => length)));
        expect(most / 1e9).toBeGreaterThanOrEqual(met[0].length);
        const margin = Math.min(5e8, (until - from) / 4);
        const served = history.client.filter(
          ({ type, completeTime }) =>
            type === "ok" && completeTime > from + margin && completeTime < until - margin,
        );
        expect(served.filter((each) => each.f === (f ?? each.f))).toEqual([]);
        if (least / 1e9 > met[0].length / 2) proven++;
      }
    }),
    { seed: 1, numRuns: 150 },
  );
  expect(proven).toBeGreaterThan(100);
});

it("names no outage as the longest while another may be clearly longer, wherever the load ends", async () => {
  let rivals = 0;
  await fc.assert(
    fc.property(closeOutages, seconds(0.5, 4.5), fc.nat(), (drawn, cut, seed) => {
      const random = seededRandom(seed);
      const last = drawn.at(-1);
      const end = last.from + cut;
      const all = [...drawn.slice(0, -1), { ...last, way: "drops", until: Infinity }];
      const answer = (request: Request) => respond(all, request);
      const next = () => ({ f: random.pick(["read", "write"]), think: 0.2 * random.next() });
      const requests = closedLoop(end, ["n1", "n1", "n1"], next, answer);
      const history = historyOf(requests, answer, [[end, "heal-all"]]);
      expect(longestOutageIn(historyOf(requests, answer, []))?.rival?.most).not.toBe(Infinity);
      const { most = Infinity, length, rival } = longestOutageIn(history) ?? { length: 0 };
      rivals += Number(rival !== undefined);
      const admitted = Math.max(most, length + Math.max(1e9, length / 4), rival?.most ?? 0) / 1e9;
      expect(admitted).toBeGreaterThan(cut - 0.3);
    }),
    { seed: 1, numRuns: 300 },
  );
  expect(rivals).toBeGreaterThan(0);
});
