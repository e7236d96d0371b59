/**
 * What may happen at the calls of an operation. Each event has a rank, and lower ones are tried first: most mistakes
 * lie between a read and a write, between two writes, or in the retry of a write.
 */

import { kindOfCall } from "../../../core/cluster/traffic/remote-calls.ts";
import { type CallFault, turnOf } from "../../../core/plan/case.ts";
import { followsCall } from "../../../protocols/wire/errors/names.ts";
import type { Call, Profile } from "./profile.ts";

export interface Ranked {
  readonly fault: CallFault;
  readonly rank: number;
}

/** Longer than usual timeouts and leases. */
export const LONG_MS = 35_000;
/** More than the ten connections of a usual pool. */
export const IN_A_ROW = 12;
export const LEAST_GAP_MS = 100;
/** How long a call is kept waiting for an operation. */
export const HOLD_MS = { least: 300, most: 3_000 };
/** Most retries and reconnections are over after this. */
export const RETRYING_MS = 2_500;
/** No run waits for a limit or a timer if that takes more polls than this. */
export const MOST_POLLS = 2_000;
export const DOWN_MS = 100;
/** After these, nothing has been read or changed yet. */
export const IDLE_STATEMENT = /^(?:begin|start transaction|rollback|multi|unwatch)\b[^;]*;?$/i;

/** How long a case waits for late calls. It is rounded up to a power of two, so that cases share their serial runs. */
export function gapAfter(lagMs: number): number {
  let gap = LEAST_GAP_MS;
  while (gap < LEAST_GAP_MS + lagMs) gap *= 2;
  return Math.min(gap, LONG_MS);
}

export function at(
  call: Call,
  action: CallFault["action"],
  rank: number,
  forMs = 0,
  more: Partial<CallFault> = {},
): Ranked[] {
  const { from, to, operation, [turnOf({ action, ...more })]: nth } = call;
  return nth === undefined ? [] : [{ rank, fault: { action, from, to, operation, nth, forMs, ...more } }];
}

export function faultsAt({ calls, lagMs }: Profile): Ranked[] {
  return calls.flatMap((call, i) => {
    const isMidway = lagMs > 0 || calls.slice(i + 1).some(({ mayWrite }) => mayWrite);
    // A login has no line of its own, so a finding says more at the query that follows it.
    const isIdle = call.isRoutine || IDLE_STATEMENT.test(call.operation);
    const minor = (call.mayWrite ? 0 : 14) + (isIdle ? 10 : 0);
    // A transaction that is cut off is rolled back, unless it has called another service.
    const safe = isInTransaction(calls, i) ? 8 : 0;
    return [
      ...at(call, "lost-reply", 7 + minor + safe),
      // Drivers take a clean close for that of an idle connection, and may send the request again.
      ...at(call, "closed-reply", 13 + minor + safe),
      ...at(call, "kill", (isMidway ? 7 : 18) + minor + safe, DOWN_MS),
      // Work that was acknowledged may exist only in memory until this call.
      ...(call === calls.find(({ from, isLate, mayWrite }) => from === call.from && isLate && mayWrite)
        ? at(call, "kill", 9, DOWN_MS, { isEarly: true })
        : []),
      ...at(call, "lost-request", 12 + minor),
      ...errorsAt(call, minor),
      ...at(call, "late-reply", 17 + minor + safe, LONG_MS),
      ...(call.mayWrite ? at(call, "late-request", 26 + safe, LONG_MS) : []),
    ];
  });
}

/** The first error of each form comes early. After a read, both forms are the same to the caller. */
function errorsAt(call: Call, minor: number): Ranked[] {
  const forms = [
    call.errors.filter((error) => !followsCall(error)),
    call.errors.filter((error) => followsCall(error) && call.mayWrite),
  ];
  return forms.flatMap((errors) =>
    errors.flatMap((error, nth) => at(call, "error", (nth === 0 ? 11 : 25) + minor, 0, { error })),
  );
}

/** The moments at which the operation waits for `forMs`, so that another runs in between. */
export function gapsAt({ calls }: Profile, forMs: number): Ranked[] {
  return calls.flatMap((call, i) => {
    if (IDLE_STATEMENT.test(call.operation)) return [];
    const rest = calls.slice(i + 1).filter(({ operation }) => !/^commit/i.test(operation));
    const rank = rest.some(({ mayWrite }) => mayWrite) ? (call.mayWrite ? 8 : 6) : rest.length > 0 ? 10 : 16;
    // Others see such a write, as of a job, before they can see what the transaction has written.
    const isBeforeCommit =
      call.mayWrite &&
      calls
        .slice(0, i)
        .some(
          ({ from, to }, j, earlier) =>
            from === call.from &&
            to !== call.to &&
            j === earlier.findLastIndex((each) => each.to === to) &&
            isInTransaction(calls, j),
        );
    const hasOwnGap = i === 0 || call.overlaps || calls[i + 1]?.overlaps === true;
    return [
      ...at(call, "late-reply", isBeforeCommit ? 6 : rank, forMs),
      ...(hasOwnGap ? at(call, "late-request", 18, forMs) : []),
    ];
  });
}

