/** A lease that ended and took keys with it: its grant, its last renewals, and what its holder did afterwards. */
import { MISSING_KEY } from "../../../checkers/end-state/checkers.ts";
import { patternOf } from "../../../checkers/end-state/keys.ts";
import { serviceName } from "../../../core/cluster/traffic/remote-calls.ts";
import type { NodeId } from "../../../core/history/op.ts";
import { CLIENTS } from "../../../core/plan/regions.ts";
import { SECOND } from "../../../core/runtime/runtime.ts";
import { covers } from "../../../protocols/wire/etcd/keys.ts";
import type { Lease, LeaseEnd } from "../../../protocols/wire/etcd/leases.ts";
import { type Access, isPut, type Recorded } from "../../../protocols/wire/etcd/store.ts";
import { watchesIn } from "../../../protocols/wire/etcd/watches.ts";
import { counted, lasting, listed } from "../../html/format.ts";
import { IN_FLIGHT, isStreamed, isWrite } from "../calls.ts";
import { leaseText } from "./texts.ts";
import {
  arrival,
  isUndisturbed,
  PARTS,
  type Source,
  sentence,
  type Thread,
  type Told,
  wrongFamily,
} from "./thread.ts";
import { eventRow } from "./watch-threads.ts";

const MOST_KEYS = 2;

/** The latest first. */
export function leaseThreads(source: Source, leases: readonly Lease[]): Thread[] {
  const { focus } = source;
  const puts = source.accesses.filter(isPut).filter(({ result }) => result !== undefined);
  const written = new Map(puts.map(({ step, time }) => [step.keys.key, time]));
  const familyOf = (node: NodeId, key: string): string => `${node} ${patternOf(key)}`;
  const latest = new Map(puts.map((put) => [familyOf(put.request.from, put.step.keys.key), put]));
  return leases.toReversed().flatMap((lease): Thread[] => {
    const { id, grant, keys, end, renewed, ttl } = lease;
    if (end === undefined || keys.size === 0 || grant.from === CLIENTS) return [];
    const isInOperation = [...keys].some(
      ([key, { request }]) => source.operationOf(request) && !wrongFamily(focus, MISSING_KEY, key),
    );
    // A key that has the id of its lease in its name comes back under another name.
    const lost = [...keys.keys()].filter(
      (key) =>
        Number(written.get(key)) < end.time &&
        (isInOperation || keys.has(latest.get(familyOf(grant.from, key))?.step.keys.key ?? key)),
    );
    const missing = lost.find((key) => wrongFamily(focus, MISSING_KEY, key)?.includes(key) === false);
    const isLasting = lost.length === keys.size;
    const attempts = failedAttempts(lease, source);
    // By the last attempt, other parts of the program have stopped logging their own losses.
    const told = [attempts.at(-1)?.reply, lease.refusal].flatMap((reply) => reply?.arrived ?? []);
    const until = end.how === "expired" ? Math.min(end.time, renewed + ttl * SECOND) : end.time;
    return [
      {
        kind: "lease",
        node: grant.from,
        keys: [...keys.keys()].map((key) => ({ key })),
        names: [id, BigInt(`0x${id}`).toString()],
        // Programs revoke the leases of their locks all the time.
        trouble: missing !== undefined || (isLasting && end.how !== "revoked") ? "lasting" : "passing",
        period: { from: renewed, noticeable: renewed, until, told },
        isInOperation,
        diagnosis:
          missing === undefined
            ? undefined
            : {
                title: end.how === "expired" ? "Expired lease" : "Lost lease",
                clause: `${grant.from} still has no key ${patternOf(missing)}, ${lasting(focus.until - renewed)} after the lease was ${lease.renewals.some(({ sent }) => sent <= renewed) ? "last renewed" : "granted"}`,
              },
        rows: () => [
          ...beginningRows(lease, source),
          ...renewalRows(lease, end, source),
          endRow(lease, end, isLasting),
          ...attemptRows(attempts, source),
          ...sequelRows(lease, end, attempts.length > 0, source),
          // What it did meanwhile does not explain a key that is missing.
          ...(missing === undefined ? laterWorkRows(lease, end, source) : []),
        ],
      },
    ];
  });
}

/** The holder's puts of such keys since the last renewal, if the store refused the last of them: those refused alike. */
function failedAttempts({ grant, keys, renewed }: Lease, { accesses }: Source): Access[] {
  const families = new Set([...keys.keys()].map(patternOf));
  const puts = accesses
    .filter(isPut)
    .filter(({ request, reply }) => request.from === grant.from && request.sent > renewed && reply?.arrived)
    .filter(({ step }) => families.has(patternOf(step.keys.key)));
  const last = puts.at(-1)?.reply;
  return last?.decoded?.isError ? puts.filter(({ reply }) => reply?.what === last.what) : [];
}

function attemptRows([first, ...others]: readonly Access[], source: Source): Told[] {
  if (first === undefined) return [];
  const row = source.rowOf(first.request, PARTS.core);
  return [others.length === 0 ? row : { ...row, outcome: `${row.outcome} (${others.length + 1} times)` }];
}

function beginningRows({ grant, keys, revoke }: Lease, source: Source): Told[] {
  const [{ request }] = [...keys.values()] as [Access];
  return [
    source.rowOf(grant, PARTS.support),
    source.rowOf(request, PARTS.support),
    ...(revoke ? [source.rowOf(revoke, PARTS.core)] : []),
  ];
}

