import { expect, it } from "vitest";
import { parse } from "../plan.ts";
import { CLIENTS, longestRoundTripMs, RegionOptions, regionsOf, withFewerNodes } from "./regions.ts";

const roundTripMs = { us: { us: 2, eu: 80, ap: 200, mars: 2_000 }, ap: { eu: 300 } };

it("repeats the lists, reads the matrix in both directions, and ignores regions that nothing is in", () => {
  const plan = { regions: { nodes: ["us", "eu"], clients: ["ap", "ap", "us"], roundTripMs } };
  const regions = regionsOf(plan, ["n1", "n2", "n3", "n4"]);
  const ms = (a: string, b: string) => Number(regions?.roundTrip(a, b)) / 1e6;
  expect(regions?.nodesIn("us")).toEqual(["n1", "n3"]);
  expect([ms("n1", "n2"), ms("n2", "n1"), ms("n1", "n3"), ms("n2", "n4"), ms("n1", "n1")]).toEqual([
    80, 80, 2, 0, 0,
  ]);
  expect([ms(CLIENTS, "n1"), ms("n2", CLIENTS), ms(CLIENTS, "n3"), ms("n1", "lin-kv")]).toEqual([
    200, 300, 2, 0,
  ]);
  expect(longestRoundTripMs(plan)).toBe(300);
});

it.each([
  [{ nodes: [] }, "nodes: "],
  [{ nodes: ["us", "us"] }, "nodes: everything is in us; use at least two regions"],
  [{ nodes: ["us", "e.u"] }, 'nodes.1: "e.u" is not a region name'],
  [{ nodes: ["us", "constructor"], roundTripMs }, "no round trip between us and constructor"],
  [
    { roundTripMs: undefined },
    "roundTripMs: expected milliseconds; write a number for all pairs, or a matrix",
  ],
  [{ roundTripMs: [[0, 80]] }, "roundTripMs: expected milliseconds"],
  [{ roundTripMs: { us: 80 } }, "row us is not a map of regions"],
  [{ roundTripMs: { us: { eu: "80ms" } } }, 'us.eu is "80ms", not a number'],
  [{ roundTripMs: -1 }, "roundTripMs: -1 is out of range; a round trip is 0 to 2000 ms"],
  [{ roundTripMs: { us: { eu: 9_000 } } }, "roundTripMs.us.eu: 9000 is out of range"],
  [{ roundTripMs: { us: { eu: 80 }, eu: { us: 90 } } }, "roundTripMs.us.eu: is 80, but eu.us is 90"],
  [
    { roundTripMs: { us: { ue: 80 } } },
    "add regions.roundTripMs.us.eu, or check the spelling: nothing is in ue",
  ],
])("refuses %j", (wrong, message) => {
  expect(() => parse(RegionOptions, { nodes: ["us", "eu"], roundTripMs: 80, ...wrong }, "plan")).toThrow(
    message,
  );
});

it("shrinks a cluster without losing a region, and comes to an end", () => {
  const smaller = (nodes: number, list: string) => {
    const plan = withFewerNodes({ nodes, regions: { nodes: [...list], roundTripMs: 1 } }, 3);
    expect(withFewerNodes(plan, 3)).toBe(plan);
    return `${plan.nodes} ${plan.regions.nodes.join("")}`;
  };
  expect([smaller(5, "abc"), smaller(5, "aabbc"), smaller(5, "aabcd"), smaller(2, "ab")]).toEqual([
    "3 abc",
    "3 abc",
    "4 abcd",
    "2 ab",
  ]);
});
