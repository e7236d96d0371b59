/** A relay that remembers the highest id of an outbox skips a row whose commit is slow. */
import { it } from "vitest";
import { projectsOf } from "./testing/cases.ts";

const open = projectsOf("outbox");
const LOST = "set: lost element";

it("a held insert is skipped, the steps name it, and the fixed relay passes", async () => {
  const script = [
    { at: 1, f: "start-slow-commit", value: { nth: 1, delayMs: 500 } },
    { at: 1.1, thread: 0, f: "add", value: 1 },
    { at: 1.2, thread: 1, f: "add", value: 2 },
    { at: 3, f: "heal-slow-commit" },
    { at: 4, f: "conclude" },
  ];
  const project = open().write("own.json", { system: "outbox", seed: 1, faults: ["slow-commit"], script });
  const args = "run --plan own.json --shrink-budget 0";
  await project.check({
    args,
    code: 1,
    anomaly: LOST,
    prints: [
      /add 1 +insert into outbox.*is held for (49\d|500) ms before its commit[\s\S]*add 2 +insert into outbox/,
    ],
  });
  await project.check({ args: `${args} --set fixed=true`, code: 0 });
});

it("a hunt draws the fault early without being told", async () => {
  await open().check({
    args: "hunt --system outbox --trials 5 --jobs 1 --seed 1 --shrink-budget 0",
    code: 1,
    anomaly: LOST,
  });
});
