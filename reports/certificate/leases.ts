/**
 * Leases, and locks that hang on them, as registers. Their end is an operation too: one that may happen at any time
 * after the release was asked for, or after the last successful renewal has run out, and not before. Clocks are taken
 * to be right here; the checkers leave room for those that are not.
 */
import type { LeaseSignature } from "../../checkers/coordination/lease.ts";
import type { LockSignature } from "../../checkers/coordination/mutual-exclusion.ts";
import type { Operation, OperationOf } from "../../core/history/history.ts";
import type { Nanos } from "../../core/history/op.ts";
import { type Evidence, inTime, type Named, nameOf, withObjection } from "./evidence.ts";
import type { Step } from "./verifier.ts";

const SECOND = 1_000_000_000;

type LockOperation = Operation<LockSignature>;
type Acquire = OperationOf<LockSignature, "acquire"> & { readonly type: "ok" };
const LOCK = "the lock";
const STILL_HELD = "it was given the lock, which another still holds then.";

/** Whoever is given the lock finds it free; whoever counts under it is the first to go on from that number. */
export function evidenceOfLock(
  client: readonly LockOperation[],
  witness: readonly LockOperation[],
): readonly Evidence[] {
  const operations = witness.flatMap((operation): readonly Named[] => {
    if (operation.type !== "ok") return [];
    const { f, output } = operation;
    if (f === "acquire")
      return [
        withObjection(inTime(operation as Operation, swap(LOCK, null, taken(output.fence))), STILL_HELD),
        ...endOfHold(client, operation),
      ];
    if (f !== "increment" || !output.written) return [];
    return [inTime(operation as Operation, swap(`what follows ${output.before}`, null, output.before + 1))];
  });
  return [{ order: "time", operations }];
}

function endOfHold(client: readonly LockOperation[], hold: Acquire): readonly Named[] {
  const { ttl, renewed, fence } = hold.output;
  const later = client.filter(
    ({ process, invokeIndex }) => process === hold.process && invokeIndex > hold.completeIndex,
  );
  const next = later.findIndex(({ f }) => f === "release" || f === "acquire");
  const renewals = next === -1 ? later : later.slice(0, next);
  const runOut = Math.max(hold.invokeTime + renewed + ttl * SECOND, ...renewals.map(aliveUntil));
  const end = Math.min(firstEvent(client, runOut), later[next]?.invokeIndex ?? Number.POSITIVE_INFINITY);
  return from(end, `the end of ${nameOf(hold as Operation)}`, swap(LOCK, taken(fence), null));
}

function taken(fence: number): string {
  return `taken with token ${fence}`;
}

function swap(object: string, old: unknown, now: unknown): readonly Step[] {
  return [
    ["read", object, old],
    ["write", object, now],
  ];
}

type LeaseOperation = Operation<LeaseSignature>;
const BEGINS: Step = ["write", "the lease", "alive"];
const ALIVE: Step = ["read", "the lease", "alive"];
const ENDED: Step = ["read", "the lease", "ended"];
const ENDS: Step = ["write", "the lease", "ended"];

/** One lease, which some found alive, and others ended. */
export function evidenceOfLease(
  client: readonly LeaseOperation[],
  witness: readonly LeaseOperation[],
): readonly Evidence[] {
  const lease = witness.map(leaseOf).find((id) => id !== undefined);
  const own = client.filter((operation) => leaseOf(operation) === lease && operation.type !== "fail");
  const told = witness.filter((operation) => operation.f === "read" || own.includes(operation));
  const fate = own.filter(({ f }) => f === "grant" || f === "revoke");
  const operations = [...new Set([...fate, ...told])].map((operation) =>
    inTime(operation as Operation, stepsOnLease(operation, own)),
  );
  const end = firstEvent(client, Math.max(0, ...own.map(aliveUntil)));
  return [{ order: "time", operations: [...operations, ...from(end, "the end of the lease", [ENDS])] }];
}

function leaseOf(operation: LeaseOperation): string | undefined {
  if (operation.f === "grant") return operation.output?.lease;
  return operation.f === "read" || operation.f === "recall" ? undefined : operation.input.lease;
}

/** What it says of the lease whose operations are `own`. Keys go when their lease ends, and never else. */
function stepsOnLease(operation: LeaseOperation, own: readonly LeaseOperation[]): readonly Step[] {
  if (operation.f === "revoke") return [ENDS];
  if (operation.type !== "ok") return [];
  const { f, output, invokeIndex } = operation;
  switch (f) {
    case "grant":
      return [BEGINS];
    case "put":
      return [ALIVE];
    case "keepalive":
      return [output.ttl > 0 ? ALIVE : ENDED];
    case "inspect":
      return [output.ttl >= 0 ? ALIVE : ENDED];
    case "recall":
      return [];
    case "read": {
      const found = own.map((put) => {
        if (put.f !== "put") return undefined;
        if (output.leases[put.input.key] === put.input.lease) return ALIVE;
        return put.type === "ok" && put.completeIndex < invokeIndex ? ENDED : undefined;
      });
      return [ALIVE, ENDED].filter((step) => found.includes(step));
    }
  }
}

/** The time until which a lease is guaranteed to live, by the response of one operation. */
function aliveUntil({ f, type, output, invokeTime }: LockOperation | LeaseOperation): Nanos {
  return type === "ok" && (f === "grant" || f === "keepalive") && output.ttl > 0
    ? invokeTime + output.ttl * SECOND
    : 0;
}

/** Index of the first event of clients at `time` or later; Infinity if there is none. */
function firstEvent(client: readonly (LockOperation | LeaseOperation)[], time: Nanos): number {
  let first = Number.POSITIVE_INFINITY;
  for (const { invokeIndex, invokeTime, completeIndex, completeTime } of client) {
    if (invokeTime >= time) first = Math.min(first, invokeIndex);
    if (completeTime >= time) first = Math.min(first, completeIndex);
  }
  return first;
}

/** What may happen at any time from just before an event on; nothing if there is no such event. */
function from(event: number, name: string, steps: readonly Step[]): readonly Named[] {
  return event === Number.POSITIVE_INFINITY ? [] : [{ name, invoked: event - 0.5, completed: null, steps }];
}
