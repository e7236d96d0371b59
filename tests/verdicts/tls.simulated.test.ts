/** Linux programs that speak only TLS, with Faultline's clients and with Node programs. */
import { expect, it } from "vitest";
import { NODE } from "../../src/cli/testing/command-line.ts";
import { testCases } from "./testing/cases.ts";
import { tlsProjects } from "./testing/tls.ts";

const open = tlsProjects();
const RELAY = "run -s 1 --system relay --faults lost-reply --target api --shrink-budget 0";

testCases(open, {
  gateway: { args: "run -s 1", code: 0 },
  paths: { args: "run -s 1 --set client=paths", code: 254, reason: "tls.ca is no certificate in PEM" },
  cache: { args: "run -s 1 --system cache", code: 0 },
  PostgreSQL: { args: "run -s 1 --system own-postgres", code: 0 },
  retried: {
    args: `${RELAY} --set retries=1`,
    code: 1,
    anomaly: "counter: value above the bounds",
    prints: [/POST \/\d .*200 OK \d+; the reply is lost/],
    omits: ["TLS handshake", "encrypted"],
  },
  encrypted: {
    args: "run -s 1 --system relays --faults error-reply --target api",
    code: 2,
    reason: "its calls are encrypted",
    omits: ["raise --duration"],
  },
  "retried-fixed": { args: RELAY, code: 0 },
});

it("etcd behind TLS repeats in a second process", async () => {
  const project = open();
  const args =
    "run -s 1 --system etcd --place simulated --set tls=mutual --nodes 1 --faults kill -d 3s --fault-interval 1s --rate 20";
  const { result } = await project.check({ args, code: 0 });
  const again = await project.check({ args, code: 0, node: NODE });
  expect([typeof result.traceHash, again.result.traceHash]).toEqual(["string", result.traceHash]);
});
