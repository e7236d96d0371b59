/** A finding is shrunk, and its cause looked for, only on its first night. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { CommandLine } from "../cli/testing/command-line.ts";

it("keeps the cause of an ongoing finding, and its moments as long as the run is the same", async () => {
  const cwd = mkdtempSync(join(tmpdir(), "faultline-cause-"));
  const commandLine = new CommandLine();
  onTestFinished(() => commandLine.close().then(() => rmSync(cwd, { recursive: true })));
  const base = {
    ...{ workload: "register", nodes: 3, duration: 30, timeout: 0.5, bug: "read-without-quorum" },
    ...{ faults: ["partition"], faultInterval: 2.5 },
  };
  async function night(seed: number) {
    writeFileSync(
      join(cwd, "suite.json"),
      JSON.stringify({ name: "reads", matrices: [{ name: "one", seeds: 1, base }] }),
    );
    const { code, out } = await commandLine.run(
      `suite suite.json --jobs 1 --seed ${seed} --json`.split(" "),
      { cwd },
    );
    const [{ id, state, shrunk }] = JSON.parse(out).tracked;
    const page = readFileSync(join(cwd, shrunk.report), "utf8");
    return {
      id,
      code,
      state,
      faults: /id="cause".*?<ul>(.*?)<\/ul>/s.exec(page)?.[1],
      hasMoments: page.includes("When it became inevitable"),
    };
  }
  const first = await night(3);
  expect(first).toMatchObject({
    code: 1,
    state: "new",
    faults: expect.stringContaining("partition"),
    hasMoments: true,
  });
  expect(await night(0)).toEqual({ ...first, state: "ongoing" });

  // As after a change of the code.
  const record = join(cwd, "store/findings", `${first.id}.json`);
  writeFileSync(record, readFileSync(record, "utf8").replace('"traceHash":"', "$&other"));
  expect(await night(0)).toEqual({ ...first, state: "ongoing", hasMoments: false });
});
