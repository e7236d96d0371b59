/**
 * The outcomes that clients got for their writes, against what the replicated log did. `ok` must have been applied, once;
 * a definite failure never, by no member and at no later time. Only a simulator can look at both ends.
 *
 * A request is followed from the client's hands to the log by identity: unless messages pass through their wire
 * format, the very object that a client sends is what a member proposes. A member adds the caller to what it proposes
 * for one, so that requests of users are not followed.
 *
 * Where members hold different data after the same entry, there is no one truth to compare with.
 */

import type { Anomaly, Facts, Verdict } from "../../../core/checker.ts";
import type { ClusterEvent } from "../../../core/cluster.ts";
import type { Json, Nanos, NodeId, Process } from "../../../core/history/op.ts";
import { CONNECT, type Connectable, connectAhead } from "../../../core/runtime/connectable.ts";
import { sameBytes } from "../../../core/runtime/same-bytes.ts";
import { ApiError, type KvApi, type KvRequest, type KvResponse } from "../../../workloads/etcd/client/api.ts";
import type { RequestOp, Revision } from "../../../workloads/etcd/client/request.ts";
import type { Applied, Command, CommandResponse } from "../kv/command.ts";
import { NO_LEASE } from "../kv/lease-id.ts";
import { isReadOnly } from "../kv/store.ts";
import { proposalHash } from "../node/proposal.ts";
import type { Entry, Index } from "../raft/message.ts";
import type { SiteWatch } from "./coverage.ts";

/** Requests that become commands as they are. */
const WRITES: ReadonlySet<KvRequest["kind"]> = new Set([
  "put",
  "delete-range",
  "txn",
  "compact",
  "lease-revoke",
]);

/** Writes that a member turns into other commands, so that they cannot be followed. */
const UNFOLLOWED: ReadonlyMap<KvRequest["kind"], string> = new Map([
  ["lease-grant", "grants of leases"],
  ...(["lock", "unlock", "proclaim", "resign"] as const).map(
    (kind) => [kind, "locks and elections"] as const,
  ),
]);

/** A transaction that only reads never goes through the log. */
function isWrite(request: KvRequest): boolean {
  return WRITES.has(request.kind) && !(request.kind === "txn" && isReadOnly(request));
}

/** A write of a client's. */
interface Write {
  readonly node: NodeId;
  /** Undefined if it is not for a process of the history. */
  readonly process: Process | undefined;
  readonly kind: KvRequest["kind"];
  readonly request: KvRequest;
  /** As the client saw it so far; "info" while it waits. */
  outcome: "ok" | "fail" | "info";
  error: string;
  /** Of the answer. */
  revision: Revision | undefined;
  readonly sent: Nanos;
  /** Where it took effect, and when a member first applied it. */
  applied: readonly { readonly index: Index; readonly time: Nanos }[];
}

interface Unknown {
  readonly index: Index;
  readonly command: Command;
}

export class GroundTruth {
  readonly #sites: SiteWatch;
  readonly #now: () => Nanos;
  readonly #writes: Write[] = [];
  /** The kinds of writes that clients sent and that were not followed. */
  readonly #skipped = new Set<string>();
  readonly #byRequest = new Map<object, Write>();
  /** With what was proposed: members may give one number to two proposals, by mistake. */
  readonly #byProposal = new Map<number, { readonly write: Write; readonly data: Uint8Array }[]>();
  /** Entries that made a revision and match no request of a client, by that revision. */
  readonly #unknown = new Map<Revision, Unknown>();
  /** Every member applies the same, or nothing is checked: one look at each entry is enough. */
  #seen: Index = 0;
  /** Hash of the state after each entry, by the first member that applied it, and where that runs. */
  readonly #states: number[] = [];
  readonly #statesBy: NodeId[] = [];
  /** The command that was applied last. */
  #latest: { readonly command: Command; readonly applied: Applied } | undefined;
  #listener: ((event: ClusterEvent) => void) | undefined;
  /** The entry after which two members held different data, and where these run. */
  #parted:
    | { readonly index: Index; readonly nodes: readonly [NodeId, NodeId]; readonly time: Nanos }
    | undefined;

  constructor(sites: SiteWatch, now: () => Nanos) {
    this.#sites = sites;
    this.#now = now;
  }

  /**
   * Calls `listener` for every entry that a member applies: what it did, its first change, the resulting revision, and
   * which process had requested it and when, if that is known.
   */
  onCarriedOut(listener: (event: ClusterEvent) => void): void {
    this.#listener = listener;
  }

