/** In what the states of two members came to differ, and after what: the trace of a simulated run tells. */

import type { FinishedRun } from "../../../core/finished-run.ts";
import { fields, strings } from "../../../core/history/fault-spans.ts";
import type { Json, Nanos, NodeId } from "../../../core/history/op.ts";
import type { Deed } from "../../../reports/explain/scene.ts";
import { article, listed } from "../../../reports/html/format.ts";
import { DELETING } from "./leases.ts";
import { splits } from "./operation-traces.ts";

type Event = FinishedRun["trace"][number];
type Traced = Pick<FinishedRun, "trace" | "history">;

/**
 * Of a node that holds other data, or knows other members, than others did after the same entry. What is named in `about`
 * is told before others of its kind.
 */
export function tellState(
  run: Traced,
  { node, index, time }: { readonly node: NodeId; readonly index: number; readonly time: Nanos },
  about: string,
): string[] {
  // That a snapshot is wrong is seen before a node has taken it over.
  const loaded = run.trace.findLast(
    (event) =>
      event.node === node &&
      ((event.time <= time && event.kind === "recovered") ||
        (event.kind === "installed" && (event.time <= time || event.detail.index === index))),
  );
  const split = splits(run).find((each) => each.index === index);
  if (split !== undefined) return [`At entry ${index} nodes did not do the same: ${split.what}.`];
  const fromSnapshot = loaded === undefined ? [] : tellSnapshot(run, loaded, about);
  if (fromSnapshot.length > 0) return fromSnapshot.map(({ sentence }) => sentence);
  const done = run.trace.find(
    (event) =>
      event.kind === "carried-out" &&
      event.time === time &&
      event.node === node &&
      event.detail.index === index,
  )?.detail.did;
  return typeof done === "string" && done !== "nothing" ? [`Entry ${index} is ${article(done)}.`] : [];
}

/** Something that was wrong with a snapshot: with a lease, or with one key on it, or else with neither. */
interface Flaw {
  readonly sentence: string;
  readonly lease?: string;
  readonly key?: string;
  /** Whether the lease was missing altogether. */
  readonly isUnknown?: boolean;
}

/** What was wrong with the snapshots that a node had gone on from by then; the last of them that `about` is about. */
export function tellLoaded(run: Traced, node: NodeId, by: Nanos, about: string): (Deed & Flaw)[] {
  const [, lease] = /\blease (\d+)/i.exec(about) ?? [];
  return run.trace
    .filter(
      (event) =>
        (event.kind === "recovered" || event.kind === "installed") && event.node === node && event.time <= by,
    )
    .flatMap((event) => tellSnapshot(run, event, about).map((flaw) => ({ time: event.time, ...flaw })))
    .filter((flaw) => flaw.lease === undefined || flaw.lease === lease)
    .slice(-1);
}

