/** A run checks the times that a user declares, or its scope says how far it has tried them. */
import { describe, expect, it } from "vitest";
import type { Run } from "../../core/runner/run.ts";
import { mergeScopes } from "../../core/scope.ts";
import { storyOfHistory } from "../../reports/explain/story.ts";
import { play, type Setting } from "../testing/optional-store.ts";

const omitted = ({ result }: Run) => result.scope?.notCompared.map(({ what }) => what);
const headline = ({ history, result }: Run) => storyOfHistory(history, result.verdicts)?.headline;

describe("settleMs of a log", () => {
  /** The first `count` requests of all consumers get nothing. */
  function hiding(count: number): Setting {
    let polls = 0;
    return {
      duration: 4,
      change: ({ send, poll }) => ({ send, poll: async (from) => (++polls > count ? poll(from) : []) }),
    };
  }

  it("bounds the lag of polls during the load", async () => {
    expect(headline(await play("log", hiding(70)))).toMatch(/^Lagging poll: .* settleMs allows only 2/);
    const brief = await play("log", hiding(20));
    expect([brief.result.validity, omitted(brief)]).toEqual(["valid", []]);
  });

  it("is not checked if faults excuse the lag", async () => {
    const run = await play("log", { ...hiding(70), faults: ["pause"], faultInterval: 0.2, duration: 6 });
    expect([run.result.validity, omitted(run)]).toEqual(["valid", ["log: polls keep up with sends"]]);
  });

  it("does not excuse messages that never appear", async () => {
    expect(headline(await play("log", hiding(Infinity)))).toMatch(/of k0 is gone \(all \d+ lost\)$/);
  });
});

it("names a lease and renewals that no hold has tested, unless another run has", async () => {
  const brief = await play("lock", { workloadOptions: { holdMs: 20, renewals: 0 }, rate: 400, duration: 1 });
  expect([brief.result.validity, omitted(brief)]).toEqual([
    "valid",
    ["the full length of the lease", "the expiry of a lease"],
  ]);
  const early = await play("lock", { workloadOptions: { holdMs: 20, renewals: 1 }, duration: 0.3 });
  expect(omitted(early)).toContain("the effect of renewals");
  const long = await play("lock", { workloadOptions: { renewals: 0.8 } });
  expect(omitted(long)).toEqual(["the renewal of a lost lock"]);
  const late = await play("lock", { script: [{ f: "acquire" }, { wait: 1 }, { f: "try" }, { f: "renew" }] });
  expect(mergeScopes([brief, early, long, late].map(({ result }) => result.scope)).notCompared).toEqual([]);
});

it("says how late requests were repeated, unless that came near repeatWithinMs", async () => {
  const workloadOptions = { repeatWithinMs: 2_000 };
  expect(omitted(await play("counter", { workloadOptions, duration: 3 }))).toEqual([]);
  const { result } = await play("counter", { workloadOptions, duration: 1 });
  expect(result.scope?.notCompared).toMatchObject([
    { detail: expect.stringMatching(/^only (0\.\d|1) s of 2 s/) },
  ]);
  expect(result.remarks?.join()).toMatch(/at most (0\.\d|1) s after the first attempt/);
  const script = [{ f: "add" }, { wait: 18 }, { f: "repeat" }, { f: "read" }];
  expect(omitted(await play("counter", { script }))).toEqual([]);
});
