import { expect, it } from "vitest";
import { metrics } from "../../../../src/metrics/table.ts";
import { calibrations } from "./calibrations.ts";

it("every metric has a calibration", () => {
  const calibrated = new Set(calibrations.flatMap((each) => each.metrics));
  expect(metrics.map(({ name }) => name).filter((name) => !calibrated.has(name))).toEqual([]);
});
