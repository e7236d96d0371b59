/** Dependencies that become read-only, reply with an error or break a reply off. */
import { projectsOf, testCases } from "./testing/cases.ts";
import { DEPENDENCIES } from "./testing/planted/others.ts";
import { testReplays } from "./testing/searches.ts";

const open = projectsOf("dependencies");
const DEMOTE = "run --faults demote --duration 4s --rate 5 --seed 1 --shrink-budget 0";
const demoted = (CASE: string) => ({ args: `${DEMOTE} --system ./db.mjs`, env: { CASE } });
const STUCK = { code: 1, anomaly: "liveness: no recovery" };

testCases(open, {
  "demote-read-write": { ...demoted("demote-read-write"), ...STUCK, prints: ["during recovery"] },
  "demote-begin": { ...demoted("demote-begin"), ...STUCK, prints: ["read-only transaction"] },
  "demote-recovery": { ...demoted("demote-recovery"), code: 0 },
  "demote-setting": { ...demoted("demote-setting"), code: 0 },
  "demote-view": { ...demoted("demote-view"), code: 0 },
  "demote-function": { ...demoted("demote-function"), ...STUCK, prints: ["a stored function after demote"] },
  "mysql-demote": { args: `${DEMOTE} --system mysql-demote`, ...STUCK, prints: ["--read-only"] },
  "mysql-demote-fixed": { args: `${DEMOTE} --system mysql-demote --set fixed=true`, code: 0 },
  "wrong-value": {
    args: "run --plan wrong-value.yaml",
    code: 254,
    reason: "byte is 0; give a number from 1",
  },
  "demote-without-database": {
    args: `${DEMOTE} --system ./gateway.mjs`,
    env: { RETRY: "status" },
    code: 254,
    reason: "fault demote needs connections to",
  },
});

testReplays(open, DEPENDENCIES);
