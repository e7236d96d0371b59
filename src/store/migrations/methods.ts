/** Nights stored no methods before 0.8, and studies none before 0.9. Each of these metrics began with method 1. */
export const FIRST_METHODS: { readonly [metric: string]: number } = Object.fromEntries(
  [
    "false-elections",
    "leader-changes",
    "false-detections",
    "failover",
    "outage",
    "mean-outage",
    "longest-outage",
    "recovery",
    "unserved",
    "throughput",
    "latency",
    "latency-p99",
    "watch-lag",
    "watch-lag-p99",
    "watch-errors",
    "watches-compacted",
    "leases-lost",
    "lease-overstay",
    "duplicates",
  ].map((metric) => [metric, 1]),
);
