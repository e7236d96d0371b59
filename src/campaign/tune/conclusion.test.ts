import { describe, expect, it } from "vitest";
import { seededRandom } from "../../../core/runtime/random.ts";
import { conclude } from "./conclusion.ts";
import type { Reading } from "./reading.ts";
import { parseStudy, type StudyInput } from "./study.ts";
import { figure } from "./words.ts";

const input: StudyInput = {
  name: "s",
  question: "Which?",
  settings: { any: {} },
  metrics: ["latency"],
  limits: { "false-elections": 1 },
  goal: "outage",
};

interface Truth {
  readonly outage: number;
  readonly elections: number;
  readonly broken?: boolean;
}

/** Runs of settings of which all is known; what a seed does, it does to all of them. */
function concluded(truths: { readonly [setting: string]: Truth }, seeds = 12, first = 0) {
  const candidates = Object.entries(truths).map(([setting, { outage, elections, broken = false }]) => ({
    network: "lan",
    setting,
    plan: {},
    networkFaults: [],
    readings: Array.from({ length: seeds }, (_, i): Reading => {
      const random = seededRandom(first + i);
      const luck = random.fork("of the seed").next();
      const own = random.fork(setting).next();
      const events = random.fork(setting).fork("elections").next() < elections ? 1 : 0;
      return {
        seed: first + i,
        validity: broken && i === 3 ? "invalid" : "valid",
        summary: "stale read",
        figures: {
          outage: { value: outage + luck + 0.1 * own },
          "false-elections": { value: events, exposure: 1 },
        },
      };
    }),
  }));
  return conclude(parseStudy(input, "s"), candidates);
}

it("does not recommend a setting of which no run could be checked", () => {
  const figures = { outage: { value: 1 }, "false-elections": { value: 0, exposure: 100 } };
  const standing = (...validities: Reading["validity"][]) => {
    const readings = validities.map((validity, seed) => ({ seed, validity, summary: "", figures }));
    const only = { network: "lan", setting: "any", plan: {}, networkFaults: [], readings };
    return conclude(parseStudy(input, "s"), [only]).rated[0]?.standing;
  };
  expect([standing("unknown", "unknown"), standing("unknown", "valid")]).toEqual(["doubtful", "best"]);
});

