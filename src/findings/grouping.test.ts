import { describe, expect, it } from "vitest";
import type { Bug } from "./finding.ts";
import { group, type Lab } from "./grouping.ts";
import { Pattern } from "./pattern.ts";
import type { Sighting } from "./sightings.ts";

/** "checker: anomaly" (+ what its shrunk run also shows), the faults of its trials, those that shrinking leaves, and the numbers of the trials. */
type Row = readonly [signature: string, had: string, needs: string, trials: number[], requests?: string[]];

const words = (text: string): string[] => text.split(" ").filter((word) => word !== "");

function evidence(signature: string, faults: string, requests?: string[]): Sighting {
  const [checker = "", anomaly = ""] = signature.split(": ");
  return {
    violation: { signature, failure: { checker, anomaly }, summary: "", ...(requests && { requests }) },
    traits: { faults: words(faults), services: [], functions: [] },
    settings: [],
  };
}

/** For each finding with trials: its id or "new", and their numbers. */
async function grouped(
  rows: readonly Row[],
  known: readonly Bug[] = [],
  shrinks = true,
  isProven = true,
): Promise<string[]> {
  const cases = rows.map(
    ([signature, had, , trials, requests], seed): Sighting => ({
      ...evidence(signature.split(" + ")[0] as string, had, requests),
      workload: "w",
      trials,
      plans: [{ seed }],
      stored: undefined,
    }),
  );
  const minimal = (seed = 0): [Sighting, ...Sighting[]] => {
    const [signature, , needs, , requests] = rows[seed] as Row;
    return signature.split(" + ").map((each) => evidence(each, needs, requests)) as [Sighting];
  };
  const lab: Lab = {
    shrink: async ({ plans: [{ seed }] }) =>
      shrinks ? { shows: minimal(seed), isMinimal: true, isProven, shrunk: { result: {} } } : undefined,
    without: async () => [],
    remaining: async ({ cases: [first] }, need) => {
      const [shrunk] = minimal(first?.plans[0].seed);
      const remains = first && need.every((fault) => !shrunk.traits.faults.includes(fault));
      return remains ? [{ ...first, ...shrunk }] : [];
    },
    withOnly: async ({ plans: [{ seed }] }, effects) =>
      minimal(seed)[0].traits.faults.every((fault) => effects.includes(fault)) ? minimal(seed) : [],
    hasOwnFunctions: () => false,
  };
  return (await group(cases, structuredClone(known), lab))
    .filter((each) => each.cases.length > 0)
    .map(
      (each) =>
        `${each.record?.id ?? "new"} ${[...new Set(each.cases.flatMap(({ trials }) => trials))].sort()}`,
    );
}

function accepted(signature: string, faults: string, plans?: "fail" | "pass", requests?: string[]): Bug[] {
  const patterns = [Pattern.parse({ signature, faults: words(faults), requests })];
  const record = { id: "old", patterns };
  return [{ patterns, cases: [], record, acceptance: record, ...(plans === "pass" && { passes: true }) }];
}

