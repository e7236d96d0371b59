import { expect, it } from "vitest";
import { real } from "../../systems/raftkv/explain/testdata/stories.ts";
import { renderReport } from "./run.ts";

it("counts the cut by which recovery is tested among the faults", async () => {
  const line = async (...functions: string[]) => {
    const script = functions.map((f, i) => ({ at: 2 + i, f, value: null }));
    const report = await renderReport(await real({ nodes: 3, seed: 1, faults: [], script }), { repeat: "" });
    return /a script of [^<]*/.exec(report)?.[0];
  };
  expect(await line("heal-core", "heal-all")).toContain("; faults: a partition to test recovery;");
  expect(await line("heal-all")).toContain("; no faults;");
});

it("says so if a campaign has stored a simulated run without its messages", async () => {
  const run = { ...(await real({ nodes: 3, seed: 1, faults: [], duration: 1 })), messages: [] };
  const campaign = { name: "suite n", path: "suites/n/1", store: "store", own: "set/a" };
  expect(await renderReport(run, { repeat: "", campaign })).toContain("stored without its messages");
  expect(await renderReport(run, { repeat: "" })).not.toContain("stored without its messages");
});

it("counts all violations, and not their stored examples", async () => {
  const run = await real({ nodes: 3, seed: 1, faults: [], duration: 1 });
  const anomalies = [{ name: "lost write", guarantee: "durability", explanation: "", witness: [] }];
  const evidence = { anomalies: { "lost write": 22 } };
  const verdicts = [
    { checker: "durability", validity: "invalid", reason: "", checked: 30, anomalies, evidence },
  ];
  const report = await renderReport(
    { ...run, result: { ...run.result, verdicts } },
    { repeat: "", isBrief: true },
  );
  expect(report).toMatch(/<summary>durability: lost write \(22\).*only examples/s);
});

it("says why a shrunk run has another seed than its original", async () => {
  const run = await real({ nodes: 3, seed: 1, faults: [], duration: 1 });
  const report = (original: string) =>
    renderReport(run, { repeat: "", isBrief: true, related: { store: "store", own: "set/b", original } });
  expect(await report("set/a-seed12")).toContain("The original run has seed 12.");
  expect(await report("set/a-seed1-2")).not.toContain("The original run has seed");
});
