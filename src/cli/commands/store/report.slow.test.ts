import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join, relative } from "node:path";
import { afterAll, expect, it } from "vitest";
import { inProcess } from "../../testing/in-process.ts";

const home = mkdtempSync(join(tmpdir(), "faultline-report-"));
afterAll(() => rmSync(home, { recursive: true }));
const call = (line: string) => inProcess(line.split(" "), home);
const latest = (store: string): string => readFileSync(join(home, store, "latest/report.html"), "utf8");

const base = { workload: "register", nodes: 1, rate: 5, duration: 1, faults: [] };

it.each([
  ["suite", { matrices: [{ name: "calm" }] }],
  ["tune", { question: "Which rate?", vary: { rate: [5, 6] }, metrics: ["latency"], seeds: 2 }],
])(
  "after %s, the newest report links to the whole result, and report offers that result",
  async (command, own) => {
    writeFileSync(join(home, `${command}.json`), JSON.stringify({ name: "few", base, ...own }));
    const { out } = await call(`${command} ${command}.json --jobs 1 --store ${command}`);
    const directory = dirname(/^ {2}Report +(.*)/m.exec(out)?.[1] ?? "");
    expect(latest(command)).toContain(`data-campaign="${relative(command, directory)}"`);
    expect((await call(`report --store ${command}`)).err).toContain(`npx faultline report ${directory}\n`);
  },
);

it("keeps the fix of a scenario in its report, also when the report is written again", async () => {
  const { code, out } = await call("repro watch-gap --only broken --store fix");
  const [, fix = "none"] = /^ {2}Fix +([\w ]+)/m.exec(out) ?? [];
  expect([code, latest("fix").includes(fix)]).toEqual([0, true]);
  rmSync(join(home, "fix/latest/report.html"));
  expect((await call("report --store fix")).err).not.toContain("is part of");
  expect(latest("fix")).toContain(fix);
});
