/** Scenarios of resilience patterns, on the small simulated systems of systems/patterns. */
import type { NamedScenario } from "../scenario.ts";

export const patternScenarios: readonly NamedScenario[] = [
  {
    name: "circuit-breaker",
    summary: "without a circuit breaker, a retry storm keeps a service overloaded after its trigger is gone",
    guarantee: "availability after a fault",
    story:
      "A service with capacity for 50 requests a second receives 20, and pauses for some seconds. Every request then times out in the queue and is tried four times: 80 a second, so the queue never drains.",
    symptom:
      "No request succeeds for as long as the load lasts, and the service recovers when clients stop: a metastable failure (Bronson et al., 2021).",
    remedy:
      "Put a circuit breaker in front of the retries: after five failures in a row it rejects requests locally, and sends one probe every 2 s. Rejected requests count as not served.",
    system: "circuit-breaker",
    workload: "unique-ids",
    nodes: 1,
    concurrency: 60,
    rate: 20,
    processor: { requestMs: 20 },
    faults: ["pause"],
    faultInterval: 20,
    duration: 40,
    availability: { recovery: 5 },
    probeInterval: 1,
    seed: 0,
    anomaly: "availability: slow recovery",
    broken: { way: "clients retry without a breaker", settings: { "circuit-breaker.enabled": false } },
    right: { way: "a breaker sheds the retries", settings: { "circuit-breaker.enabled": true } },
  },
  {
    name: "stale-config-cache",
    summary: "a client falls back to its cache, and serves a stale configuration as if it were current",
    guarantee: "linearizability",
    story:
      "A partition cuts a client's node off from the configuration service, where others keep updating. The client library hides the error and returns the last value it saw.",
    symptom: "Some instances keep an old flag, route or credential, and no error is logged.",
    remedy:
      "Return the error. Where an old value is better than none, return it marked as stale, with its age, and let the caller decide.",
    system: "config-cache",
    workload: "register",
    workloadOptions: { keys: 1, read: 9, write: 1 },
    nodes: 3,
    concurrency: 6,
    rate: 20,
    timeout: 1,
    faults: ["partition"],
    target: "n1,n2|n3",
    faultInterval: 6,
    duration: 12,
    seed: 1,
    anomaly: "linearizable: stale read",
    broken: { way: "a failed read returns the cached value", settings: { "config-cache.fallback": "cache" } },
    right: { way: "a failed read returns the error", settings: { "config-cache.fallback": "error" } },
  },
];