describe("one bug is one finding", () => {
  it.each<[string, Row[]]>([
    [
      "in several workloads",
      [
        ["set: stale read", "kill", "", [1]],
        ["bank: stale read", "clock", "", [2]],
      ],
    ],
    [
      "in a workload that needs a fault to show it",
      [
        ["set: stale read", "", "", [1]],
        ["bank: stale read", "network", "network", [2]],
      ],
    ],
    [
      "whichever of them comes first",
      [
        ["set: stale read", "kill pause", "", [1]],
        ["bank: stale read", "network", "network", [2]],
      ],
    ],
    [
      "under each checker's own name for one standard anomaly",
      [
        ["set: stale read", "", "", [1]],
        ["election: stale observation", "kill", "kill", [2]],
      ],
    ],
    [
      "under a name whose minimal run also has the other",
      [
        ["set: stale read", "", "", [1]],
        ["lock: stale holder + set: stale read", "kill", "kill", [2]],
      ],
    ],
    [
      "under two names",
      [
        ["txn: G2", "kill", "", [1, 2]],
        ["txn: G1c", "kill", "", [2]],
      ],
    ],
    [
      "under a checker's name for what it cannot classify",
      [
        ["linearizable: stale read", "kill", "", [1]],
        ["linearizable: nonlinearizable history", "clock", "", [2]],
      ],
    ],
    [
      "as an invariant",
      [
        ["raft-invariants: x", "network", "network", [1]],
        ["raft-invariants: x", "pause", "pause", [2]],
      ],
    ],
    [
      "as a crash",
      [
        ["crash: TypeError in f", "kill", "kill", [1]],
        ["crash: TypeError in f", "clock", "clock", [2]],
      ],
    ],
  ])("%s", async (_, rows) => expect(await grouped(rows)).toEqual(["new 1,2"]));
});

it("without shrinking, one name in several workloads is one finding", async () => {
  const rows: Row[] = [
    ["set: stale read", "kill pause", "", [1]],
    ["bank: stale read", "clock pause", "", [2]],
  ];
  expect(await grouped(rows, [], false)).toEqual(["new 1,2"]);
});

it.each([
  ["no common fault", ["kill", "partition"], ["1", "2"]],
  ["no common fault, and a run with both", ["kill partition", "kill", "partition"], ["1,2", "3"]],
  ["a common fault", ["kill pause", "kill partition"], ["1,2"]],
  ["no fault that all share", ["kill pause", "disk pause", "clock kill"], ["1,2", "3"]],
  ["a run without faults", ["kill", "partition", ""], ["1,2,3"]],
])("without shrinking or a message, groups the runs of one name with %s", async (_, faults, findings) => {
  const rows = faults.map((each, i): Row => ["set: lost", each, "", [i + 1]]);
  expect(await grouped(rows, [], false)).toEqual(findings.map((each) => `new ${each}`));
});

describe("outages that were not shrunk", () => {
  type Outage = readonly [faults: string, error: string, detail?: string];
  const sighting = ([faults, error, detail]: Outage, trial: number): Sighting => {
    const { violation, ...rest } = evidence("liveness: no recovery", faults);
    return { ...rest, violation: { ...violation, error, detail }, trials: [trial], plans: [{}] };
  };
  const lab: Lab = {
    shrink: async () => undefined,
    without: async () => [],
    remaining: async () => [],
    withOnly: async () => [],
    hasOwnFunctions: () => false,
  };

  it.each<[string, Outage, Outage, number]>([
    ["other faults and another error", ["kill", "corrupt"], ["disk", "locked"], 2],
    ["one common fault and another error", ["kill pause", "corrupt"], ["disk pause", "locked"], 2],
    ["other faults, of one operation and of all", ["kill", "closed", "add"], ["disk", "closed"], 2],
    ["other faults and the same error", ["kill", "corrupt"], ["disk", "corrupt"], 1],
    ["the same faults and another error", ["kill", "corrupt"], ["kill", "timeout"], 1],
    ["one more fault and another error", ["kill", "corrupt"], ["kill pause", "timeout"], 1],
  ])("with %s are grouped alike in one night or two, in any order", async (_, a, b, findings) => {
    for (const cases of [[a, b].map(sighting), [b, a].map(sighting)]) {
      expect(await group(cases, [], lab)).toHaveLength(findings);
      let known: Bug[] = [];
      for (const night of [...cases, ...cases])
        known = (await group([night], known, lab)).map(({ patterns }) => ({ patterns, cases: [] }));
      expect(known).toHaveLength(findings);
    }
  });
});

