import { expect, it } from "vitest";
import { ArrivalQueues } from "../../../../core/runner/arrivals.ts";
import { MILLISECOND } from "../../../../core/runtime/runtime.ts";
import { steadyRequests } from "../../../../core/timeline/load-requests.ts";
import { remarksOn } from "../remarks.ts";
import { loadFiguresOf, meanLoad } from "./profile.ts";

/** The remarks on a real run in which every request is sent 30 ms after it was due. */
function remarksIf(areClientsBusy: boolean): string {
  const plan = { rate: 10, duration: 1, timeout: 1, concurrency: 1, place: "processes" };
  const queues = new ArrivalQueues(plan, 1, 0, () => true);
  const operations = Array.from({ length: 10 }, (_, index) => {
    const due = queues.dueTime(index);
    if (areClientsBusy) queues.pace({}).next({ time: due, threads: [0], free: [] });
    const time = due + 30 * MILLISECOND;
    queues.record({ type: "invoke", index, time }, 0, index);
    return { type: "ok", f: "read", invokeIndex: index, invokeTime: time, completeTime: time + 1 };
  });
  const requests = steadyRequests({ client: operations, end: Infinity }, [queues.arrivals], [], true);
  const load = meanLoad([loadFiguresOf({ requests, operations, run: { plan, requests, result: {} } }, 0)]);
  return remarksOn({ metrics: ["latency"], limits: {} }, [{ setting: "a", load }], []).join(" ");
}

it("blames the tester for a delay while a client was free", () => {
  expect(remarksIf(false)).toContain("100% of the requests were sent late by Faultline itself, by 30 ms");
  expect(remarksIf(false)).not.toContain("free client");
});

it("blames the clients for a delay while all of them were busy", () => {
  expect(remarksIf(true)).toContain("100% of the requests waited for a free client");
  expect(remarksIf(true)).not.toContain("sent late");
});
