import * as fc from "fast-check";
import { expect, it } from "vitest";
import { spanOf } from "../../core/history/fault-spans.ts";
import { parseHistory } from "../../core/history/notation.ts";
import { modelOf } from "../browser/viewer/model.ts";
import { binsIn } from "../browser/viewer/service-drawing.ts";
import { LEVELS, quantilesOf } from "./bins.ts";
import { hitsBy } from "./hits.ts";
import { operationsData } from "./operations.ts";
import { select } from "./selection.ts";
import { serviceIn } from "./service.ts";

/** Every 10 ms a request. Some of them fail, and some take far longer than the others. */
const requests = Array.from({ length: 600 }, (_, i) => ({
  sent: 10 * i,
  took: i % 97 === 5 ? 700 : 1 + (i % 7),
  f: i % 3 ? "read" : "write",
  type: i % 11 ? "ok" : "fail",
}));
const history = parseHistory(
  requests
    .flatMap(({ sent, took, f, type }, i) => [
      `${sent}ms ${i} invoke ${f}`,
      `${sent + took}ms ${i} ${type} ${f}${type === "ok" ? "" : " ! refused"}`,
    ])
    .sort((a, b) => Number.parseInt(a, 10) - Number.parseInt(b, 10))
    .join("\n"),
);
const end = 7e6;
const service = serviceIn(history, end, true);

it("plots true figures in any window, whichever operations the file holds", async () => {
  const run = { history, plan: {} };
  const sources = new Set();
  const law = (most: number, around: number, start: number, span: number, kind) => {
    const held = operationsData(run, select(run, { spans: [] }, undefined, most, around * 1e6), undefined);
    const model = modelOf({ ...held, rows: [], until: end });
    const { bins, summary } = binsIn(model, kind, { from: start * 1e3, until: (start + span) * 1e3 });
    sources.add(summary === undefined);
    const own = requests.filter(({ f }) => f === (kind.f ?? f));
    const truth = bins.map(({ from, until }) => {
      const isIn = (ms: number) => ms * 1e3 >= from && ms * 1e3 < until;
      const ended = own.filter(({ sent, took }) => isIn(sent + took));
      const counts = ["ok", "fail", "info"].map(
        (outcome) => ended.filter(({ type }) => type === outcome).length,
      );
      const served = own.filter(({ sent, type }) => isIn(sent) && type === "ok");
      return { from, until, counts, latencies: quantilesOf(served.map(({ took }) => took * 1e3)) };
    });
    expect(bins).toEqual(truth);
    expect(bins[0].from).toBeLessThanOrEqual(start * 1e3);
    expect(bins.at(-1).until).toBeGreaterThanOrEqual((start + span) * 1e3);
  };
  await fc.assert(
    fc.property(
      fc.nat(599),
      fc.nat(6_000),
      fc.nat(6_000),
      fc.nat(1_000),
      fc.constantFrom(...service.kinds),
      law,
    ),
    { seed: 1, numRuns: 100 },
  );
  expect(sources.size).toBe(2);
});

it("loses no latency in the summary of a long history", () => {
  const { levels } = service.kinds[0].summary;
  for (const { sent, took, type } of requests) {
    const columns = levels[type === "ok" ? 0 : 1];
    const edges = columns[Math.floor(((sent * 1e3) / end) * columns.length)];
    expect(edges.filter((edge) => edge <= LEVELS * Math.log10(took * 1e3)).length % 2).toBe(1);
  }
});

it("takes quantiles by nearest rank", () => {
  expect(quantilesOf(Array.from({ length: 100 }, (_, i) => 100 - i))).toEqual([50, 95, 99, 100]);
  expect(quantilesOf([])).toEqual([]);
});

it.each([
  ["ab ba ac ca", ["a cut off"]],
  ["ab ac", ["a cannot send"]],
  ["ba ca", ["a cannot receive"]],
  ["ab ba", ["a cut off from b", "b cut off from a"]],
])("puts the cut links %s on the nodes that they isolate", (links, expected) => {
  const span = { ...spanOf("partition", { time: 0 }, 1), cut: links.split(" ").map((link) => [...link]) };
  expect(hitsBy(span, { nodes: [..."abc"] }).map(({ node, text }) => `${node} ${text}`)).toEqual(expected);
});
