import { afterEach, describe, expect, it, vi } from "vitest";
import type { PlanInput } from "../core/plan.ts";
import { systemTest } from "../core/testing/thorough.ts";
import { UsageError } from "../core/usage-error.ts";
import { faults } from "../nemesis/index.ts";
import { parsePlan } from "../systems/plan.ts";
import { assemble, resolveNames } from "./run/assemble.ts";

describe("a plan that cannot be run", () => {
  it.each<[PlanInput, RegExp]>([
    [{ system: "etc" }, /^system etc is unknown; did you mean etcd\?$/],
    [{ place: "moon" }, /^backend moon is unknown; there are simulated, processes, docker, ssh, attached$/],
    [{ faults: ["kill", "kill"] }, /^fault kill is named twice$/],
    [{ faults: ["partition"], nodes: 1 }, /^fault partition needs at least 2 nodes, the plan has 1$/],
    [{ faults: ["reorder"] }, /^fault reorder cannot take effect: .*--set raftkv\.peerTransport=datagram$/],
    [{ target: "leeders" }, /^target leeders is unknown; did you mean leaders\?$/],
    [{ bug: "vote-twise" }, /^bug vote-twise is unknown; did you mean vote-twice\?$/],
  ])("is refused with a word on what can: %o", (input, message) => {
    const attempt = () => assemble(parsePlan(input));
    expect(attempt).toThrow(UsageError);
    expect(attempt).toThrow(message);
  });
});

describe("what can be injected", () => {
  afterEach(() => vi.unstubAllEnvs());

  it("is everything in the simulator but what only real stores or services need", () => {
    const { can, cannot } = resolveNames(parsePlan({})).faultTable();
    const names = faults.map(({ name }) => name);
    const ofServices = faults.filter(({ needs }) => needs.includes("traffic")).map(({ name }) => name);
    const real = [
      ...ofServices,
      "region-outage",
      "region-partition",
      "defragment",
      "defragment-hunt",
      "restore",
      "quota",
      "upgrade",
      "stall",
    ];
    expect(can).toEqual(names.filter((name) => !real.includes(name)));
    expect([...cannot]).toEqual([
      [expect.stringContaining("regions"), ["region-outage", "region-partition"]],
      [expect.stringContaining("services"), ofServices],
      [expect.stringContaining("maintenance"), ["defragment", "defragment-hunt"]],
      ["", ["restore", "quota", "upgrade", "stall"]],
    ]);
  });

  // The backend needs Linux.
  systemTest("and what cannot make up all faults of real members, with what would help", () => {
    vi.stubEnv("PATH", "/nowhere");
    const { can, cannot } = resolveNames(parsePlan({ place: "processes" })).faultTable();
    expect(can).toContain("kill");
    expect([...can, ...[...cannot.values()].flat()].sort()).toEqual(faults.map(({ name }) => name).sort());
    expect(cannot.get("")).toContain("error-reply");
    expect([...cannot].find(([, names]) => names.includes("snapshot"))?.[0]).toContain("admin.snapshot");
    const helped = [...cannot].find(([, names]) => names.includes("delay"));
    expect(helped?.[0]).toMatch(/(need root|need privileges|is missing): \w/);
  });

  it("is nothing where there is no Docker daemon, which the message says how to start", () => {
    vi.stubEnv("DOCKER_HOST", "unix:///nowhere/docker.sock");
    const attempt = () => resolveNames(parsePlan({ place: "docker" })).faultTable();
    expect(attempt).toThrow(UsageError);
    expect(attempt).toThrow(
      /^backend docker: no Docker daemon responds at unix:\/\/\/nowhere\/docker\.sock \(.*\): /,
    );
  });
});
