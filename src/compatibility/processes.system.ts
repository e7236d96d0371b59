/** A system of one's own, described as in release 0.1.0, keeps working. */
import { expect, it } from "vitest";
import { runNotebook } from "./testdata/0.1.0/programs/notebook.ts";

it("a System runs in processPlace", async () => {
  const { result } = await runNotebook({ faults: ["kill"], faultInterval: 1, duration: 2, rate: 50 }, 0);
  expect(result).toMatchObject({ validity: "valid", vacuous: false, faults: [{ fault: "kill" }] });
});
