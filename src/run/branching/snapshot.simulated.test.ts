import { spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { afterAll, beforeAll, describe, expect, it, vi } from "vitest";
import { program } from "../../../cluster/installation.ts";
import { liveThreads, treeOf } from "../../../cluster/proc.ts";
import { lacksSnapshots } from "../../../cluster/simulator/linux/snapshot/rewind.ts";
import type { PlanInput } from "../../../core/plan.ts";
import { fromStart, type Test } from "../../../core/runner/run.ts";
import type { Project } from "../../project/config.ts";
import { loadProject } from "../../project/load.ts";
import { freshTest } from "../assemble.ts";
import { resolveAll } from "../resolve.ts";
import { digestOf } from "./measured.ts";
import { Snapshot } from "./snapshot.ts";

const FOLDER = fileURLToPath(new URL("testdata/stateful", import.meta.url));
const sources = { configFile: join(FOLDER, "faultline.config.mjs") };
const SINK = { record() {}, messages: false };
const step = (at: number) => ({ at, thread: 0, f: "step" });

describe.skipIf(lacksSnapshots())("a snapshot of a Linux program", () => {
  const home = process.cwd();
  let project: Project;
  let snapshot: Snapshot;

  function testOf(input: PlanInput): Promise<Test<unknown>> {
    return freshTest(resolveAll({ faults: [], script: [step(1), step(2)], bootSeed: 1, ...input }, project));
  }

  beforeAll(async () => {
    process.chdir(FOLDER);
    project = await loadProject(sources);
    snapshot = new Snapshot({ sources, plan: (await testOf({})).plan });
  });

  afterAll(() => {
    snapshot.close();
    process.chdir(home);
  });

  it.each([
    ["a first branch", undefined],
    ["a process that is reset in place", undefined],
    ["a kill", "kill"],
    ["a process that is made again, and a power loss", "power"],
    ["files that were lost", undefined],
  ])("has the trace of the run from the start with %s", async (name, fault) => {
    const restart = [
      { at: 2.5, f: `start-${fault}`, value: { target: "api-1" } },
      { at: 3, f: `heal-${fault}` },
    ];
    const faulty = fault && { faults: [fault], script: [step(1), step(2), ...restart, step(5)] };
    const test = await testOf({ seed: name.length, ...faulty });
    const branch = await snapshot.run(test, SINK);
    const full = await fromStart(test, SINK);
    expect(full.history.succeeded).toBe(fault ? 3 : 2);
    expect(branch.history.events).toEqual(full.history.events);
    expect(digestOf(branch)).toBe(digestOf(full));
  });

  it.each([
    ["a file of the project", "edit", "server.py"],
    ["a file of a client", "tidy", "no-such-notes.txt"],
  ])("notices a change of %s, before the next branch begins", async (_, f, file) => {
    const changing = await testOf({ script: [{ at: 1, thread: 0, f }] });
    if (f === "tidy") snapshot = new Snapshot({ sources, plan: (await testOf({})).plan });
    expect((await snapshot.run(changing, SINK)).history.succeeded).toBe(1);
    await expect(snapshot.run(await testOf({}), SINK)).rejects.toMatchObject({
      message: expect.stringContaining(file),
      wasRunning: false,
    });
  });

  it("leaves no process after SIGKILL", async () => {
    const { plan } = await testOf({});
    const script = `
      const { Snapshot } = await import(${JSON.stringify(program("src/run/branching/snapshot"))});
      const trunk = ${JSON.stringify({ sources, plan })};
      await new Snapshot(trunk).run(trunk, { record() {} });
      console.log("ready");
      setInterval(() => {}, 1000);`;
    const parent = spawn(process.execPath, ["--input-type=module", "-e", script]);
    await once(parent.stdout, "data");
    const all = treeOf(parent.pid as number);
    parent.kill("SIGKILL");
    // The holder, its saved pages, the sandbox and the program.
    expect(all.length).toBeGreaterThan(6);
    await vi.waitFor(() => expect(all.flatMap(liveThreads)).toEqual([]), 60_000);
  });
});
