import * as fc from "fast-check";
import { expect, it } from "vitest";
import { counterexample } from "./counterexample.ts";
import { type Certified, contradictory } from "./verifier.ts";

/** Two events for each operation, in any order that has its question first; writes and reads of one register. */
const operations = fc
  .shuffledSubarray([0, 0, 1, 1, 2, 2, 3, 3, 4, 4], { minLength: 10 })
  .chain((owners) =>
    fc.tuple(fc.constant(owners), fc.array(fc.integer({ min: -3, max: 3 }), { minLength: 5, maxLength: 5 })),
  )
  .map(([owners, acts]) =>
    acts.map((act, owner): Certified => {
      const [invoked, completed] = owners.flatMap((other, event) => (other === owner ? [event] : []));
      const step = act > 0 ? (["write", "x", act] as const) : (["read", "x", -act] as const);
      return { invoked: invoked!, completed: completed!, steps: [step] };
    }),
  );

it("puts every instant between question and answer, from left to right", async () => {
  let drawn = 0;
  await fc.assert(
    fc.property(operations, (all) => {
      fc.pre(contradictory(all));
      const named = all.map((operation, i) => ({ ...operation, name: `operation ${i}` }));
      const text = counterexample({ guarantee: "", order: "time", operations: named }, "a")?.text ?? "";
      for (const order of text.split("</svg>").slice(0, -1)) {
        const instants: number[] = [];
        for (const row of order.split("<rect").slice(1)) {
          const [, from, width] = /x="(\d+)" y="\d+" width="(\d+)"/.exec(row) ?? [];
          const [, at, place] = /cx="(\d+)".*<text[^>]*>(\d+)</.exec(row) ?? [];
          if (at === undefined) continue;
          expect(Number(at)).toBeGreaterThanOrEqual(Number(from));
          expect(Number(at)).toBeLessThanOrEqual(Number(from) + Number(width));
          instants[Number(place) - 1] = Number(at);
        }
        expect(instants).toEqual([...instants].sort((a, b) => a - b));
        drawn += instants.length;
      }
    }),
    { seed: 3, numRuns: 200 },
  );
  expect(drawn).toBeGreaterThan(200);
});

it("names what a list differs from once", () => {
  const certificate = {
    guarantee: "",
    order: "revision",
    operations: [
      { name: "an append", invoked: 0, completed: 1, steps: [["append", "the watch's share", "put x"]] },
      { name: "a watch", invoked: 2, completed: 3, steps: [["list", "the watch's share", []]] },
    ],
  } as const;
  expect(counterexample(certificate, "a")?.text.replaceAll("&#39;", "'")).toMatch(
    /a watch: it listed nothing as the watch's share, but that is "?put x"?\./,
  );
});

it("says of a read that found two values that no moment shows both", () => {
  const write = {
    name: "grant",
    invoked: 0,
    completed: 1,
    steps: [["write", "the lease", "alive"]],
  } as const;
  const both = [
    ["read", "the lease", "alive"],
    ["read", "the lease", "ended"],
  ] as const;
  const read = { name: "read", invoked: 2, completed: 3, steps: both };
  const told = (steps: typeof read.steps | readonly [(typeof both)[1]]): string =>
    counterexample({ guarantee: "", order: "time", operations: [write, { ...read, steps }] }, "a")?.text ??
    "";
  expect(told(both)).toContain("it found the lease to be alive and to be ended, which no moment can show.");
  expect(told([both[1]])).toContain("it found the lease to be ended, but the lease is alive.");
});

it("tells the state only where no words say why an operation does not fit", () => {
  const put = { name: "put", invoked: 0, completed: 1, steps: [["write", "x", 1]] } as const;
  const watch = { name: "watch", invoked: 2, completed: 3, steps: [["read", "x", 2]] } as const;
  const told = (objection?: string): string => {
    const operations = [put, { ...watch, ...(objection === undefined ? {} : { objection }) }];
    return counterexample({ guarantee: "", order: "revision", operations }, "a")?.text ?? "";
  };
  expect(told()).toContain("After the first, x is 1, and nothing can come next");
  expect(told("it was told twice.")).toContain("After the first, nothing can come next");
});
