import { expect, it } from "vitest";
import { SECOND } from "../../core/runtime/runtime.ts";
import { historyOf, type Request, type Response, steady } from "../../core/timeline/testing/model-server.ts";
import { figuresOfRun } from "../campaign/suite/figures.ts";

/** The node serves nothing for the first second of a fault that does not say what it does. */
function isBound(later: (request: Request) => Response): boolean {
  const history = historyOf(
    steady(12, 0.05),
    (request) => (request.at < 2 ? {} : request.at < 3 ? { error: "UNAVAILABLE" } : later(request)),
    [
      [2, "start-custom", { nodes: ["n1"] }],
      [8, "heal-custom"],
    ],
  );
  const result = { validity: "valid", verdicts: [], phases: { load: 0, recovery: 12 * SECOND } };
  const { lowerBounds = [] } = figuresOfRun({ plan: { timeout: 5 }, history, trace: [], result } as never);
  return lowerBounds.includes("longest-outage");
}

it.each<[string, boolean, (request: Request) => Response]>([
  ["successes", false, () => ({})],
  ["conflicts", false, ({ at, f }) => (f === "write" && at > 4 ? { error: "conflict" } : {})],
  ["unclear errors", true, ({ at, f }) => (f === "write" && at > 9 ? { error: "E17" } : {})],
  ["the client's errors", true, ({ at }) => (at > 4 && at < 8 ? { error: "no socket", took: 0 } : {})],
  ["those among successes", false, ({ f }) => (f === "write" ? { error: "no socket", took: 0 } : {})],
])("an outage that is followed by %s is a lower bound: %s", (_, expected, later) => {
  expect(isBound(later)).toBe(expected);
});

it.each([
  ["most", 4.5],
  ["a half", 6.5],
])(
  "gives the outage as a range if stalls that may be waits hold %s of the requests of one kind",
  (_, period) => {
    const figuresWith = (took: (at: number) => number) => {
      const history = historyOf(
        steady(70, 0.25, ["n1"], ["look", "order"]),
        ({ at, f }) => (f === "order" ? { took: took(at) } : {}),
        [
          [65, "start-custom", { nodes: ["n1"] }],
          [66, "heal-custom"],
        ],
      );
      const result = { validity: "valid", verdicts: [], phases: { load: 0, recovery: 70 * SECOND } };
      return figuresOfRun({ plan: { timeout: 5 }, history, trace: [], result } as never);
    };
    const stalled = figuresWith(
      (at) => (at > 5 && at < 59 ? Math.max(0, 4.5 - ((at - 5) % period)) : 0) + 0.002,
    );
    expect(stalled.lowerBounds).toEqual(["outage", "longest-outage"]);
    expect(stalled.figures["most-longest-outage"]).toBeGreaterThan(4);
    expect(figuresWith(() => 0.002).lowerBounds).toBeUndefined();
  },
);
