/** Which leases expired although their owners were renewing them. */
import type { Operation } from "../../core/history/history.ts";
import type { Json, Nanos } from "../../core/history/op.ts";
import { SECOND } from "../../core/runtime/runtime.ts";
import { median } from "../../core/statistics.ts";
import type { Period } from "../../core/timeline/periods.ts";
import type { MeasuredRun } from "./measured-run.ts";
import { type Sample, unfinishedIf } from "./metric.ts";
import { rateOf } from "./rates.ts";

/** The functions that wait for a lock or for leadership. Their client keeps its lease alive meanwhile. */
const WAITING = ["acquire", "campaign"];

/** The functions that grant a lease, and return its TTL in seconds. */
export const GRANTING = ["grant", "register", ...WAITING];

/** The functions that a holder calls between its renewals. It cannot renew while such a call hangs. */
const HOLDING = ["increment", "proclaim"];

const RENEWED_LATE =
  "the load gave many owners no turn to renew within the TTL; raise the rate, or lower the concurrency";

/** Each renewal is a chance to see a loss. So many of them may come too late for lack of a turn, and leave the count about right. */
const MOST_LAPSED = 0.1;

/** How many leases per hour expired although their owners had always tried to renew them in time. */
export function leasesLost(
  measured: MeasuredRun,
  _: unknown,
  periods?: readonly Period[],
): Sample | undefined {
  const { lost, unconfirmed, lapsed } = fatesOfLeases(measured.operations);
  const renewals = measured.operations.filter(({ f }) => f === "keepalive").length;
  if (renewals === 0 && lost.length + unconfirmed.length === 0) return undefined;
  const sample = rateOf(measured, lost, periods);
  if (rateOf(measured, unconfirmed, periods)?.value) return unfinishedIf(true, sample);
  // Other workloads let leases lapse on purpose, but an instance of a registry always means to renew in time.
  const isRegistry = measured.operations.some(({ f, type }) => f === "register" && type === "ok");
  const isBlind = isRegistry && lapsed.length > MOST_LAPSED * renewals;
  return isBlind && !sample?.value ? { missing: RENEWED_LATE } : unfinishedIf(isBlind, sample);
}

/** A lease is "unconfirmed" if it may have been lost, and has "lapsed" if its owner slept for longer than the TTL. */
type Fate = "lost" | "unconfirmed" | "lapsed";

/** The period begins when the last renewal was sent. Its owner counts as asleep only from the end of the period. */
type KeptLease = Period & { readonly ttl: Nanos; readonly hasFailed?: boolean };

/** A renewal is late if less than its usual latency is left of the TTL, unless this share of the TTL is left. */
const MOST_TRANSIT = 0.1;

/** An owner has to allow for the usual time of its requests. Only a wait of over half the TTL is the store's doing. */
function hangIn(waited: Nanos, ttl: Nanos): Nanos {
  return waited > ttl / 2 ? waited : 0;
}

/** For each lease that had such a fate, the time from its last renewal until its last attempt. */
function fatesOfLeases(operations: readonly Operation[]): Record<Fate, readonly Period[]> {
  /** The lease of a client, or one of several, which has a name. */
  const leaseOf = ({ f, process, input, output }: Operation): Json => {
    const { lease, id } = Object(f === "grant" ? output : input);
    return lease ?? registrars.get(id) ?? process;
  };
  // An instance of a registry names its entry if it may go on as another process.
  const registrars = new Map(
    operations.flatMap(({ f, process, input }) =>
      f === "register" ? [[Object(input).id, process] as const] : [],
    ),
  );
  const revoked = new Set(operations.filter(({ f }) => f === "revoke").map(leaseOf));
  const renewals = operations.filter(({ f, type }) => f === "keepalive" && type === "ok");
  const usual = median(renewals.map(({ invokeTime, completeTime }) => completeTime - invokeTime)) || 0;
  const kept = new Map<Json, KeptLease>();
  const replaced: KeptLease[] = [];
  const [lost, lapsed]: [Period[], Period[]] = [[], []];
  for (const operation of operations) {
    const { f, type, process, input, output, invokeTime, completeTime } = operation;
    const held = HOLDING.includes(f) && kept.get(process);
    if (held) {
      // The time to think is a pause that the holder makes on purpose.
      const waited = Math.max(0, completeTime - invokeTime - (Object(input).think ?? 0));
      const until = held.until + hangIn(waited, held.ttl);
      // The store refuses the write of a holder whose lease is gone.
      const { accepted, written } = Object(output);
      if (accepted === false || written === false) {
        (completeTime - until > held.ttl ? lapsed : lost).push({ from: held.from, until: completeTime });
        kept.delete(process);
      } else {
        const hasFailed = !accepted && (held.hasFailed === true || waited > held.ttl);
        kept.set(process, { ...held, until, hasFailed });
      }
    }
    if (f !== "keepalive" && !GRANTING.includes(f)) continue;
    const lease = leaseOf(operation);
    const seconds = type === "ok" ? Object(output).ttl : 0;
    const before = kept.get(lease);
    if (seconds > 0) {
      // A client that waits for its turn says when it last renewed.
      const { renewed = completeTime - invokeTime } = Object(output);
      const [from, ttl] = [invokeTime + (WAITING.includes(f) ? renewed : 0), seconds * SECOND];
      if (f !== "keepalive" && before !== undefined) replaced.push(before);
      kept.set(lease, { from, until: from + hangIn(completeTime - from, ttl), ttl });
    } else if (f === "keepalive" && before !== undefined) {
      // An owner that waits for a response is not asleep.
      const arrival = invokeTime + Math.min(usual, MOST_TRANSIT * before.ttl);
      const isGivenUp = arrival - before.until > before.ttl || revoked.has(lease);
      if (type === "ok" && !isGivenUp) lost.push({ from: before.from, until: completeTime });
      if (isGivenUp && !revoked.has(lease)) lapsed.push({ from: before.from, until: completeTime });
      if (type === "ok" || isGivenUp) kept.delete(lease);
      else kept.set(lease, { ...before, until: Math.max(before.until, completeTime), hasFailed: true });
    }
  }
  const unconfirmed = [...replaced, ...kept.values()].filter(
    ({ from, until, ttl, hasFailed }) => hasFailed && until - from > ttl,
  );
  return { lost, unconfirmed, lapsed };
}
