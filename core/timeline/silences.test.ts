/** The law of silences: a time without requests is never part of the lower bound of an outage. */
import * as fc from "fast-check";
import { expect, it } from "vitest";
import { seededRandom } from "../runtime/random.ts";
import { historyOf, killed, LATENCY, type Request, type Response, steady } from "./testing/model-server.ts";
import { timelineOf } from "./timeline.ts";

const NODES = ["n1", "n2", "n3"];
const FAILURES: readonly Response[] = [
  { error: "status 503" },
  { error: "status 503", took: 0.3 },
  { error: "timed out", type: "info", took: 2 },
];

/** The load sends in bursts from 5 s on. The server fails every request of these bursts, and may serve between them. */
function drawn(seed: number) {
  const random = seededRandom(seed);
  const nodes = random.pick([["n1"], NODES]);
  const isDense = random.chance(0.5);
  const responses = new Map<Request, Response>();
  const lengths: number[] = [];
  let at = 5;
  for (let bursts = 2 + random.below(7); bursts > 0; bursts--) {
    const [from, failure] = [at, isDense ? FAILURES[0] : random.pick(FAILURES)];
    const took = failure.took ?? LATENCY;
    for (let i = 0, count = isDense ? 100 + random.below(100) : 3 + random.below(12); i < count; i++) {
      // The clients of a sparse load sometimes send nothing until their requests have failed.
      at += isDense ? 0.005 : i > 0 && random.chance(0.2) ? took : 0.1;
      responses.set({ at, f: "write", node: nodes[i % nodes.length] }, failure);
    }
    lengths.push(at + took - from);
    at += took + (isDense ? 0.5 : 1.01) + random.pick([0.4, 3]) * random.next();
  }
  const calm = steady(5, 0.05, nodes, ["write"]);
  const requests = [...calm, ...responses.keys(), ...calm.map((each) => ({ ...each, at: each.at + at }))];
  const faults = random.pick([[], killed(nodes, 5, at)]);
  return { history: historyOf(requests, (request) => responses.get(request) ?? {}, faults), lengths };
}

it("proves no outage that is longer than the longest time without a silence", async () => {
  let proven = 0;
  await fc.assert(
    fc.property(fc.noShrink(fc.nat()), (seed) => {
      const { history, lengths } = drawn(seed);
      const least = Math.max(...timelineOf(history).outages.map((outage) => outage.least / 1e9));
      expect(least).toBeLessThanOrEqual(Math.max(...lengths));
      if (least > Math.max(...lengths) / 2) proven++;
    }),
    { seed: 1, numRuns: 100 },
  );
  expect(proven).toBeGreaterThan(70);
});
