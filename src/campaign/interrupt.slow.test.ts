/** A checker interrupts each campaign after some runs, so no test depends on the speed of the machine. */
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, it } from "vitest";
import type { Checker } from "../../core/checker.ts";
import type { Scope } from "../../core/scope.ts";
import { type CampaignEvent, type CampaignOptions, hunt, suite, sweep, tune } from "../campaigns.ts";
import { tiny } from "./hunt/testing/tiny.ts";
import { Interrupted } from "./progress.ts";

const home = mkdtempSync(join(tmpdir(), "faultline-interrupt-"));
afterAll(() => rmSync(home, { recursive: true, force: true }));

const correct = { workload: "counter", faults: [], duration: 2 };
const wrong = { ...correct, tiny: { miscounts: true } };
const config = { systems: [tiny] };
const recordsIn = (name: string): string[] =>
  readdirSync(join(home, name, "findings")).map((file) =>
    readFileSync(join(home, name, "findings", file), "utf8"),
  );

/** Rejects unless `campaign` is interrupted, which happens when its `runs`th run is checked. */
async function interrupted<Outcome>(
  name: string,
  runs: number,
  campaign: (options: CampaignOptions) => Promise<Outcome>,
): Promise<Outcome> {
  const interruption = new AbortController();
  let left = runs;
  const counting: Checker = {
    name: "counting",
    check() {
      if (--left === 0) interruption.abort();
      return { checker: "counting", validity: "valid", reason: "", checked: 1, anomalies: [] };
    },
  };
  const options = { store: join(home, name), config: { ...config, checkers: [counting] }, shrinkBudget: 600 };
  const error = await campaign({ ...options, signal: interruption.signal }).catch(
    (thrown: unknown) => thrown,
  );
  expect(error).toBeInstanceOf(Interrupted);
  return (error as Interrupted).outcome as Outcome;
}

const cutShort = (scope: Scope | undefined): boolean => scope?.notTried[0]?.why === "interrupted";

it("stores a hunt's findings and its page without shrinking, and leaves them alone when it sees none", async () => {
  const found = await interrupted("hunt", 4, (options) =>
    hunt({ ...wrong, seed: 1 }, { ...options, trials: 99, keepGoing: true }),
  );
  expect(found).toMatchObject({ validity: "invalid", findings: [{ state: "new" }] });
  expect(found.findings[0]?.shrunk).toBeUndefined();
  expect(readFileSync(found.page ?? "", "utf8")).toContain(found.findings[0]?.id);
  const records = recordsIn("hunt");
  expect(records).toHaveLength(1);

  const later = await interrupted("hunt", 3, (options) =>
    hunt({ ...correct, seed: 1 }, { ...options, trials: 99 }),
  );
  expect(later).toMatchObject({ validity: "unknown", trials: { invalid: 0, unknown: 0 }, earlier: [] });
  expect([cutShort(later.scope), recordsIn("hunt")]).toEqual([true, records]);
  const whole = await hunt({ ...correct, seed: 1 }, { store: join(home, "hunt"), config, trials: 1 });
  expect(whole).toMatchObject({ validity: "valid", earlier: [{ state: "gone" }] });
});

it("stops shrinking, and stores the finding", async () => {
  const interruption = new AbortController();
  const onEvent = ({ kind }: CampaignEvent): unknown => kind === "shrinking" && interruption.abort();
  const options = {
    store: join(home, "shrinking"),
    config,
    shrinkBudget: 600,
    signal: interruption.signal,
    onEvent,
  };
  const error = await hunt({ ...wrong, seed: 1 }, { ...options, trials: 9 }).catch(
    (thrown: unknown) => thrown,
  );
  expect(error).toMatchObject({ outcome: { validity: "invalid", findings: [{ shrunk: {} }] } });
  expect(recordsIn("shrinking")).toHaveLength(1);
});

it.each([
  ["invalid", wrong, 1],
  ["unknown", correct, 0],
])("ends a sweep as %s", async (validity, plan, findings) => {
  const summary = await interrupted(`sweep-${validity}`, 6, (options) =>
    sweep(plan, { ...options, keepGoing: true }),
  );
  expect([summary.validity, summary.tracked.length, cutShort(summary.scope)]).toEqual([
    validity,
    findings,
    true,
  ]);
});

it.each([
  ["invalid", wrong],
  ["unknown", correct],
])("gives a suite the page of %s, and resumes it", async (state, base) => {
  const given = { name: "s", base, matrices: [{ name: "m", seeds: 5 }] };
  const {
    directory,
    page = "",
    ...outcome
  } = await interrupted(`suite-${state}`, 4, (options) => suite(given, options));
  expect([outcome.state, cutShort(outcome.scope)]).toEqual([state, true]);
  expect([existsSync(page), existsSync(join(directory, "summary.json"))]).toEqual([true, false]);
  expect(readFileSync(join(directory, "junit.xml"), "utf8")).toMatch(/<error|<failure/);
  expect(readFileSync(join(directory, "summary.md"), "utf8")).not.toMatch(/tests? passed/);
  const options = { store: join(home, `suite-${state}`), config, resume: directory, shrinkBudget: 0 };
  const resumed = await suite(given, options);
  expect(resumed).toMatchObject({
    done: 5,
    state: state === "invalid" ? state : "valid",
    scope: { notTried: expect.not.arrayContaining([expect.objectContaining({ why: "interrupted" })]) },
  });
  // Only the trials in the journal had this checker.
  expect(resumed.scope?.checked.map(({ what }) => what)).toContain("counting");
});

it("concludes a study from its whole seeds, if there are two", async () => {
  const study = {
    name: "t",
    question: "?",
    base: correct,
    vary: { rate: [5, 10] },
    metrics: ["latency"],
    seeds: 9,
  };
  const { rated, scope, page = "" } = await interrupted("tune", 6, (options) => tune(study, options));
  expect(readFileSync(join(page, "../junit.xml"), "utf8")).toContain("<error");
  expect([rated[0]?.readings.length, scope.notTried[0]]).toEqual([
    3,
    { what: "12 runs", why: "interrupted" },
  ]);
  expect(await interrupted("tune", 2, (options) => tune(study, options))).toBeUndefined();
});

it("a hunt that keeps going does not warn of a violation that is in its verdict", async () => {
  const events: CampaignEvent[] = [];
  const { findings } = await interrupted("going", 8, (options) =>
    hunt(
      { ...wrong, seed: 1 },
      { ...options, trials: 50, keepGoing: true, onEvent: (event) => events.push(event) },
    ),
  );
  expect(findings).toHaveLength(1);
  expect(events).toContainEqual(expect.objectContaining({ state: "unconfirmed" }));
  expect(events.filter(({ kind }) => kind === "warning")).toEqual([]);
});
