/** Dependencies that are set up for their callers: etcd with users and TLS, and MariaDB with migrations. */
import { projectsOf, testCases } from "./testing/cases.ts";

const open = projectsOf("access");
const IDLE = "run --plan idle.yaml --shrink-budget 0";

testCases(open, {
  "kept-token": { args: IDLE, code: 1, anomaly: "liveness: no recovery", prints: ["invalid auth token"] },
  "kept-token-fixed": { args: `${IDLE} --set fixed=true`, code: 0 },
  "other-prefix": {
    args: "run -s 1 --system flags --set prefix=other/ --shrink-budget 0",
    code: 2,
    reason: "permission denied",
  },
  "restored-with-tls": {
    args: "run -s 1 --system flags --set fixed=true --set linuxPrograms=store,api --faults restore -d 2s --fault-interval 4s",
    code: 0,
    prints: ["single calls from api to store (encrypted between two Linux programs)"],
  },
  migrations: { args: "run -s 1 --system migrated", code: 0 },
});