/** One row for the renewals that came to nothing; or else for the last, if there are none. */
function renewalRows({ renewals, renewed }: Lease, { time, how }: LeaseEnd, source: Source): Told[] {
  if (how !== "expired") return [];
  const failed = renewals.filter(({ sent }) => sent > renewed && sent < time);
  const [first = renewals.findLast(({ sent }) => sent <= renewed)] = failed;
  if (first === undefined) return [];
  const row = { ...source.rowOf(first, PARTS.support), order: first.sent };
  if (failed.length === 0) {
    const hasStopped = first === renewals.at(-1) && isUndisturbed(source.focus, renewed, time);
    return [
      {
        ...row,
        outcome: hasStopped ? "renewed; it sends no further renewal" : "the last renewal that succeeds",
      },
    ];
  }
  const fates = failed.map(({ arrived, sent, isHeld }) =>
    arrived === null
      ? isHeld
        ? "held up"
        : "lost"
      : arrived - sent > IN_FLIGHT
        ? "held up"
        : "not confirmed",
  );
  const fate = new Set(fates).size === 1 ? fates[0] : "not confirmed";
  const outcome = failed.length === 1 ? `the request is ${fate}` : `${failed.length} requests are ${fate}`;
  return [{ ...row, text: row.text + source.memberOf(first), outcome }];
}

function endRow({ id, grant, keys, renewed, renewals }: Lease, end: LeaseEnd, isLasting: boolean): Told {
  const names = [...keys.keys()];
  const more = names.length > MOST_KEYS ? [counted(names.length - MOST_KEYS, "other key")] : [];
  const lost = listed([...names.slice(0, MOST_KEYS), ...more]);
  const never = renewals.length === 0 ? ", never renewed" : "";
  const state = {
    // Only a watch shows the moment.
    expired: end.revision
      ? `expires${never || ` after ${lasting(end.time - renewed)} without renewal`}`
      : `has expired${never}`,
    revoked: "is revoked",
    gone: "no longer exists",
  }[end.how];
  const verb = names.length > 1 ? "are" : "is";
  const fate =
    end.how === "gone"
      ? `it had ${lost}${isLasting ? `, which ${verb} not put again` : ""}`
      : `${lost} ${verb} deleted${isLasting ? " and not put again" : ""}`;
  const text = `${leaseText(id)} of ${grant.from} ${state}; ${fate}`;
  return {
    ...sentence(grant.to, end.time, text, PARTS.core),
    order: end.time + (end.how === "revoked" ? 1 : -1),
  };
}

/** The holder's first write of its own accord without the lease, and the first such call of another replica. */
function laterWorkRows({ grant }: Lease, end: LeaseEnd, source: Source): Told[] {
  const { calls, until } = source.focus;
  const work = calls
    .filter((call) => call.operation === undefined && !isStreamed(call) && isWrite(call))
    .map(({ request }) => request as Recorded)
    .filter(
      ({ sent, arrived, fields }) =>
        sent >= end.time && (arrived ?? Infinity) <= until && !/grant|revoke/.test(fields?.type ?? ""),
    );
  const own = work.find(({ from }) => from === grant.from);
  const other = work.find(
    ({ from, decoded }) =>
      from !== grant.from &&
      serviceName(from) === serviceName(grant.from) &&
      decoded?.operation === own?.decoded?.operation,
  );
  return own ? [own, other ?? []].flat().map((request) => source.rowOf(request, PARTS.support)) : [];
}

/** Who learned of the end, the holder's next lease, and its next call that names one of the keys. */
function sequelRows(
  { id, grant, keys, refusal, renewed }: Lease,
  end: LeaseEnd,
  isRefused: boolean,
  source: Source,
): Told[] {
  const { messages, accesses, focus } = source;
  const isLater = ({ from, sent }: Recorded): boolean => from === grant.from && sent > renewed;
  // A program may take leases for several ends.
  const isAlike = ({ site }: Recorded): boolean => JSON.stringify(site) === JSON.stringify(grant.site);
  const regrant = messages.findLast(
    (message) => message.fields?.type === "grant" && isLater(message) && isAlike(message),
  );
  const attempt = accesses.findLast(({ step, request }) => {
    const named = step.type === "txn" ? step.comparisons : step.type === "get" ? [] : [step];
    return (
      isLater(request) && named.some((each) => [...keys.keys()].some((key) => covers(each.keys, { key })))
    );
  });
  const heard = watchesIn(messages, focus.until).flatMap(({ request, events }) => {
    const own = events.filter(({ revision }) => revision === end.revision);
    return own.length === 0 || request.from === CLIENTS ? [] : eventRow(request, own, PARTS.aside);
  });
  const told = !isRefused && refusal?.arrived && refusal.arrived <= focus.until;
  return [
    ...(told
      ? [
          arrival(
            refusal.to,
            Number(refusal.arrived),
            `gets the reply that ${leaseText(id)} is not found`,
            PARTS.support,
          ),
        ]
      : []),
    ...(isRefused ? [] : [regrant, attempt?.request]).flatMap((request) =>
      request ? source.rowOf(request, PARTS.support) : [],
    ),
    ...heard.slice(-1),
  ];
}
