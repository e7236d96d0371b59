/** Single cases of the costlier services in testdata/explore, which take a fraction of the time of exploring them. */
import { it } from "vitest";
import { EFFECTS } from "../../core/plan/case.ts";
import { type Case, projectsOf } from "./testing/cases.ts";
import { RACES_IN_LIBRARIES } from "./testing/planted/explore.ts";
import { testReplays } from "./testing/searches.ts";

const open = projectsOf("explore");

testReplays(open, RACES_IN_LIBRARIES);

function play(system: string, exploredCase: object, expected: Omit<Case, "args">) {
  const plan = {
    system,
    workload: system,
    seed: 1,
    timeout: 60,
    faults: ["at-call"],
    script: [],
    exploredCase,
  };
  return open()
    .write("plan.json", plan)
    .check({ args: `run --plan plan.json --system ./${system}.mjs --shrink-budget 0`, ...expected });
}

it("the only row may have a number with a gap", async () => {
  const given = {
    during: [{ f: "join" }],
    faults: [{ action: "lost-request", from: "api", to: "db", operation: "commit" }],
    after: [{ f: "join" }],
    reads: [{ f: "users" }],
  };
  await play("signup", given, { code: 0, prints: ["users.badge (numbered by a sequence)"] });
});

it.each([
  ["outbox", "order", "orders", "broker", "POST /", "Repeated operation"],
  ["saga", "checkout", "shop", "psp", "POST /charge", "Wrong state"],
])("%s has no race with an operation that plays no part", async (system, f, read, to, operation, name) => {
  const step = { f, value: system === "outbox" ? { item: "tea" } : null };
  const given = {
    during: [step, { ...step, thread: 1, waitMs: 6_000 }],
    faults: [{ action: "late-reply", from: "api", to, operation, forMs: 7_000 }],
    reads: [{ f: read }, { f: EFFECTS }],
    gapMs: 1_600,
    settleMs: 3_000,
  };
  await play(system, given, {
    code: 1,
    anomaly: `serial runs: ${name.toLowerCase()}`,
    prints: [`${name}: ${f} `, "intended: {"],
  });
});
