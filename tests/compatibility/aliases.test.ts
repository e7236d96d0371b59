/** A name that was replaced by a better one still does the same. */
import { assemble, disksOf, linksOf, parsePlan, run, spanFault } from "faultline";
import { expect, it } from "vitest";

type Begin = Parameters<typeof spanFault>[0]["begin"];

async function runWith(begin: Begin, sink: object) {
  const test = assemble(
    parsePlan({ nodes: 3, duration: 2, rate: 20, faults: [], faultInterval: 0.5, seed: 1 }),
  );
  const needs = ["links", "disks"] as const;
  const fault = spanFault({ name: "own", summary: "", colour: "red", needs, draw: () => ({}), begin });
  return (await run({ ...test, faults: [fault] }, { record() {}, messages: false, ...sink })).result;
}

it("spoil, bites and judging are inject, hits and onChecking", async () => {
  const called: string[] = [];
  const slow = { kind: "slow", latency: 1_000_000 } as const;
  const released = await runWith(
    async ({ can }) => {
      const cut = await can.links!.spoil([["n1", "n2"]], { cut: true });
      await can.disks!.spoil("n1", slow);
      return { evidence: {}, heal: async () => ({ evidence: await cut.heal(), bites: 2 }) };
    },
    { judging: () => called.push("judging") },
  );
  const current = await runWith(
    async (cluster) => {
      const cut = await linksOf(cluster).inject([["n1", "n2"]], { cut: true });
      await disksOf(cluster).inject("n1", slow);
      return { evidence: {}, heal: async () => ({ evidence: await cut.heal(), hits: 2 }) } as never;
    },
    { onChecking: () => called.push("onChecking") },
  );
  const { starts } = current.faults[0]!;
  expect(starts).toBeGreaterThan(0);
  expect(current.faults).toMatchObject([{ hits: 2 * starts, bites: 2 * starts }]);
  expect(released).toEqual(current);
  expect(called).toEqual(["judging", "onChecking"]);
});
