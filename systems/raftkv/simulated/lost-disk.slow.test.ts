import { expect, it } from "vitest";
import { runInMemory } from "../../../src/run/stored-run.ts";

it("is not blamed for the promises on a disk that a fault has erased", async () => {
  const script = [{ f: "write" }, { fault: "disk-loss", target: "follower" }, { wait: 3 }, { heal: "all" }];
  const { result } = await runInMemory({ nodes: 3, seed: 1, script });
  expect(result.validity).toBe("valid");
  expect(result.nodeEnds).toContainEqual(
    expect.objectContaining({ reason: expect.stringContaining("contradicts") }),
  );
  expect(result.scope?.notCompared.map(({ what }) => what).join()).toContain("Raft's invariants after");
});

it.each([
  ["", []],
  ["incarnation-reused", ["revision did not grow"]],
])(
  "answers no request with an entry from before the loss of its disk, unless it has the bug %j",
  async (bug, names) => {
    const write = (value: number, on: string) => ({ f: "write", key: "x", value, on });
    const loss = { fault: "disk-loss", target: "leader", as: "old" };
    const script = [
      write(1, "leader"),
      write(2, "leader"),
      loss,
      { wait: 0.078 },
      write(3, "old"),
      { wait: 8 },
    ];
    const { result } = await runInMemory({ nodes: 3, seed: 1, bug, script });
    const found = result.verdicts.flatMap(({ anomalies }) => anomalies.map(({ name }) => name));
    expect(found).toEqual(names.length === 0 ? [] : expect.arrayContaining(names));
  },
);
