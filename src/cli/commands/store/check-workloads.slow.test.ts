/** Histories of Faultline's own workloads, checked again from their files. */
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { oneIn } from "../../../../core/testing/thorough.ts";
import quorum from "../../../../examples/starter-simulated/system.ts";
import { workloads } from "../../../../workloads/index.ts";
import { projectOf } from "../../../project/config.ts";
import { runPlan } from "../../../run/run-plan.ts";
import { runInMemory } from "../../../run/stored-run.ts";
import { faultline, fileWith, folderWith, jsonLines } from "../../testing/history-commands.ts";

describe("check --workload", () => {
  const names = workloads.map(({ name }) => name).filter((name) => name !== "none");

  it.each(oneIn(4, names))("gives a journal of %s the verdicts of its run", async (workload) => {
    const plan = { workload, nodes: 3, duration: 2, rate: 30, faults: [], seed: 1 };
    const { history, result } = await runInMemory(plan, projectOf({}, "test"));
    const { code, text } = await faultline(
      "check",
      fileWith(jsonLines(history.events)),
      "-w",
      workload,
      "--json",
    );
    expect(code, text).toBeLessThan(254);
    const { verdicts } = JSON.parse(text);
    expect(verdicts).not.toEqual([]);
    for (const { checker, validity } of verdicts)
      expect(result.verdicts).toContainEqual(expect.objectContaining({ checker, validity }));
  });

  it("refuses values that are not the workload's", async () => {
    const read = { process: 0, f: "read" };
    const file = fileWith(
      jsonLines([
        { ...read, type: "invoke" },
        { ...read, type: "ok", value: 3 },
      ]),
    );
    expect(await faultline("check", file, "-w", "bank")).toEqual({
      code: 254,
      text: expect.stringContaining("read answers 3, where workload bank has"),
    });
  });
});

describe("an exported run", () => {
  async function exported(plan: object) {
    const store = folderWith();
    await runPlan({ seed: 1, ...plan }, { store });
    const file = join(store, "exported.edn");
    const { text } = await faultline("export", store, "-o", file);
    return { warning: text, run: await faultline("check", store), file: await faultline("check", file) };
  }
  const write = { f: "write", key: "x", value: 1 };

  it.each([
    [
      "a script that repeats a value",
      { workload: "register", script: [write, write, { f: "read", key: "x" }] },
    ],
    ["a store with initial data", { workload: "kv", duration: 1, faults: [], initialData: "100kB" }],
  ])("has the verdict and the omissions of %s", async (_, plan) => {
    const { warning, run, file } = await exported(plan);
    const repeats = ({ text }: typeof run): boolean => text.includes("cannot be told apart");
    expect([warning, run.code, file.code, repeats(file)]).toEqual(["", 0, 0, repeats(run)]);
  });

  it("names the failed check that it cannot carry, when it is written and when it is checked", async () => {
    const { warning, run, file } = await exported({ script: [write, { f: "read", key: "x", expect: 2 }] });
    expect([run.code, file.code]).toEqual([1, 0]);
    expect(warning).toContain("cannot carry: expectations (invalid)");
    expect(file.text).toMatch(/Not checked +expectations \(it was invalid in the exported run/);
  });
});

describe("a stored run of a system whose code is not at hand", () => {
  it.each([
    [false, 0],
    [true, 1],
  ])("is checked, exported and reported (bug: %s)", async (bug, code) => {
    const store = folderWith();
    const plan = { duration: 5, rate: 50, faults: ["partition"], faultInterval: 1, seed: 1 };
    await runPlan({ system: quorum, options: { bug }, ...plan }, { store });
    expect((await faultline("check", store)).code).toBe(code);
    const exported = join(store, "exported.edn");
    await faultline("export", store, "-o", exported);
    expect(await faultline("check", exported)).toEqual({
      code,
      text: expect.stringContaining("workload register"),
    });
    expect(await faultline("report", store)).toEqual({
      code: 0,
      text: expect.stringContaining("report.html"),
    });
  });
});