it("shrinks a finding that never was, and then tells another bug from it", async () => {
  const rows: Row[] = [
    ["set: lost", "kill", "kill", [1]],
    ["set: lost", "clock", "clock", [2]],
  ];
  const known = accepted("set: lost", "", "fail");
  expect(await grouped(rows, known, false)).toEqual(["old 1,2"]);
  expect(
    await grouped(
      rows,
      known.map((each) => ({ ...each, isRough: true })),
    ),
  ).toEqual(["old 1", "new 2"]);
});

describe("a finding of an earlier night", () => {
  const earlier = (faults: string, isProven: boolean): Bug[] => {
    const patterns = [Pattern.parse({ signature: "revisions: stale value", faults: words(faults) })];
    return [{ patterns, cases: [], record: { id: "old", patterns, isProven } }];
  };
  const stale: Row = ["revisions: stale value", "kill network", "network", [1]];
  const lost = (needs: string): Row => ["revisions: lost write", "kill network", needs, [1]];

  describe.each([
    ["was not shrunk", earlier("kill network", false)],
    ["was shrunk", earlier("network", true)],
  ])("that %s gains a symptom", (_, known) => {
    it.each([
      ["is not shrunk", "kill network", false, false],
      ["is shrunk part of the way", "kill network", true, false],
      ["is shrunk fully", "network", true, true],
    ])("that %s, in any order", async (_, needs, shrinks, isProven) => {
      expect(await grouped([stale, lost(needs)], known, shrinks, isProven)).toEqual(["old 1"]);
      expect(await grouped([lost(needs), stale], known, shrinks, isProven)).toEqual(["old 1"]);
    });
  });

  it("gains a symptom whose minimal run shows both with another fault", async () => {
    const both: Row = ["revisions: lost write + revisions: stale value", "kill network", "kill", [1]];
    expect(await grouped([stale, both], earlier("network", true))).toEqual(["old 1"]);
  });

  it("has a trial with fewer faults, unless it was proved to need them all", async () => {
    const fewer: Row = ["revisions: stale value", "network", "network", [1]];
    expect(await grouped([fewer], earlier("kill network", false))).toEqual(["old 1"]);
    expect(await grouped([fewer], earlier("kill network", true))).toEqual(["new 1"]);
    expect(await grouped([fewer], earlier("kill", false))).toEqual(["new 1"]);
  });
});

describe("two bugs are two findings", () => {
  it.each<[string, Row[], string[]]>([
    [
      "of one name",
      [
        ["set: lost", "kill", "kill", [1]],
        ["set: lost", "clock network", "network", [2]],
      ],
      ["1", "2"],
    ],
    [
      "in one trial",
      [
        ["set: lost", "kill pause", "kill", [1]],
        ["set: extra", "kill pause", "pause", [1]],
      ],
      ["1", "1"],
    ],
    [
      "that one checker tells apart",
      [
        ["etcd: stale read", "", "", [1]],
        ["etcd: stale value", "", "", [2]],
      ],
      ["1", "2"],
    ],
    [
      "as assertions",
      [
        ["assertions: a", "", "", [1]],
        ["assertions: b", "", "", [1]],
      ],
      ["1", "1"],
    ],
    [
      "that come apart",
      [
        ["set: lost", "kill", "kill", [1]],
        ["set: extra", "kill", "kill", [2]],
      ],
      ["1", "2"],
    ],
  ])("%s", async (_, rows, trials) =>
    expect(await grouped(rows)).toEqual(trials.map((each) => `new ${each}`)),
  );
});

