import { expect, it } from "vitest";
import { networkOfPlans } from "./networks.ts";
import { candidatesOf, parseStudy } from "./study.ts";

const HARSH = "jitter and rare delays of about";

it.each([
  [{}, "0.5 ms round trip, 1% jitter"],
  [
    { base: { script: [{ f: "read" }] } },
    `0.5 ms round trip, ${HARSH} 5 ms, rare disk stalls of about 50 ms`,
  ],
  [{ base: { "disk.steady": false } }, "0.5 ms round trip, 1% jitter, rare disk stalls of about 50 ms"],
  [
    { base: { faultSchedule: [{ at: 0, fault: "delay", value: { delayMs: 100, jitterMs: 300 } }] } },
    "0.5 ms round trip, 1% jitter, plus a one-way delay of 100 ms and a mean jitter of 300 ms during the fault",
  ],
  [
    { base: { faults: ["delay"] } },
    "0.5 ms round trip, 1% jitter, plus the latency and the jitter of the fault delay",
  ],
  [{ networks: ["1.5s"] }, "1500 ms round trip, 1% jitter"],
  [{ networks: ["lossy"] }, "10 ms round trip, 2% packet loss, 1% jitter"],
  [{ base: { network: { latencyMs: 40, loss: 0.07 } } }, "80 ms round trip, 7% packet loss, 1% jitter"],
  [{ networks: ["300ms"], base: { "network.latencyMs": 2 } }, "4 ms round trip, 1% jitter"],
  [{ vary: { "network.latencyMs": [0.25, 50] } }, "0.5 to 100 ms round trip, 1% jitter"],
  [{ networks: ["200ms"], base: { "network.steady": false } }, `200 ms round trip, ${HARSH} 2000 ms`],
  [
    { networks: ["continents"], base: { "regions.roundTripMs.us.eu": 400 } },
    "regions us, eu, ap, up to 400 ms apart, plus 2 ms round trip, 1% jitter",
  ],
  [{ base: { place: "processes" } }, "the real network, without added latency"],
  [{ networks: ["200ms"], base: { place: "processes" } }, "200 ms round trip"],
])("the plans of a study with %j have the network: %s", (fields, words) => {
  const study = { name: "s", question: "?", vary: { nodes: [3, 5] }, metrics: ["latency"], ...fields };
  const candidates = candidatesOf(parseStudy(study, "s"), () => {});
  expect(networkOfPlans(candidates.map(({ plan }) => plan))).toBe(words);
});
