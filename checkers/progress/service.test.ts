import fc from "fast-check";
import { describe, expect, it } from "vitest";
import { History } from "../../core/history/history.ts";
import type { Op } from "../../core/history/op.ts";
import { Service } from "./service.ts";

type Asked = readonly [at: number, took: number, type: "ok" | "fail" | "info", node: "n1" | "n2"];

/** A history of one process per operation. */
function historyOf(asked: readonly Asked[]): History {
  const events = asked
    .flatMap(([at, took, type, node], process) => [
      { time: at, process, type: "invoke", node },
      { time: at + took, process, type, node, ...(type === "ok" ? {} : { error: "no" }) },
    ])
    // An invocation goes before what ends at the same moment, its own end after it.
    .map((event, position) => ({ event, position }))
    .sort((a, b) => a.event.time - b.event.time || a.position - b.position)
    .map(({ event }, index) => ({ index, f: "read", value: null, ...event }));
  return new History(events as unknown as Op[]);
}

describe("service", () => {
  it("is back with the first success that was asked for later", () => {
    const service = new Service(
      historyOf([
        [0, 90, "ok", "n1"],
        [10, 5, "fail", "n1"],
        [20, 40, "ok", "n2"],
        [30, 10, "ok", "n2"],
      ]),
    );
    expect(service.after(5)).toBe(40);
    expect(service.after(30)).toBe(40);
    expect(service.after(31)).toBe(Number.POSITIVE_INFINITY);
    expect(service.waitEverywhereFrom(0).most).toBe(90);
    expect(service.waitEverywhereFrom(1).most).toBe(Number.POSITIVE_INFINITY);
  });

  it("is what a look at every operation says", () => {
    const asked = fc.tuple(
      fc.nat(50),
      fc.nat(50),
      fc.constantFrom("ok" as const, "fail" as const, "info" as const),
      fc.constantFrom("n1" as const, "n2" as const),
    );
    fc.assert(
      fc.property(fc.array(asked, { maxLength: 12 }), fc.nat(60), (all, time) => {
        const service = new Service(historyOf(all));
        const answers = (node?: string): number =>
          Math.min(
            ...all
              .filter(([at, , type, by]) => type === "ok" && at >= time && (node ?? by) === by)
              .map(([at, took]) => at + took),
          );
        expect(service.after(time)).toBe(answers());
        const serving = new Set(all.filter(([, , type]) => type === "ok").map(([, , , node]) => node));
        expect(time + service.waitEverywhereFrom(time).most).toBe(
          Math.max(answers(), ...[...serving].map(answers)),
        );
      }),
    );
  });
});
