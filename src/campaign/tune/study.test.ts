import { describe, expect, it } from "vitest";
import { UsageError } from "../../../core/usage-error.ts";
import { requireRunnable } from "../../run/resolve.ts";
import { builtinStudies } from "./builtin.ts";
import { impossibleIn } from "./impossible.ts";
import { candidatesOf, parseStudy, type StudyInput } from "./study.ts";

const study: StudyInput = {
  name: "s",
  question: "Which?",
  base: { nodes: 3, faults: ["kill"], "raftkv.tickMs": 50 },
  networks: ["10ms", "flapping"],
  settings: { alone: { "raftkv.preVote": false }, usual: {} },
  metrics: ["outage"],
};
const candidates = (input: unknown) => candidatesOf(parseStudy(input, "test"), requireRunnable);

describe("a study", () => {
  it("has a plan for every setting in every network", () => {
    const all = candidates(study);
    expect(all.map(({ network, setting }) => `${network} ${setting}`)).toEqual([
      "10ms alone",
      "10ms usual",
      "flapping alone",
      "flapping usual",
    ]);
    expect(all[2]).toEqual({
      network: "flapping",
      setting: "alone",
      networkFaults: ["flapping"],
      plan: {
        nodes: 3,
        faults: ["kill", "flapping"],
        network: { latencyMs: 5, steady: true },
        disk: { steady: true },
        raftkv: { tickMs: 50, preVote: false },
      },
    });
  });

  it("has a setting for every combination of what it varies", () => {
    const vary = { "raftkv.preVote": [true, false], nodes: [3, 5] };
    const settings = candidates({ ...study, networks: ["lan"], settings: { usual: {} }, vary });
    expect(settings.map(({ setting }) => setting)).toEqual([
      "usual",
      "raftkv.preVote=true nodes=3",
      "raftkv.preVote=true nodes=5",
      "raftkv.preVote=false nodes=3",
      "raftkv.preVote=false nodes=5",
    ]);
    expect(settings.at(-1)?.plan).toMatchObject({ nodes: 5, raftkv: { tickMs: 50, preVote: false } });
  });

  it("gives a real backend the round trip of a simulated network, by a region for each node", () => {
    const real = parseStudy(
      { ...study, base: { nodes: 2, place: "docker" }, networks: ["lan", "100ms"] },
      "s",
    );
    const plans = candidatesOf(real, () => {}).map(({ plan }) => [plan.network, plan.regions]);
    expect(plans[0]).toEqual([undefined, undefined]);
    expect(plans[2]).toEqual([
      undefined,
      { nodes: ["site1", "site2"], clients: ["users"], roundTripMs: 100 },
    ]);
  });

  it("takes regions as a network, whose placement a configuration may change", () => {
    const regions = { sites: { nodes: ["us", "us", "eu"], roundTripMs: 80 } };
    const settings = { usual: {}, spread: { "regions.nodes": ["us", "eu", "ap"] } };
    const all = candidates({ ...study, networks: undefined, regions, settings });
    expect(all.map(({ network, plan }) => [network, plan.regions])).toEqual([
      ["sites", regions.sites],
      ["sites", { nodes: ["us", "eu", "ap"], roundTripMs: 80 }],
    ]);
  });

  it("takes any round trip, and limits with units", () => {
    expect(candidates({ ...study, networks: ["40ms"] })[0]?.plan.network).toEqual({
      latencyMs: 20,
      steady: true,
    });
    const limits = { outage: "50ms", latency: "1.1 s", unserved: "20%", "false-elections": "12/day" };
    expect(Object.values(parseStudy({ ...study, limits }, "s").limits)).toEqual([0.05, 1_100, 20, 0.5]);
  });

  it("skips an impossible combination, but not a misspelled value", () => {
    const skipped = (vary: object) =>
      impossibleIn(parseStudy({ ...study, settings: {}, vary }, "s"), (each) =>
        candidatesOf(each, requireRunnable),
      );
    expect(skipped({ "raftkv.heartbeatTicks": [1, 4], "raftkv.electionTicks": [3, 10] })).toMatchObject([
      { setting: "raftkv.heartbeatTicks=4 raftkv.electionTicks=3" },
    ]);
    expect(() => skipped({ "raftkv.readMode": ["safe", "leese"] })).toThrow(UsageError);
  });

  it.each([
    [{ limits: { latency: "20%" } }, /limits.latency: "20%" does not fit a metric in ms/],
    [{ regions: { lan: { nodes: ["a", "b"], roundTripMs: 1 } } }, /regions\.lan: a built-in network has/],
    [
      { regions: { x: { nodes: ["a", "b"], roundTripMs: {} } } },
      /regions\.x\.roundTripMs: no round trip between a and b/,
    ],
    [{ metrics: ["outrage"] }, 'test: metrics.0: there is no metric "outrage"; did you mean outage?'],
    [{ networks: ["wan"] }, /networks\.0: there is no network "wan"; did you mean lan\?/],
    [{ settings: {} }, "test: settings: is empty"],
    [{ settings: { a: { "raftkv.preVot": true } } }, /s, a: raftkv: there is no "preVot"/],
    [{ settings: { a: { "raftkv.heartbeatTicks": 20 } } }, /s, a: raftkv\.heartbeatTicks: 20 must be less/],
    [{ base: { seed: 1 } }, /a study sets it/],
    [{ base: { place: "docker" }, networks: ["lossy"] }, /networks: lossy is simulated/],
  ])("refuses %j", (wrong, message) => {
    const act = () => candidates({ ...study, ...wrong });
    expect(act).toThrow(UsageError);
    expect(act).toThrow(message);
  });

  it("names the network, and not the regions that imitate it, if real nodes cannot have it", () => {
    const refuse = () => {
      throw new UsageError("regions: backend docker cannot delay packets here; leave regions out");
    };
    const real = parseStudy({ ...study, base: { place: "docker" }, networks: ["10ms"] });
    expect(() => candidatesOf(real, refuse)).toThrow(/networks: 10ms: backend docker .*use the network lan$/);
  });

  it.each(builtinStudies)("that comes with Faultline can be run: $name", (builtin) => {
    expect(candidates(builtin).length).toBeGreaterThan(1);
  });
});
