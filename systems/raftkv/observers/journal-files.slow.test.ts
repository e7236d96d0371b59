import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import type { Verdict } from "../../../core/checker.ts";
import { draws } from "../../../core/testing/thorough.ts";
import { checkJournals } from "../../../protocols/raft/journal/journals.ts";
import { lineOf } from "../live/journal-line.ts";
import { build, heal, type Setup, setups, steps, takeStep } from "../raft/testing/schedule.ts";

type Files = Map<string, string[]>;

/** The lines that each node of a cluster writes under a schedule. `timeOf` plays the nodes' clocks. */
function written(
  setup: Setup,
  numbers: readonly number[],
  timeOf = (_member: number, step: number) => step,
): Files {
  const files: Files = new Map();
  let step = 0;
  const processes = new Map<number, number>();
  const cluster = build(setup, (member, record, n) => {
    if (n === 0) processes.set(member, step);
    const line = lineOf(record, processes.get(member) ?? 0, n, timeOf(member, step++));
    files.getOrInsert(`n${member}`, []).push(line);
  });
  try {
    for (const number of numbers) takeStep(cluster, number);
    if (setup.bug === "") heal(cluster);
  } catch (error) {
    // A core with a bug may crash on what it has done to its log.
    if (setup.bug === "") throw error;
  }
  return files;
}

function verdictOn(files: Files): Verdict {
  const stretches = new Map([...files].map(([node, lines]) => [node, [{ text: lines.join("") }]]));
  return checkJournals({ stretches, began: 0, duration: 1e12 }).verdicts[0] as Verdict;
}

/** For each node, how its clock goes. At a rate of 0, its whole journal is read at one moment. */
const clocks = fc.array(fc.tuple(fc.nat(3_000), fc.constantFrom(0, 0.3, 1, 1, 3)), {
  minLength: 8,
  maxLength: 8,
});
/** A node, where a cut begins as a share of its journal, and how many lines it takes. */
const cuts = fc.array(fc.tuple(fc.nat(6), fc.nat(999), fc.constantFrom(1, 2, 5, 20, 100, Infinity)), {
  minLength: 1,
  maxLength: 6,
});

describe("the journals of a correct cluster", () => {
  it("are valid whatever the clocks say, and raise no alarm wherever lines are missing", async () => {
    const law = fc.property(
      setups,
      steps,
      clocks,
      fc.array(cuts, { minLength: 3, maxLength: 3 }),
      (setup, numbers, speeds, trials) => {
        const files = written({ ...setup, bug: "" }, numbers, (member, step) => {
          const [offset = 0, rate = 1] = speeds[member] ?? [];
          return offset + rate * step;
        });
        expect(verdictOn(files)).toMatchObject({ validity: "valid" });
        for (const trial of trials) {
          const cut = structuredClone(files);
          for (const [node, share, count] of trial) {
            const lines = [...cut.values()][node % cut.size] as string[];
            lines.splice(Math.floor((share * lines.length) / 1_000), count);
          }
          expect(verdictOn(cut).anomalies).toEqual([]);
        }
        // No reader can tell that the last lines of a process are missing.
        for (const lines of files.values()) {
          const count = 1 + ((numbers[0] ?? 0) % 30);
          const isLast = (at: number) =>
            lines.slice(at + 1, at + 1 + count).some((line) => line.includes('"start"'));
          lines.splice(0, Infinity, ...lines.filter((line, at) => line.includes('"start"') || !isLast(at)));
        }
        expect(verdictOn(files)).toMatchObject({ validity: "valid" });
      },
    );
    await fc.assert(law, { seed: 1, numRuns: draws(50), endOnFailure: true });
  });
});

describe("a planted bug", () => {
  it.each([
    ["vote-twice", "vote-kept"],
    ["stale-log-vote", "vote-up-to-date"],
    ["quorum-half", "commit-durable"],
    ["commit-old-term", "commit-own-term"],
    ["optimistic-match", "commit-durable"],
    ["leader-counts-unsynced", "commit-durable"],
    ["no-previous-term-check", "log-matching"],
    ["heartbeat-commit-unchecked", "state-machine-safety"],
  ])("%s shows in the journals as %s, in whichever order they are read", async (bug, name) => {
    const isFound = (await fc.sample(fc.tuple(setups, steps), { seed: 3, numRuns: 100 })).some(
      ([setup, numbers]) =>
        [0, 1e6, -1e6].every((offset) => {
          const files = written({ ...setup, bug }, numbers, (member, step) => member * offset + step);
          return verdictOn(files).anomalies[0]?.name === name;
        }),
    );
    expect(isFound).toBe(true);
  });
});