/** The moments at which the caller may hold a lease, and has yet to write. */
export function stallsAt(
  { calls }: Profile,
  canPause: (service: string) => boolean,
  forMs: number,
): Ranked[] {
  return calls.flatMap((call, i) => {
    const mayHold = [calls.slice(0, i + 1), calls.slice(i + 1)].every((some) =>
      some.some(({ mayWrite }) => mayWrite),
    );
    const rank = mayHold && !isInTransaction(calls, i) ? 14 : 32;
    if (IDLE_STATEMENT.test(call.operation)) return [];
    return canPause(call.from)
      ? at(call, "pause", rank, forMs)
      : mayHold
        ? at(call, "late-reply", rank, forMs)
        : [];
  });
}

/** Faults at the calls that appear only under a fault, such as retries and compensations. */
export function furtherFaults(usual: Profile, faulty: Profile): Ranked[] {
  const unseen = usual.calls.map(kindOfCall);
  return faulty.calls.flatMap((call) => {
    const position = unseen.indexOf(kindOfCall(call));
    if (position >= 0) unseen.splice(position, 1);
    if (position >= 0 || !call.mayWrite) return [];
    return [...at(call, "lost-reply", 20), ...at(call, "lost-request", 24), ...at(call, "kill", 26, DOWN_MS)];
  });
}

/**
 * A fault that goes on, if it has kept the operation from changing anything. It uses up the service's own retries, or
 * else the client repeats the operation, which uses up a pool that leaks.
 */
export function lastingFault(
  fault: CallFault,
  usual: Profile,
  faulty: Profile,
): { readonly faults: CallFault[]; readonly repeats: number } | undefined {
  const isHit = (call: Call): boolean => kindOfCall(call) === kindOfCall(fault);
  const first = usual.calls.find(({ mayWrite }) => mayWrite) ?? usual.calls.at(-1);
  const isFirst =
    first !== undefined && isHit(first) && !first.isLate && usual.calls.filter(isHit).length === 1;
  if (!isFirst || fault.nth > 1 || !["error", "lost-request"].includes(fault.action)) return undefined;
  if (followsCall(fault.error ?? "")) return undefined;
  const faults = Array.from({ length: IN_A_ROW }, (_, i) => ({ ...fault, nth: i + 1 }));
  if (faulty.calls.filter(isHit).length > 1) return { faults, repeats: 0 };
  const isClean = faulty.error !== undefined && faulty.calls.every((call) => isHit(call) || !call.mayWrite);
  return isClean ? { faults, repeats: IN_A_ROW - 1 } : undefined;
}

/** Whether two operations may touch the same data: a table, or any other service as a whole. */
export function mayConflict(one: Profile, other: Profile): boolean {
  const [own = [], its = []] = [one, other].map(({ calls }) => calls.flatMap(dataOf));
  return own.length === 0 || its.length === 0 || own.some((each) => its.includes(each));
}

/**
 * Whether the race at a gap is conflict serializable: the `partner` conflicts with the calls on at most one side of the
 * gap, so that the data ends as in a serial run. The race may still differ by what no call shows, such as a variable.
 */
export function isSerializable({ calls }: Profile, gap: CallFault, partner: Profile): boolean {
  const turn = turnOf(gap);
  const held = calls.findIndex((call) => kindOfCall(call) === kindOfCall(gap) && call[turn] === gap.nth);
  // Calls that overlap the held one may fall on either side.
  if (calls[held]?.overlaps || calls[held + 1]?.overlaps) return false;
  const done = turn === "reply" ? held + 1 : held;
  return [calls.slice(0, done), calls.slice(done)].some(
    (side) => !side.some((call) => partner.calls.some((other) => areInConflict(call, other))),
  );
}

/** A call that names no table may touch all data of its service. */
function areInConflict(one: Call, other: Call): boolean {
  if (one.to !== other.to || !(one.mayWrite || other.mayWrite)) return false;
  const [own, its] = [dataOf(one), dataOf(other)];
  return own.some((name) => its.some((each) => name === each || [name, each].includes(one.to)));
}

/** The tables that a call names, or else its service. The bounds of a transaction touch nothing. */
function dataOf({ to, operation }: Call): readonly string[] {
  if (/^(?:begin|start|commit|rollback)/i.test(operation)) return [];
  const text = operation.toLowerCase().replace(/["`]/g, "");
  return text.match(/(?<=\b(?:from|into|update|join) )(?!set\b)[\w.]+/g) ?? [to];
}

function isInTransaction(calls: readonly Call[], position: number): boolean {
  const same = calls.slice(0, position + 1).filter(({ to }) => to === calls[position]?.to);
  const last = same.findLast(({ operation }) =>
    /^(?:begin|start transaction|commit|rollback)/i.test(operation),
  );
  return /^(?:begin|start)/i.test(last?.operation ?? "");
}