/** What a snapshot should have held, and what its node knows after it. */
function tellSnapshot({ trace }: Traced, loaded: Event, about: string): Flaw[] {
  const { node, time, kind, detail } = loaded;
  const index = Number(kind === "recovered" ? detail.snapshot : detail.index);
  const which =
    kind === "recovered"
      ? `the snapshot up to entry ${index} from which ${node} was started again`
      : `the snapshot up to entry ${index} that ${node} installed`;
  const found: string[] = [];
  /** Who else was started from a snapshot that should have held a lease, and did not. */
  const others = (lease: string, since: number): NodeId[] => [
    ...new Set(
      trace
        .filter(
          (event) =>
            event.kind === "recovered" &&
            event.node !== node &&
            Number(event.detail.snapshot) >= since &&
            event.detail.leases !== undefined &&
            !(lease in fields(event.detail.leases)),
        )
        .map((event) => event.node),
    ),
  ];
  const [members, sent] = [strings(detail.members), strings(detail.sent)];
  if (detail.sent !== undefined && members.join() !== sent.join())
    found.push(
      `The members in ${which} are ${listed(sent)}, but ${node} did not take them over: after it, its configuration was ${members.length === 0 ? "still empty, as that of a new member is" : listed(members)}.`,
    );
  const before = trace.filter(
    (event) => event.kind === "carried-out" && event.time <= time && Number(event.detail.index) <= index,
  );
  // Not every entry tells of a revision: it stays as it was.
  const last = before
    .filter((event) => "revision" in event.detail)
    .reduce<Event | undefined>(
      (newest, event) => (Number(event.detail.index) > Number(newest?.detail.index ?? 0) ? event : newest),
      undefined,
    );
  if (last !== undefined && Number(detail.revision) > Number(last.detail.revision))
    found.push(
      `After entry ${index} the store was at revision ${String(last.detail.revision)}, but ${which} is at revision ${String(detail.revision)}: it holds what entry ${index + 1} did as well, which ${node} then carries out again.`,
    );
  const blank = trace.find((event) => event.kind === "recovered")?.detail.users;
  const added = before.find((event) => event.detail.did === "user-add" && event.detail.refused === undefined);
  const enabled = before.find(
    (event) => event.detail.did === "auth-enable" && event.detail.refused === undefined,
  );
  if (added !== undefined && blank !== undefined && detail.users === blank)
    found.push(
      `Entry ${String(added.detail.index)} had added a user${enabled === undefined ? "" : `, and entry ${String(enabled.detail.index)} had switched authentication on`}, so ${which} has to hold that; but after it, ${node} had no users, roles or rights at all${enabled === undefined ? "" : ", and checked nothing"}: they were not saved, or not loaded.`,
    );
  const flaws = found.map((sentence): Flaw => ({ sentence }));
  const next = trace.find(
    (event) => event.kind === "carried-out" && event.detail.index === index + 1 && event.time <= time,
  )?.detail;
  const held = fields(detail.leases ?? null);
  const isAhead =
    detail.leases !== undefined &&
    typeof next?.lease === "string" &&
    next.did === (next.lease in held ? "lease-grant" : "lease-revoke");
  // A snapshot without any lease may just have left them all out.
  if (isAhead && (next.did === "lease-grant" || Object.keys(held).length > 0 || isTakenAfter(trace, index)))
    flaws.push({
      lease: String(next.lease),
      sentence: `Entry ${index + 1} is ${article(String(next.did))}, and ${which} already holds its effect: the snapshot is labelled with too low an index, so that the node will take this entry for one that is still to be carried out.`,
    });
  else if (detail.leases !== undefined)
    flaws.push(...tellLeases(before, fields(detail.leases), node, which, about, others));
  return flaws;
}

/** Whether a node had carried out more than a snapshot says when it took that. */
function isTakenAfter(trace: Traced["trace"], index: number): boolean {
  const taken = trace.findIndex(({ kind, detail }) => kind === "snapshot-saved" && detail.index === index);
  const begun = trace
    .slice(0, taken + 1)
    .findLast(({ kind, node }) => kind === "snapshot-begun" && node === trace[taken]?.node);
  return Number(begun?.detail.index) > index;
}

/** A lease, or key on a lease, that a snapshot should have brought and did not. */
function tellLeases(
  done: readonly Event[],
  held: { readonly [lease: string]: Json },
  node: NodeId,
  which: string,
  about: string,
  others: (lease: string, since: number) => readonly NodeId[],
): Flaw[] {
  const ended = new Set(
    done.filter(({ detail }) => detail.did === "lease-revoke").map(({ detail }) => detail.lease),
  );
  const found = done.flatMap<Flaw & { lease: string }>(({ detail }) => {
    const { did, lease, key, index } = detail;
    if (typeof lease !== "string" || ended.has(lease)) return [];
    const by = `Entry ${String(index)}`;
    if (did === "lease-grant" && !(lease in held)) {
      const alike = listed(others(lease, Number(index)));
      return {
        lease,
        isUnknown: true,
        sentence: `${by} had granted lease ${lease}, which no entry up to the snapshot had ended, so ${which} has to hold it; but after that, ${node} knew of ${Object.keys(held).length === 0 ? "no lease at all" : "no such lease"}: it was not saved, or not loaded.${alike === "" ? "" : ` Neither did ${alike}, after a restart from such a snapshot.`}`,
      };
    }
    // A later transaction or deletion may have taken the key from the lease, and does not tell of it.
    const isLast = () =>
      !done.some(
        ({ detail: later }) =>
          Number(later.index) > Number(index) &&
          (DELETING.has(later.did) || (later.did === "put" && later.key === key)),
      );
    if (did === "put" && lease in held && !strings(held[lease]).includes(String(key)) && isLast())
      return {
        lease,
        key: String(key),
        sentence: `${by} had put key ${String(key)} on lease ${lease}, so ${which} has to say so; but after that, ${node} knew the lease without ${strings(held[lease]).length === 0 ? "any" : "that"} key, so that the key stays when the lease ends.`,
      };
    return [];
  });
  const named = found.filter(({ lease }) => about.includes(lease));
  const told =
    named.find(({ key }) => key !== undefined && about.includes(`${key} `)) ?? named[0] ?? found[0];
  return told === undefined ? [] : [told];
}
