/** The mistakes of the folders of testdata/ that have only a few. Each constant is named after its folder. */
import { FIXED, type Mistake, type Mistakes } from "./mistake.ts";

const HUNT = "hunt --seed 1 --no-corpus";
const REPEATED = "serial runs: repeated operation";
const BY_VARIABLE = { env: { FIXED: "true" } };

const ignoredCommit = (CASE: string): Mistake => ({
  system: "./db.mjs",
  env: { CASE },
  fixed: BY_VARIABLE,
  search: "explore -f error-reply",
  anomaly: "no addition is lost: wrong final state",
});
const retriedCharge = (RETRY: string, fault: string): Mistake => ({
  system: "./gateway.mjs",
  broken: { env: { RETRY } },
  fixed: { env: { RETRY: "never" } },
  search: `explore -f ${fault}`,
  anomaly: REPEATED,
});

export const DEPENDENCIES = {
  "commit-extended": ignoredCommit("commit-extended"),
  "commit-simple": ignoredCommit("commit-simple"),
  "retry-after-504": retriedCharge("status", "error-reply"),
  "retry-after-reset": retriedCharge("reset", "lost-reply"),
  "clean-close": { system: "clean-close", fixed: FIXED, search: "explore -f cut-reply", anomaly: REPEATED },
} satisfies Mistakes;

export const APPLICATIONS: Mistakes = {
  "lost-addition": {
    system: "./system.ts",
    cwd: "costly",
    broken: { env: { BUG: "1" } },
    search: `${HUNT} --trials 6`,
    anomaly: "no addition is lost: wrong final state",
    maxOperations: 100,
  },
};

export const CLUSTERS: Mistakes = {
  "late-failover": {
    system: "./pair.mjs",
    broken: { env: { PATIENCE: "12" } },
    // The replica never takes over.
    fixed: { env: { PATIENCE: "100000" } },
    search: "hunt --faults partition --seed 1 --trials 4",
    // The replica takes over without the writes that the primary has taken since the cut.
    anomaly: "set: stale read",
    // The run of the hunt ends at that read, so no later read shows that the element returns.
    searchAnomaly: "set: lost element",
  },
};

const INCOMPLETE = "the copy is complete: wrong final state";

export const ETCD_SERVICES: Mistakes = {
  "start-gap": {
    system: "start-gap",
    fixed: FIXED,
    search: "explore --faults kill",
    anomaly: INCOMPLETE,
    prints: ["watch begins at revision"],
  },
  compaction: {
    system: "compaction",
    fixed: FIXED,
    search: `${HUNT} --faults compact --trials 10`,
    anomaly: INCOMPLETE,
  },
  "long-outage": {
    system: "long-outage",
    fixed: FIXED,
    search: `${HUNT} --faults partition,outage --trials 12`,
    anomaly: "the instance is a member: wrong final state",
    searchPrints: ["outage on store-1 for 2.5 min"],
  },
};

export const MINORITY: Mistakes = {
  // The hunt idles until the timer fires.
  expiry: {
    system: "expiry",
    fixed: BY_VARIABLE,
    search: `${HUNT} --faults none --trials 12`,
    anomaly: "it is connected: wrong final state",
    searchPrints: [/^6 runs.*1 invalid/m],
  },
};
