import { expect, it } from "vitest";
import { SECOND } from "../../../core/runtime/runtime.ts";
import { historyOf, killed, steady, TIMEOUT } from "../../../core/timeline/testing/model-server.ts";
import { hasOutageFigure } from "./cell-table.ts";
import { figuresOfCell, figuresOfRun, outageInWords } from "./figures.ts";

/** The node is down for `seconds` from 5 s on. If its clients hang, they send nothing after the first half second. */
function trialWith(seconds: number, hangs = false, status = "valid") {
  const isDown = (at: number): boolean => at > 5 && at < 5 + seconds;
  const history = historyOf(
    steady(20, 0.05).filter(({ at }) => !hangs || at < 5.5 || at > 10.5),
    ({ at }) => (isDown(at) ? (hangs ? TIMEOUT : { error: "UNAVAILABLE" }) : {}),
    killed(["n1"], 5, 5 + seconds),
  );
  const result = { validity: "valid", verdicts: [], phases: { load: 0, recovery: 20 * SECOND } };
  return {
    status,
    operations: 0,
    faults: [],
    ...figuresOfRun({ history, trace: [], result } as never),
  } as never;
}

it("gives only what the requests prove of a rough outage", () => {
  expect(outageInWords(figuresOfCell([trialWith(3)]))).toMatch(/^3\.0 s/);
  expect(outageInWords(figuresOfCell([trialWith(1, true)]))).toMatch(/^at least 4\d\d ms/);
  expect(outageInWords(figuresOfCell([trialWith(3), trialWith(1, true)]))).toMatch(/^at least 3\.0 s/);
});

it("shows no lower bound of an outage beside a failure", () => {
  const isShown = (hangs: boolean): boolean =>
    hasOutageFigure({ invalid: 1, figures: figuresOfCell([trialWith(1, hangs, "invalid")]) } as never);
  expect([isShown(false), isShown(true)]).toEqual([true, false]);
});
