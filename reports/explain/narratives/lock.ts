/** Locks: a holder that outlives its lease, and one that never releases. */
import type { LockSignature } from "../../../checkers/coordination/mutual-exclusion.ts";
import type { Operation } from "../../../core/history/history.ts";
import { SECOND } from "../../../core/runtime/runtime.ts";
import { lasting } from "../../html/format.ts";
import { endOf } from "../operations.ts";
import type { Row } from "../row.ts";
import { eventStep, type Narrator, operationStep, operationsOf, workloadOptionsOf } from "./narrative.ts";

export const lockOutlived: Narrator = ({ run, witness }) => {
  const done = operationsOf<LockSignature>(run).filter((each) => each.type === "ok");
  const acquires = done.filter((each) => each.f === "acquire");
  const [stale, fresh] = done
    .filter((each) => witness.includes(each) && each.f !== "read")
    .flatMap((act) => {
      const acquire = acquires.findLast(
        ({ process, invokeIndex }) => process === act.process && invokeIndex <= act.invokeIndex,
      );
      return acquire === undefined ? [] : { act, acquire, token: acquire.output.fence };
    })
    .sort((a, b) => a.token - b.token);
  if (stale?.act.f !== "increment" || fresh === undefined || fresh.token === stale.token) return undefined;
  const { act: write, acquire } = stale;
  const { lease, ttl, renewed } = acquire.output;
  if (lease === "0") return undefined;
  const keepalive = done.findLast(
    (each) =>
      each.f === "keepalive" &&
      each.output.ttl > 0 &&
      each.process === write.process &&
      each.invokeIndex > acquire.invokeIndex &&
      each.invokeIndex < write.invokeIndex,
  );
  const expiry = (keepalive?.invokeTime ?? acquire.invokeTime + renewed) + ttl * SECOND;
  // Otherwise the lease was not outlived, and the server is to blame.
  if (expiry > fresh.acquire.completeTime || fresh.acquire.completeTime > write.completeTime)
    return undefined;

  const { guard } = workloadOptionsOf(run);
  const isUnfenced = guard === "check" || guard === "none";
  const { before } = write.output;
  // A holder that began its increment after the next grant has outlived its lease without a pause in that increment.
  const hasPaused = write.input.think > 0 && write.invokeTime < fresh.acquire.completeTime;
  const other = fresh.act.f === "increment" ? fresh.act.output.before + 1 : undefined;
  const granted = (each: Operation, text: string): Row =>
    operationStep(each, { call: "acquire", time: each.completeTime }, text);
  const isLast = fresh.act.f === "increment" && fresh.act.output.revision < write.output.revision;
  return {
    clause: `a lock holder outlived its lease, and ${isLast ? "overwrote a later holder's update" : "still wrote"}`,
    steps: [
      granted(acquire, `Client ${write.process} acquires the lock, with a lease of ${ttl} s`),
      ...(hasPaused
        ? [
            eventStep(
              write,
              { time: write.invokeTime, until: write.invokeTime + write.input.think, label: "paused" },
              `Client ${write.process} reads ${before}${guard === "check" ? ", checks that it holds the lock," : ""} and pauses for ${lasting(write.input.think)}`,
            ),
          ]
        : []),
      granted(fresh.acquire, `The lease expires, and client ${fresh.act.process} acquires the lock`),
      ...(other === undefined
        ? []
        : [
            operationStep(
              fresh.act,
              { call: `write ${other}`, time: fresh.act.completeTime },
              `Client ${fresh.act.process} reads ${other - 1} and writes ${other}`,
            ),
          ]),
      operationStep(
        write,
        { call: `write ${before + 1}`, time: write.completeTime },
        `Client ${write.process} ${hasPaused ? "" : `reads ${before} and `}writes ${before + 1}, ${isUnfenced ? "without a" : "despite its old"} fencing token`,
      ),
    ],
    edges: [
      other === undefined
        ? [fresh.act, write, isUnfenced ? "no token" : "old token"]
        : isLast
          ? [fresh.act, write, "overwritten"]
          : [write, fresh.act, "overwritten"],
    ],
    faults: isUnfenced ? [] : undefined,
    isComplete: isUnfenced,
  };
};

/** Only of a lock without a lease: with one, it is the server's task to release it. */
export const lockNeverReleased: Narrator = ({ run }, waiter) => {
  if (waiter.f !== "acquire" || waiter.type !== "fail" || workloadOptionsOf(run).leased !== false)
    return undefined;
  const earlier = run.history.client.filter(({ invokeIndex }) => invokeIndex < waiter.invokeIndex);
  const acquires = earlier.filter(({ f }) => f === "acquire").sort((a, b) => endOf(a) - endOf(b));
  const last = acquires.findLast(({ type }) => type === "ok");
  const ending =
    last &&
    earlier.find(
      ({ f, type, process, invokeIndex }) =>
        process === last.process && invokeIndex > last.invokeIndex && (f === "release" || type === "info"),
    );
  const isHeld = last !== undefined && ending?.type !== "ok";
  const holder = isHeld
    ? last
    : acquires.find((each) => each.type === "info" && endOf(each) >= (ending?.invokeTime ?? 0));
  const lost = isHeld ? ending : holder;
  if (holder === undefined || lost === undefined) return undefined;
  const outcome = lost.type === "fail" ? "failed" : "unknown";
  const steps = isHeld
    ? [
        operationStep(
          holder,
          { call: "acquire" },
          `Client ${holder.process} acquires the lock, which has no lease`,
        ),
        operationStep(
          lost,
          { call: lost.f, result: outcome },
          `Client ${holder.process}'s ${lost.f} ${lost.type === "fail" ? "fails" : "gets no response"}, and it abandons the lock`,
        ),
      ]
    : [
        operationStep(
          holder,
          { call: "acquire", result: outcome },
          `Client ${holder.process} never learns whether it acquired the lock, and does not release it`,
        ),
      ];
  return {
    title: "Lock never released",
    clause: `a lock without a lease was abandoned, and no client got it for ${lasting(waiter.completeTime - endOf(lost))}`,
    steps: [
      ...steps,
      operationStep(
        waiter,
        { call: "acquire", result: "failed" },
        `With all faults healed, client ${waiter.process} still cannot acquire it`,
      ),
    ],
    edges: [[holder, waiter, "not released"]],
    period: [lost.invokeTime, endOf(lost)],
    isComplete: true,
  };
};