describe("a conclusion", () => {
  const conclusion = concluded(
    {
      quick: { outage: 1, elections: 0 },
      "as quick": { outage: 1.001, elections: 0 },
      slow: { outage: 3, elections: 0 },
      unsafe: { outage: 0.5, elections: 0, broken: true },
    },
    40,
  );

  it("chooses the best valid configuration, and names those that are as good", () => {
    const standings = Object.fromEntries(
      conclusion.rated.map(({ setting, standing }) => [setting, standing]),
    );
    expect([standings.quick, standings["as quick"]].sort()).toEqual(["as good", "best"]);
    expect(standings).toMatchObject({ slow: "worse", unsafe: "bad" });
    expect(conclusion.answer).toMatch(
      /^1 of 4 configurations broke a guarantee\. In the network lan, use quick or "as quick": the mean outage is 1\.\d+ s, against/,
    );
  });

  it("begins with what is undecided, however large the ratio that three seeds measure", () => {
    const { rated, answer } = concluded(
      { quick: { outage: 2, elections: 0 }, slow: { outage: 13, elections: 0 } },
      3,
    );
    expect(rated[1]).toMatchObject({
      standing: "undecided",
      comparison: { verdict: "undecided" },
    });
    expect(answer).toMatch(/^In the network lan, undecided.* --trials 40.* may still break the limit /);
  });

  it("gives the reason", () => {
    const reasons = Object.fromEntries(conclusion.rated.map(({ setting, reason }) => [setting, reason]));
    expect(reasons.unsafe).toBe("invalid with seed 3: stale read");
    expect(reasons.slow).toMatch(/^outage 3\.\d+ s, against outage 1\.\d+ s with (as )?quick$/);
  });

  it("calls a setting bad that breaks a limit for sure, and only doubtful if that may be chance", () => {
    const study = { ...parseStudy(input, "s"), limits: { "false-elections": 0.1 } };
    const { rated } = concluded(
      { calm: { outage: 2, elections: 0 }, hasty: { outage: 1, elections: 0.8 } },
      20,
    );
    const again = conclude(
      study,
      rated.map((each) => ({ ...each, networkFaults: [] })),
    );
    expect(again.rated.map(({ standing }) => standing)).toEqual(["best", "bad"]);
    const rare = conclude(
      { ...study, limits: { "false-elections": 0.01 } },
      concluded({ calm: { outage: 2, elections: 0 }, rare: { outage: 1, elections: 0.1 } }, 12).rated.map(
        (each) => ({ ...each, networkFaults: [] }),
      ),
    );
    expect(rare.rated[1]?.standing).toBe("doubtful");
  });

  it("without a goal, gives the range of the first metric that has data", () => {
    const { goal: _, ...study } = parseStudy(input, "s");
    const measured = conclusion.rated.slice(2).map((each) => ({ ...each, networkFaults: [] }));
    expect(conclude({ ...study, limits: {}, metrics: ["latency", "outage"] }, measured).answer).toMatch(
      / The mean outage ranges from [\d.]+ s \(unsafe\) to [\d.]+ s \(slow\)\. Broke a guarantee: unsafe\./,
    );
  });

  it("says so if every configuration is ruled out", () => {
    const { answer } = concluded({ broken: { outage: 1, elections: 0, broken: true } });
    expect(answer).toContain(
      "In the network lan, no configuration can be recommended. Broke a guarantee: broken.",
    );
  });

  it("repeated with other seeds, has intervals that hold the truth", () => {
    // The mean of what luck adds is 0.5, that of a setting's own noise 0.05.
    const truth = 1 + 0.5 + 0.05;
    const studies = Array.from({ length: 100 }, (_, i) =>
      concluded({ one: { outage: 1, elections: 0 } }, 12, 100 * i),
    );
    const held = studies.filter(({ rated: [one] }) => {
      const { low, high } = one?.figures.outage ?? { low: 0, high: 0 };
      return low <= truth && truth <= high;
    });
    expect(held.length).toBeGreaterThan(88);
  });
});

it.each([
  [7, undefined],
  [200, true],
])(
  "says of a p99 from four runs with %i requests each that it keeps its limit: %s",
  (requests, keepsLimits) => {
    const study = parseStudy({ ...input, goal: undefined, limits: { "latency-p99": 200 } }, "s");
    const readings = [0, 1, 2, 3].map((seed) => ({
      ...{ seed, validity: "valid", summary: "" },
      figures: { "latency-p99": { value: 30 } },
      histograms: { latency: [[30, requests]] },
    }));
    const [rated] = conclude(study, [{ network: "lan", setting: "any", plan: {}, readings }]).rated;
    expect([rated.keepsLimits, rated.reason.includes("requests are too few")]).toEqual([
      keepsLimits,
      !keepsLimits,
    ]);
  },
);

it("shows as many digits as such measurements bear", () => {
  expect([0, 0.01234, 1.2345, 12.345, 1_234.5, Number.POSITIVE_INFINITY].map(figure)).toEqual([
    "0",
    "0.012",
    "1.23",
    "12.3",
    "1235",
    "?",
  ]);
});

it("warns of a choice that broke a guarantee in another network", () => {
  const study = parseStudy({ ...input, limits: {}, networks: ["lan", "lossy"] }, "s");
  const measured = study.networks.map((network) => {
    const validity: Reading["validity"] = network === "lan" ? "valid" : "invalid";
    const readings = [0, 1].map((seed) => ({
      seed,
      validity,
      summary: "",
      figures: { outage: { value: 1 } },
    }));
    return { network, setting: "any", plan: {}, readings };
  });
  expect(conclude(study, measured).answer).toMatch(
    /In the network lan, use any: .* broke a guarantee in lossy.* In the network lossy/,
  );
});