describe("a power loss and a kill", () => {
  const power: Row = ["set: lost", "kill power", "kill power", [1]];
  const kill: Row = ["set: lost", "kill", "kill", [2]];
  const open = (faults: string): Bug[] =>
    accepted("set: lost", faults).map((each) => ({ ...each, acceptance: undefined }));

  it.each([true, false])("keep their own findings (shrunk: %s)", async (shrinks) => {
    expect(await grouped([power, kill], open("kill power"), shrinks, false)).toEqual(["old 1", "new 2"]);
    expect(await grouped([power], open("kill"), shrinks, false)).toEqual(["new 1"]);
    expect(await grouped([power], accepted("set: lost", "kill"), shrinks, false)).toEqual(["new 1"]);
  });

  it("are one finding while the kill still fails", async () => {
    expect(await grouped([power, kill], open("kill"), false)).toEqual(["old 1,2"]);
  });

  it.each([true, false])(
    "have separate acceptances, even if every trial cuts the power (rough: %s)",
    async (isRough) => {
      const known = accepted("set: lost", "kill power").map((each) => ({ ...each, isRough }));
      expect(await grouped([power], known)).toEqual(["old 1"]);
      expect(await grouped([["set: lost", "kill power", "kill", [1]]], known)).toContain("new 1");
    },
  );
});

it("an acceptance covers a graceful stop only if its finding was seen with one", async () => {
  const [kill] = accepted("set: lost", "kill") as [Bug];
  const seen = evidence("set: lost", "kill");
  const stop = { ...seen, traits: { ...seen.traits, isGraceful: true }, trials: [1], plans: [{}] };
  const lab = { shrink: async () => undefined, without: async () => [], hasOwnFunctions: () => false };
  const counts = async (patterns: Pattern[]) => {
    const acceptance = { ...kill.acceptance, plan: { faults: ["kill"] } };
    const bugs = await group([stop], [{ ...kill, patterns, acceptance, cases: [] }], lab);
    return bugs.map(({ cases }) => cases.length);
  };
  expect(await counts(kill.patterns)).toEqual([0, 1]);
  const [found] = await group([stop], [{ ...kill, acceptance: undefined, cases: [] }], lab);
  expect(await counts(found?.patterns ?? [])).toEqual([1]);
});

describe("an accepted finding", () => {
  const own: Row = ["set: lost", "clock kill", "kill", [1]];

  it("hides no bug that needs another fault, or one more", async () => {
    const known = accepted("set: lost", "kill", "fail");
    expect(await grouped([own, ["set: lost", "pause", "pause", [2]]], known)).toEqual(["old 1", "new 2"]);
    expect(await grouped([own, ["set: lost", "kill power", "kill power", [2]]], known)).toEqual([
      "old 1",
      "new 2",
    ]);
  });

  it("hides no bug whose trial also has the faults that it needs", async () => {
    const [bug] = accepted("set: lost", "kill", "fail") as [Bug];
    const known = [{ ...bug, acceptance: { ...bug.acceptance, severity: { needs: [["kill"]] } } }];
    expect(await grouped([own], known, false)).toEqual(["old 1"]);
    expect(await grouped([["set: lost", "clock kill", "clock", [1]]], known, false)).toEqual([
      "old 1",
      "new 1",
    ]);
  });

  it("gains no symptom when it is shrunk at last", async () => {
    const rough = accepted("set: lost", "", "fail").map((each) => ({ ...each, isRough: true }));
    const rows: Row[] = [
      ["set: lost + set: extra", "", "", [1]],
      ["set: extra", "", "", [1]],
    ];
    expect(await grouped(rows, rough)).toEqual(["old 1", "new 1"]);
  });

  it("hides only its crash once its plan passes", async () => {
    expect(await grouped([own], accepted("set: lost", "kill", "pass"))).toEqual(["new 1"]);
    expect(await grouped([["crash: E", "", "", [1]]], accepted("crash: E", "", "pass"))).toEqual(["old 1"]);
  });

  it("without shrinking, hides neither another request nor a trial that lacks its faults", async () => {
    const known = accepted("api: bypass", "kill", undefined, ["put"]);
    const rows = (faults: string, request: string): Row[] => [["api: bypass", faults, "", [1], [request]]];
    expect(await grouped(rows("clock kill", "put"), known, false)).toEqual(["old 1"]);
    expect(await grouped(rows("clock kill", "watch"), known, false)).toEqual(["new 1"]);
    expect(await grouped(rows("clock", "put"), known, false)).toEqual(["new 1"]);
  });
});
