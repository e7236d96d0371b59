import { expect, it } from "vitest";
import { withProbes } from "../../../core/history/probe-records.ts";
import { SECOND } from "../../../core/runtime/runtime.ts";
import { historyOf, killed, probesOf, TIMEOUT } from "../../../core/timeline/testing/model-server.ts";
import { hasOutageFigure } from "./cell-table.ts";
import { figuresOfCell, figuresOfRun, outageInWords } from "./figures.ts";

/** No node serves for `seconds` from 5 s on. The probes end at 20 s. */
function trialWith(seconds: number, status = "valid") {
  const probes = probesOf(20, ({ at }) => (at > 5 && at < 5 + seconds ? TIMEOUT : {}));
  const history = withProbes(
    historyOf([], () => ({}), killed(["n1"], 5, 6)),
    probes,
  );
  const result = { validity: "valid", verdicts: [], phases: { load: 0, recovery: 20 * SECOND } };
  return {
    status,
    operations: 0,
    faults: [],
    ...figuresOfRun({ plan: { timeout: 5 }, history, trace: [], result } as never),
  } as never;
}

it("gives an outage that has not ended as a lower bound", () => {
  expect(outageInWords(figuresOfCell([trialWith(3)]))).toMatch(/^3\.0 s/);
  expect(outageInWords(figuresOfCell([trialWith(3), trialWith(99)]))).toMatch(/^at least 15/);
});

it("shows no lower bound of an outage beside a failure", () => {
  const isShown = (seconds: number): boolean =>
    hasOutageFigure({ invalid: 1, figures: figuresOfCell([trialWith(seconds, "invalid")]) } as never);
  expect([isShown(1), isShown(99)]).toEqual([true, false]);
});
