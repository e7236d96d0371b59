/** The studies that come with Faultline. */
import type { StudyInput } from "./study.ts";

/** Ticks of 50 ms: heartbeats and timeouts are multiples. */
const TICK = 50;
const timing = (heartbeat: number, election: number): StudyInput["settings"] => ({
  [`heartbeat ${heartbeat} ms, election ${election} ms`]: {
    "raftkv.tickMs": TICK,
    "raftkv.heartbeatTicks": heartbeat / TICK,
    "raftkv.electionTicks": election / TICK,
  },
});

const elections: StudyInput = {
  name: "elections",
  question: "Which heartbeat interval and election timeout for networks of 100 ms and 300 ms?",
  base: {
    workload: "register",
    // Any node serves a serializable read, even without a leader.
    "workloadOptions.staleRead": 0,
    nodes: 3,
    rate: 10,
    // False elections count until the kill.
    faultSchedule: [{ at: 20, fault: "kill", target: "leader", duration: 8 }],
    duration: 30,
  },
  networks: ["100ms", "300ms"],
  settings: {
    ...timing(100, 1_000),
    ...timing(300, 3_000),
    ...timing(500, 5_000),
  },
  metrics: ["outage", "false-elections", "unserved", "latency"],
  limits: { "false-elections": 30 },
  goal: "outage",
};

const watches: StudyInput = {
  name: "watches",
  question: "How late and how often wrong are watch events: idle, under load, and with partitions?",
  base: {
    workload: "watch",
    // Watches stay open: one that ends and is opened again has nothing that could be late.
    "workloadOptions.kept": 1,
    nodes: 3,
    concurrency: 12,
    duration: 20,
  },
  networks: ["10ms", "100ms"],
  settings: {
    calm: { faults: [], rate: 20 },
    // It has six watchers too, and enough writers to keep up with its rate in the slow network.
    "under load": { faults: [], rate: 100, concurrency: 48, "workloadOptions.watchers": 0.125 },
    // Every run has several partitions, or its p99 would be a matter of luck.
    partitions: { faults: ["partition"], faultInterval: 3, rate: 20 },
  },
  metrics: ["watch-lag", "watch-lag-p99", "watch-errors"],
  seeds: 12,
};

const failureDetectors: StudyInput = {
  name: "failure-detectors",
  question: "Which failure detector fails over fastest: phi accrual or a fixed timeout?",
  base: {
    system: "failure-detector",
    nodes: 3,
    rate: 30,
    // False suspicions count until the kill.
    faultSchedule: [{ at: 20, fault: "kill", target: "leader", duration: 3 }],
    duration: 24,
  },
  networks: ["300ms", "lossy"],
  settings: {
    "fixed 300 ms": { "failure-detector.timeoutMs": 300 },
    "fixed 1 s": { "failure-detector.timeoutMs": 1_000 },
    "phi 8, floor 25 ms": { "failure-detector.phi": 8, "failure-detector.minDeviationMs": 25 },
    "phi 8, floor 100 ms": { "failure-detector.phi": 8, "failure-detector.minDeviationMs": 100 },
  },
  metrics: ["outage", "false-detections"],
  limits: { "false-detections": 30 },
  goal: "outage",
};

export const builtinStudies: readonly StudyInput[] = [elections, watches, failureDetectors];
