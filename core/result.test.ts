import { describe, expect, it } from "vitest";
import { ineffectiveFaults } from "./result.ts";

const counted = (fault: string, starts: number, hits: number) => ({
  faults: [{ fault, colour: "#000", starts, hits }],
});

describe("faults that make several runs vacuous", () => {
  const onlyPause = [counted("kill", 0, 0), counted("pause", 1, 1)];

  it("are those that took effect in no run", () => {
    const runs = [counted("kill", 2, 0), counted("kill", 1, 1), counted("pause", 3, 0)];
    expect(ineffectiveFaults(runs, { swarm: true })).toEqual(["pause"]);
  });

  it("include those that were asked for and never started, or never drawn", () => {
    expect(ineffectiveFaults(onlyPause, {})).toEqual(["kill"]);
    expect(ineffectiveFaults(onlyPause, { swarm: true, faults: ["kill", "pause", "clock"] })).toEqual([
      "kill",
      "clock",
    ]);
  });

  it("do not include those that a swarm drew by itself, or a script left out, and that never started", () => {
    expect(ineffectiveFaults(onlyPause, { swarm: true })).toEqual([]);
    expect(ineffectiveFaults(onlyPause, { faults: ["kill", "pause"], script: [] })).toEqual([]);
  });

  it("are all if none was ever started", () => {
    expect(ineffectiveFaults([counted("kill", 0, 0)], { swarm: true })).toEqual(["kill"]);
    expect(ineffectiveFaults([{ faults: [] }], {})).toEqual([]);
  });
});
