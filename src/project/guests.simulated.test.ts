/** The starter for guests, and the example with libraries from npm, as a newcomer runs them. */
import { beforeAll, describe, expect, it } from "vitest";
import { folder, init } from "./testing/folder.ts";

describe("init guest", () => {
  const { home, cli } = folder();

  it("is valid, and loses writes without its fsync", async () => {
    await init(home, "guest");
    expect(await cli("run --seed 1")).toMatchObject({ status: 0 });
    expect(await cli("run --seed 1 --set bug=true --shrink-budget 0")).toMatchObject({
      status: 1,
      stdout: expect.stringContaining("linearizab"),
    });
  });
});

describe("the Raft libraries from npm", () => {
  const { cli, install, latest } = folder("examples/npm-raft");
  beforeAll(install);

  it.each([
    // The hunt first meets a crash of the library.
    ["liferaft", /Lost write/, "hunt --seed 1 --trials 4 --keep-going"],
    // A hunt may meet its other bug first, whose runs take minutes.
    [
      "skiff",
      // A later write to the register hides that the earlier write is gone for good.
      /Lost write|Stale read/,
      "sweep --faults kill --nodes 3 --rate 10 --duration 10s --fault-interval 1 --seed 1 --trials 30",
    ],
  ])("%s is valid without faults, and a search finds %s", async (system, anomaly, search) => {
    expect(await cli(`run --system ${system} --faults none --seed 1 -d 3s`)).toMatchObject({ status: 0 });
    const { status, stdout, stderr } = await cli(`${search} --system ${system} --jobs 1 --shrink-budget 0`);
    expect(status).toBe(1);
    expect(stdout + stderr).toMatch(anomaly);
    // The call sites are added after the search.
    expect(latest("messages.jsonl")).toContain(`"site":{"file":"${system}.cjs"`);
  });
});
