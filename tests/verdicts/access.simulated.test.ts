/** Dependencies that are set up for their callers: etcd with users and TLS, and MariaDB with migrations. */
import { expect, it } from "vitest";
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
  migrations: { args: "run -s 1 --system migrated", code: 0 },
});

it("restored-with-tls", async () => {
  const { result } = await open().check({
    args: "run -s 1 --system flags --set fixed=true --set linuxPrograms=store,api --faults restore -d 2s --fault-interval 4s",
    code: 0,
  });
  expect(JSON.stringify(result.scope)).toContain("single calls from api to store");
});
