import { expect, it } from "vitest";
import { SECOND } from "../runtime/runtime.ts";
import { ClockLog, leaseIn } from "./waits.ts";

it("rounds timers and leases up, and notes a timer that no trial outlasts", () => {
  const log = new ClockLog();
  for (const seconds of [1, 30, 600, 1e6, Infinity]) log.timer(seconds);
  for (const text of ["Lease/LeaseGrant {1: 5}", "SET a b EX 15", "GET a"]) log.request(text);
  expect(log.clocks).toEqual({ timers: [40, 1_100], leases: [8, 40], retries: [], hasLonger: true });
});

it.each([
  ["attempts that are served", [0, 2, 4, 6], true, []],
  ["a burst of attempts", [0, 0.1, 0.2, 0.3], false, []],
  ["50 retries, 2 s apart", [0, 2, 4], false, [150]],
  ["three times the retries so far", Array.from({ length: 101 }, (_, i) => i), false, [375]],
  ["a long backoff, up to a limit", [0, 100, 300], false, [1_100]],
])("sizes an outage by %s", (_name, times, isServed, retries) => {
  const log = new ClockLog();
  for (const time of times) {
    log.attempt("api-1", "db-1", "dial", time * SECOND);
    if (isServed) log.served("api-1", "db-1");
  }
  expect(log.clocks.retries).toEqual(retries);
  log.served("api-1", "db-1");
  expect(log.clocks.retries).toEqual(retries);
});

it.each([
  ["Watch/Watch {1: {1: routes/}}", { watches: [0] }],
  ["SUBSCRIBE changes", { watches: [0] }],
  ["Auth/Authenticate {1: api}", { leases: [375] }],
])("sees what %s waits for", (text, clocks) => {
  const log = new ClockLog();
  log.request(text);
  expect(log.clocks).toEqual({ timers: [], leases: [], retries: [], ...clocks });
});

it.each([
  ["SET lock a NX PX 300000", 300],
  ["update jobs set until = now() + interval '10 minutes'", 600],
  ["Lease/LeaseGrant {1: 5}", 5],
  ["SET count 300", 0],
])("reads the lease of %s", (text, seconds) => {
  expect(leaseIn(text)).toBe(seconds);
});
