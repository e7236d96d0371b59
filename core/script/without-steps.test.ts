import { expect, it } from "vitest";
import { withoutSteps } from "./without-steps.ts";

const withoutFirst = (...scriptSteps) =>
  withoutSteps({ faults: ["pause", "kill"], scriptSteps }, (_, i) => i === 0);

it("keeps the calls of a script whose fault is gone, on the role that the fault hit", () => {
  const rest = [
    { until: "new-leader" },
    { f: "read", on: "old" },
    { heal: "old" },
    { fault: "kill", target: "old" },
  ];
  expect(withoutFirst({ fault: "pause", target: "leader", as: "old" }, ...rest)).toEqual({
    faults: ["kill"],
    scriptSteps: [{ until: "leader" }, { f: "read", on: "leader" }, { fault: "kill", target: "leader" }],
  });
});

it("calls all nodes, and hits none, in place of those that were drawn", () => {
  const rest = [{ f: "read", on: "it" }, { fault: "kill", target: "it" }, { heal: "all" }];
  expect(withoutFirst({ fault: "pause", target: "one", as: "it" }, ...rest)).toEqual({
    faults: [],
    scriptSteps: [{ f: "read", on: "all" }],
  });
});
