import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, expect, it, onTestFinished } from "vitest";
import { testExamples } from "./testing/examples.ts";

testExamples("real");

describe("the example of a system on real machines", () => {
  const plan = { faults: ["kill"], faultInterval: 1, duration: 6, rate: 100, seed: 1 };
  // It imports all the source, which the other examples do not need.
  async function runNotebook(delay: number) {
    const store = mkdtempSync(join(tmpdir(), "faultline-notebook-"));
    onTestFinished(() => rmSync(store, { recursive: true }));
    return (await import("../../examples/notebook.ts")).runNotebook(plan, delay, store);
  }

  it("is valid if it writes before it responds", async () => {
    const { result } = await runNotebook(0);
    expect(result).toMatchObject({ validity: "valid", vacuous: false });
  });

  it("is caught if it responds before it writes", async () => {
    const { result } = await runNotebook(500);
    const found = result.verdicts.filter(({ validity }) => validity === "invalid");
    expect(found.map(({ checker }) => checker)).toContain("linearizable");
  });
});
