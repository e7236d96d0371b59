import * as fc from "fast-check";
import { expect, it } from "vitest";
import { injectedIn } from "../history/fault-spans.ts";
import { SECOND } from "../runtime/runtime.ts";
import { gapsIn, longestOf, outagesByFaults, recoveriesIn, type Wait, whyUnprobed } from "./gaps.ts";
import { historyOf, killed, probesOf, TIMEOUT } from "./testing/model-server.ts";

const DOWN = { error: "UNAVAILABLE" };
const lengthOf = ({ from, until }: Wait): number => (until - from) / SECOND;
const faultsOf = (...spans: (readonly [number, number])[]) =>
  injectedIn(
    historyOf(
      [],
      () => ({}),
      spans.flatMap(([from, until]) => killed(["n1"], from, until)),
    ),
  );

it("the longest gap exceeds an outage by at most an interval, however the probes fail", () =>
  fc.assert(
    fc.property(fc.nat(3_000), fc.nat(5_000), fc.constantFrom("fail", "hang", "wait"), (start, ms, way) => {
      const [from, length] = [1 + start / 1_000, ms / 1_000];
      const probes = probesOf(10, ({ at, f }) => {
        if (f === "read" || at < from || at >= from + length) return {};
        return { fail: DOWN, hang: TIMEOUT, wait: { took: from + length - at + 0.002 } }[way];
      });
      const excess = lengthOf(longestOf(gapsIn(probes))) - length;
      expect(excess).toBeGreaterThanOrEqual(-0.002);
      expect(excess).toBeLessThan(0.1);
    }),
    { seed: 1 },
  ));

it.each([
  ["its start", 2.01, true],
  ["its middle", 3, false],
  ["its end", 4.9, true],
])("late probes at %s blur an outage only if they could have moved an end", (_, from, isBlurred) => {
  const probes = probesOf(10, ({ at }) => (at > 2 && at < 5 ? DOWN : {})).map((probe) =>
    probe.due >= from && probe.due < from + 0.3 ? { ...probe, sent: from + 0.3, end: from + 0.302 } : probe,
  );
  const gap = longestOf(gapsIn(probes));
  expect([gap.stalled > 0, gap.isBlurred]).toEqual([true, isBlurred]);
});

it("a dead node is no outage while another node serves", () => {
  const probes = probesOf(10, ({ at, node }) => (at > 2 && node !== "n3" ? DOWN : {}));
  expect(lengthOf(longestOf(gapsIn(probes)))).toBeCloseTo(0.1);
});

it("an outage that outlasts the probes is unfinished, and ends with the last probe that was due", () => {
  const gap = longestOf(gapsIn(probesOf(10, ({ at }) => (at > 7 ? TIMEOUT : {}))));
  expect([lengthOf(gap), gap.isUnfinished]).toEqual([expect.closeTo(3, 1), true]);
});

it("each fault has the longest gap until the next fault", () => {
  const probes = probesOf(20, ({ at }) => (at > 5.5 && at < 9 ? DOWN : {}));
  const outages = outagesByFaults(gapsIn(probes), faultsOf([1, 2], [5, 6], [7, 8]));
  expect(outages.map(lengthOf)).toEqual([0.03, 1.5, 3.5].map((length) => expect.closeTo(length, 1)));
});

it("a recovery lasts until the last node serves the last kind", () => {
  const probes = probesOf(20, ({ at, f, node }) =>
    node === "n1" && at > 2 && at < (f === "write" ? 8 : 6) ? DOWN : {},
  );
  const [recovery] = recoveriesIn(probes, faultsOf([2, 5]));
  expect(recovery).toMatchObject({ node: "n1", kind: "write", isUnfinished: false });
  expect(lengthOf(recovery)).toBeCloseTo(3, 0.8);
  expect(recoveriesIn(probes, faultsOf([2, 5], [7, 9]))[0]).toMatchObject({ isInterrupted: true });
});

it("a node that serves only as the leader has recovered once it responds", () => {
  const probes = probesOf(20, ({ at, node }) => {
    if (node === "n1" && at > 2 && at < 6) return TIMEOUT;
    return node === (at < 2 ? "n1" : "n2") ? {} : { error: "not the leader" };
  });
  expect(recoveriesIn(probes, faultsOf([2, 5])).map(lengthOf)).toEqual([expect.closeTo(1, 0.8)]);
});

it("probes that never succeeded without a fault show nothing", () => {
  const probes = probesOf(10, ({ at, f }) => (f === "write" && at < 5 ? DOWN : {}));
  expect(whyUnprobed(probes, faultsOf([2, 3]))).toContain("no probe write succeeded");
  expect(whyUnprobed(probes, faultsOf([6, 7]))).toBeUndefined();
});
