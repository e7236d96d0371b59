import { expect, it } from "vitest";
import { parseHistory } from "../../core/history/notation.ts";
import type { Contrast, RunResult } from "../../core/result.ts";
import { tellContrasts } from "./contrasts.ts";

function told(cures: readonly Contrast[], { failing = 8, f = "read" } = {}): string[] {
  const { client } = parseHistory(`
    1s 0@n1 invoke write(x) 2
    2s 0@n1 ok     write(x)
    3s 1@n2 invoke ${f}(x)
    4s 1@n2 ok     ${f}(x) 1`);
  return tellContrasts({ result: { contrasts: { seeds: 8, failing, cures } } as RunResult }, client);
}

const cure = { change: "without a limit", operation: 2 };

it("tells with how many seeds a script fails, if that was tried", () => {
  expect(told([])).toEqual([expect.stringMatching(/8 seeds, .* with all of them\.$/)]);
  expect(told([], { failing: 3 })[0]).toContain("with 3 of them");
  expect(tellContrasts({ result: {} as RunResult }, [])).toEqual([]);
});

it("tells what cures it: a setting, or a change of the proof's last operation, but of no other", () => {
  expect(told([{ change: "one node" }])[1]).toContain("With one node, it never fails");
  expect(told([cure])[1]).toContain("process 1's read of 3.000 s is made without a limit");
  for (const operation of [0, 9]) expect(told([{ ...cure, operation }])).toEqual(told([]));
});

it("tells what the changed operation is answered, unless it is a watch", () => {
  expect(told([{ ...cure, answer: 2 }])[1]).toContain("is answered 2");
  expect(told([{ ...cure, answer: 1 }])[1]).toContain("the answer is the same");
  expect(told([cure])[1]).not.toContain("answer");
  expect(told([{ ...cure, answer: 2 }], { f: "watch" })[1]).not.toContain("answer");
});

it("tells what came of experiments, without pointing at events of another run", () => {
  const experiments = [
    { change: "with a put more", answer: 1, found: "the read (event 4) is stale" },
    { change: "with a put less", answer: 2, conclusion: "it takes that put" },
  ];
  const result = { contrasts: { seeds: 8, failing: 8, cures: [], experiments } } as unknown as RunResult;
  expect(tellContrasts({ result }, []).slice(1)).toEqual([
    "Another run, with a put more, breaks a promise too: its last answer is 1. The read is stale.",
    "Another run, with a put less, breaks no promise: its last answer is 2. So it takes that put.",
  ]);
});
