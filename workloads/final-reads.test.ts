import { expect, it } from "vitest";
import { simulate } from "../core/generator/simulate.ts";
import { onEachReplica } from "./final-reads.ts";

it.each([
  ["GET /kv/x: 503", 2],
  ["GET /kv/x: ECONNRESET", 10],
  ["timed out", 10],
])("a read that may be refused twice and fails with %s is tried %i times", (error, attempts) => {
  const failing = (inner) => ({
    next(context) {
      const step = inner.next(context);
      return { ...step, rest: failing(step.rest) };
    },
    update: (context, event) =>
      failing(inner.update(context, event.type === "ok" ? { ...event, type: "fail", error } : event)),
  });
  const events = simulate(failing(onEachReplica(1, [{ f: "read", value: null }], 10, 2)));
  expect(events).toHaveLength(2 * attempts);
});
