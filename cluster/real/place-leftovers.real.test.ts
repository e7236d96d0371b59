/** Places of real members: what is left of a run there. */

import { spawn } from "node:child_process";
import fs from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import type { Place } from "../../core/place.ts";
import { MAIN } from "../../src/cli/testing/main.ts";
import { parsePlan } from "../../systems/plan.ts";
import type { KvApi } from "../../workloads/etcd/client/api.ts";
import { readProc } from "../proc.ts";
import { isKept } from "./host/mark.ts";
import { machineWithoutRuns, tracesOf, wallClock } from "./testdata/traces.ts";
import { base, places } from "./testing/places.ts";

const home = fs.mkdtempSync(join(tmpdir(), "faultline-place-"));
afterAll(() => fs.rmSync(home, { recursive: true }));

/** The mark of the run whose tester this is: its reaper was given it. */
function markOf(tester: number): string | undefined {
  const children = readProc(tester, `task/${tester}/children`).split(" ").filter(Boolean);
  const commands = children.map((child) => readProc(Number(child), "cmdline").replaceAll("\0", " "));
  return /\/reaper\.js (\w+) /.exec(commands.join("\n"))?.[1];
}

describe.each(places)("nothing is left behind at place $name", ({ name }) => {
  const words = [
    "run",
    "--place",
    name,
    "-w",
    "register",
    "-f",
    "pause,power,delay",
    "--fault-interval",
    "1s",
  ];
  const sizes = ["-n", "3", "-d", "60s", "--rate", "5", "--seed", "1"];
  let before: string;
  let clock: number;

  beforeAll(() => {
    before = machineWithoutRuns();
    clock = wallClock();
  });
  afterAll(() => {
    expect(machineWithoutRuns()).toBe(before);
    expect(Math.abs(wallClock() - clock)).toBeLessThan(1_000);
  });

  async function tester() {
    const child = spawn(process.execPath, [...MAIN, ...words, ...sizes], {
      cwd: home,
      stdio: "ignore",
    });
    let mark: string | undefined;
    while (mark === undefined) {
      await new Promise((resolve) => setTimeout(resolve, 10));
      mark = markOf(child.pid as number);
    }
    const ended = new Promise((resolve) => child.once("exit", resolve));
    const reaped = async (): Promise<void> => {
      while (isKept(mark)) await new Promise((resolve) => setTimeout(resolve, 200));
    };
    return { child, mark, ended, reaped };
  }

  // Before the members are started, while they are, and with some of them frozen and cut off.
  it.each([0, 100, 400, 1000, 1500, 2000, 3000, 8000])(
    "by a tester that is killed %d ms after it has a reaper",
    async (delay) => {
      const { child, mark, ended, reaped } = await tester();
      await new Promise((resolve) => setTimeout(resolve, delay));
      child.kill("SIGKILL");
      await ended;
      await reaped();
      expect(tracesOf(mark)).toEqual([]);
    },
  );

  it("by one that is told to end", async () => {
    const { child, mark, ended, reaped } = await tester();
    await new Promise((resolve) => setTimeout(resolve, 4_000));
    child.kill("SIGTERM");
    expect(await ended).toBe(143);
    await reaped();
    expect(tracesOf(mark)).toEqual([]);
  });

  it("of a cluster beside another, which is not disturbed", async () => {
    const place = places.find((each) => each.name === name) as Place<KvApi>;
    const plan = parsePlan({ ...base, place: name, nodes: 1 });
    const watch = (directory: string) => ({ messages: false, remains: join(home, name + directory) });
    const [one, two] = await Promise.all([place.boot(plan, watch("one")), place.boot(plan, watch("two"))]);
    await two.close(false);
    const api = one.cluster.api("n1");
    await api.request({ kind: "put", key: "still", value: "here" });
    api.close();
    await one.close(false);
  });
});
