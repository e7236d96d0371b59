/** Preloaded into each thread of a command. It appends what core/runner/counts.ts publishes to the file COUNTS_FILE. */
const { subscribe } = require("node:diagnostics_channel");
const { appendFileSync } = require("node:fs");
const { getEnvironmentData } = require("node:worker_threads");

const file = process.env.COUNTS_FILE;
/** About what an event costs on a slow machine. */
const MICROSECONDS_PER_EVENT = 20;
let events = 0;

subscribe("faultline:counts", (step) => {
  events += step.events ?? 0;
  appendFileSync(file, `${JSON.stringify(step)}\n`);
});

// The shrinker divides a budget of CPU time. With a clock of events, it takes the same steps on every machine.
// The real time of Linux programs, which cluster/cpu-time.ts adds, is taken off.
process.cpuUsage = () => ({
  user: events * MICROSECONDS_PER_EVENT,
  system: -Number(getEnvironmentData("faultline.serverCpu")?.[0] ?? 0),
});
