/** The scenarios of real servers, in each of their forms: the broken one fails as its story says, the right one does not. */
import { describe, expect, it } from "vitest";
import type { FinishedRun } from "../../core/result/finished-run.ts";
import { storyOf } from "../../reports/explain/story.ts";
import { builtins } from "../registry.ts";
import { resolve } from "../run/resolve.ts";
import { runInMemory } from "../run/stored-run.ts";
import { parseBuiltin, scenarios } from "./builtin/index.ts";
import { runForm } from "./runner.ts";
import { formsOf, planOf } from "./scenario.ts";
import { expectFirstScreen } from "./testing/first-screen.ts";

/** The old primary acknowledged the write, and the read that lacks it was served by a node whose promotion is a step. */
function expectFailover(run: FinishedRun): void {
  const steps = storyOf(run)?.steps.map(({ text }) => text) ?? [];
  const reader = steps.at(-1)?.match(/ on (n[23]): read /)?.[1];
  expect(steps).toEqual(
    expect.arrayContaining(
      [" on n1: add ", "partition", `${reader} is promoted`].map((part) => expect.stringContaining(part)),
    ),
  );
}

describe.each(scenarios.filter(({ place }) => place !== undefined).map(parseBuiltin))("$name", (scenario) => {
  it.each(formsOf(scenario))("%s", async (form) => {
    const plan = planOf(scenario, form);
    const { code, run } = await runForm(scenario, form, plan, { run: (each) => runInMemory(each, builtins) });
    expect(code, run.result.summary).toBe(0);
    if (form === "broken") expectFirstScreen(scenario.name, { ...run, plan: resolve(plan), torn: false });
    if (form === "broken" && scenario.name.includes("failover")) expectFailover({ ...run, torn: false });
  });
});