  /** The same door to a node, with an ear at it. */
  overhear(api: KvApi, node: NodeId, process?: Process): KvApi & Connectable {
    return {
      [CONNECT]: () => connectAhead(api),
      request: (request, caller) => {
        const isFollowable = isWrite(request);
        if (isFollowable && caller === undefined) return this.#follow(api, { node, process }, request);
        const skipped = isFollowable ? "writes of authenticated users" : UNFOLLOWED.get(request.kind);
        if (skipped !== undefined) this.#skipped.add(skipped);
        return api.request(request, caller);
      },
      watch: (request, handlers, caller) => api.watch(request, handlers, caller),
      close: () => api.close(),
    };
  }

  proposed(command: Command, data: Uint8Array): void {
    const write = this.#byRequest.get(command);
    if (write === undefined) return;
    const hash = proposalHash(data);
    const others = this.#byProposal.get(hash);
    if (others === undefined) this.#byProposal.set(hash, [{ write, data }]);
    else others.push({ write, data });
  }

  commandApplied(entry: Entry, command: Command, applied: Applied): void {
    const { response, revision, events } = applied;
    if (this.#listener !== undefined) this.#latest = { command, applied };
    if (entry.index <= this.#seen) return;
    this.#seen = entry.index;
    const write = this.#writeOf(entry);
    if (write === undefined && events.length > 0)
      this.#unknown.set(revision, { index: entry.index, command });
    if (write === undefined || response.kind === "error") return;
    const effect = { index: entry.index, time: this.#now() };
    write.applied = write.applied.length === 0 ? [effect] : [...write.applied, effect];
  }

  applied(node: NodeId, entry: Entry, hash: number): void {
    const { index } = entry;
    this.#listener?.(this.#carriedOut(node, entry));
    this.#latest = undefined;
    if (this.#states[index] === undefined) {
      this.#states[index] = hash;
      this.#statesBy[index] = node;
    } else if (this.#states[index] !== hash)
      this.#parted ??= { index, nodes: [node, this.#statesBy[index] as NodeId], time: this.#now() };
  }

  /** Call it when nothing is in progress any more. Undefined if there was no write to check. */
  verdict(): Verdict | undefined {
    if (this.#writes.length === 0) return undefined;
    if (this.#parted !== undefined) {
      const { index, nodes, time } = this.#parted;
      const [one, other] = nodes;
      const who = one === other ? `${one} diverged from its earlier state` : `${other} and ${one} diverged`;
      return {
        checker: "ground-truth",
        validity: "unknown",
        reason: `skipped: ${who} at index ${index}`,
        checked: 0,
        anomalies: [],
        evidence: { index, nodes, since: time },
      };
    }
    const found = this.#writes.flatMap((write) => {
      const anomaly = objection(write, this.#unknown);
      return anomaly === undefined ? [] : { anomaly, write };
    });
    for (const { outcome, applied } of this.#writes)
      if (outcome === "info" && applied.length > 0) this.#sites.reach("timed-out-yet-applied");
    const [first] = found;
    return {
      checker: "ground-truth",
      validity: first === undefined ? "valid" : "invalid",
      reason:
        first?.anomaly.explanation ??
        `the log has each acknowledged request once, and none that failed; writes checked: ${this.#writes.length}`,
      checked: this.#writes.length,
      anomalies: found.map(({ anomaly }) => anomaly),
      ...(this.#skipped.size > 0 && {
        notCompared: [...this.#skipped].map((what) => ({
          what: `the log's entries for ${what}`,
          why: "ground-truth cannot match them with their requests",
          isFixed: true,
        })),
      }),
      ...(first?.write.process === undefined
        ? {}
        : { evidence: { process: first.write.process, asked: first.write.sent } }),
    };
  }

  /** Of which node an entry had been asked for, when, and by which process; as far as that is known. */
  askerOf(entry: Entry): ClusterEvent["detail"] {
    const write = this.#writeOf(entry);
    if (write === undefined) return {};
    const { process, sent: asked, node: of } = write;
    return process === undefined ? { asked, of } : { process, asked, of };
  }

  /** What a client had sent that became this entry, unchanged. */
  #writeOf({ data }: Entry): Write | undefined {
    return this.#byProposal.get(proposalHash(data))?.findLast((each) => sameBytes(each.data, data))?.write;
  }

  #carriedOut(node: NodeId, entry: Entry): ClusterEvent {
    const { index, term, kind } = entry;
    const event = { time: this.#now(), node, kind: "carried-out" };
    if (this.#latest === undefined)
      return { ...event, detail: { index, term, did: kind === "config" ? "configuration" : "nothing" } };
    const { command, applied } = this.#latest;
    const { response, revision, events } = applied;
    const [change] = events;
    const changed = change && { changed: `${change.type === "put" ? "put" : "deleted"} ${change.kv.key}` };
    const outcome = response.kind === "error" ? { refused: response.message } : result(command, response);
    return {
      ...event,
      detail: { index, term, revision, did: command.kind, ...changed, ...outcome, ...this.askerOf(entry) },
    };
  }

  #follow<R extends KvRequest>(
    api: KvApi,
    by: Pick<Write, "node" | "process">,
    request: R,
  ): Promise<KvResponse<R["kind"]>> {
    // A copy: a client may send one object twice.
    const sent: R = { ...request };
    const write: Write = {
      node: by.node,
      process: by.process,
      kind: sent.kind,
      request: sent,
      outcome: "info",
      error: "",
      revision: undefined,
      sent: this.#now(),
      applied: [],
    };
    this.#writes.push(write);
    this.#byRequest.set(sent, write);
    const answer = api.request(sent);
    answer.then(
      ({ header }) => {
        write.outcome = "ok";
        write.revision = header.revision;
      },
      (error: unknown) => {
        if (!(error instanceof ApiError) || !error.definite) return;
        write.outcome = "fail";
        write.error = error.message;
      },
    );
    return answer;
  }
}

function described({ kind, node, process }: Write): string {
  return process === undefined
    ? `a ${kind} sent to ${node}`
    : `process ${process}'s ${kind} (sent to ${node})`;
}

/** Further details of a command that was applied. */
function result(command: Command, response: CommandResponse): { readonly [field: string]: Json } {
  if (response.kind === "lease-grant") return { gave: `lease ${response.id}`, lease: response.id };
  if (response.kind === "txn" && command.kind === "txn") {
    const { succeeded } = response;
    const done = succeeded ? command.success : command.failure;
    const put = done.find(
      (operation) => operation.kind === "put" && (operation.lease ?? NO_LEASE) !== NO_LEASE,
    );
    const outcome = command.compare.length === 0 ? {} : { held: succeeded };
    return { ...outcome, ...(put === undefined ? {} : target(put)) };
  }
  if (command.kind === "lease-checkpoint")
    return { remaining: Object.fromEntries(command.leases.map(({ id, remaining }) => [id, remaining])) };
  if (command.kind === "put") return target(command);
  return command.kind === "lease-revoke" ? { lease: command.id } : {};
}

/** The key that a put is of, and its lease, if it has one. */
function target(put: RequestOp): { readonly [field: string]: Json } {
  if (put.kind !== "put") return {};
  const { key, lease = NO_LEASE } = put;
  return lease === NO_LEASE ? { key } : { key, lease };
}

/** The fields of a request that have other values in the log. */
function changed(sent: KvRequest, command: Command): string[] {
  const held = new Map(Object.entries(command));
  return Object.entries(sent).flatMap(([field, value]) =>
    JSON.stringify(value) === JSON.stringify(held.get(field)) ? [] : field,
  );
}

function objection(write: Write, unknown: ReadonlyMap<Revision, Unknown>): Anomaly | undefined {
  const { outcome, error, sent, applied, kind, process, revision } = write;
  if (applied.length === (outcome === "ok" ? 1 : 0)) return undefined;
  const [first, second] = applied;
  const what = described(write);
  const found = (name: string, time: Nanos, explanation: string, facts: Facts): Anomaly => ({
    name,
    guarantee: "outcomes are true",
    explanation,
    witness: [],
    time,
    facts: { request: kind, ...(process !== undefined && { process, asked: sent }), ...facts },
  });
  if (first !== undefined && second !== undefined) {
    const indexes = applied.map(({ index }) => index);
    return found("applied twice", second.time, `${what} was applied at indexes ${indexes.join(", ")}`, {
      indexes,
    });
  }
  if (outcome === "fail" && first !== undefined)
    return found(
      "failed yet applied",
      first.time,
      `${what} was reported as a definite failure ("${error}"), but was applied at index ${first.index}`,
      { index: first.index },
    );
  if (outcome !== "ok" || first !== undefined) return undefined;
  const name = "acknowledged, not carried out as sent";
  const entry = revision === undefined ? undefined : unknown.get(revision);
  if (entry?.command.kind !== kind)
    return found(name, sent, `${what} was acknowledged, but no applied entry holds that request`, {});
  const fields = changed(write.request, entry.command);
  const how =
    fields.length === 0 ? "is another proposal" : `differs from the request in: ${fields.join(", ")}`;
  return found(
    name,
    sent,
    `${what} was acknowledged with revision ${revision}, but the entry of that revision, index ${entry.index}, ${how}`,
    { index: entry.index, fields },
  );
}
