/** What the messages to and from one etcd show of its keys: each read, and each change with its revision. */
import type { Nanos } from "../../../core/history/op.ts";
import type { MessageRecord } from "../../../core/result.ts";
import type { Keys } from "./keys.ts";
import type { EtcdMessage, Get, Result, Step } from "./messages.ts";

/** A message of etcd's API. */
export type Recorded = MessageRecord & { readonly fields?: EtcdMessage };

/** A step that reached the store, by itself or in a transaction. Without a result, it may have been applied. */
export interface Access {
  readonly step: Step;
  readonly request: Recorded;
  readonly result: Result | undefined;
  /** When the store replied; or else when the request arrived. */
  readonly time: Nanos;
  readonly reply: Recorded | undefined;
}

export interface Read extends Access {
  readonly step: Get;
  readonly result: Result & { readonly type: "found" };
}

export interface Write extends Access {
  readonly step: Step & { readonly type: "put" };
}

export interface Change {
  readonly keys: Keys;
  readonly isDelete: boolean;
  /** Unknown if the key went with its lease, and no watch reported it. */
  readonly revision: number | undefined;
  /** It had happened by then. */
  readonly time: Nanos;
  /** The call that made it, if its reply was recorded. */
  readonly request?: Recorded;
}

/** Undefined for the messages of other APIs, and of runs that were stored without this data. */
export function etcdFields({ fields, connection }: MessageRecord): EtcdMessage | undefined {
  // A system's own fields belong to messages that have no connection.
  return connection === undefined ? undefined : (fields as EtcdMessage | undefined);
}

/** The first reply to each request. */
export function repliesIn(messages: readonly Recorded[]): (request: Recorded) => Recorded | undefined {
  const replies = messages.filter(({ decoded }) => decoded?.role === "response").reverse();
  const byExchange = new Map(replies.map((reply) => [reply.decoded?.exchange, reply]));
  return ({ decoded }) => byExchange.get(decoded?.exchange);
}

/** By time. */
export function accessesIn(messages: readonly Recorded[]): Access[] {
  const replyTo = repliesIn(messages);
  const accesses = messages.flatMap((request): Access[] => {
    const { fields, arrived } = request;
    if (arrived === null || !isStep(fields)) return [];
    const reply = replyTo(request);
    const result = reply?.fields as Result | undefined;
    const time = reply?.sent ?? arrived;
    return stepsOf(fields, result).map(([step, result]) => ({ step, result, request, reply, time }));
  });
  return accesses.sort((a, b) => a.time - b.time);
}

function isStep(message: EtcdMessage | undefined): message is Step {
  return ["get", "put", "del", "txn"].includes(message?.type ?? "");
}

/** A transaction is followed by the steps of the branch that it took, or of both if that is unknown. */
function stepsOf(step: Step, result: Result | undefined): [Step, Result | undefined][] {
  if (step.type !== "txn") return [[step, result]];
  const { success, failure } = step;
  if (result?.type !== "decided")
    return [[step, undefined], ...[...success, ...failure].flatMap((each) => stepsOf(each, undefined))];
  const { succeeded, results, revision } = result;
  const taken = (succeeded ? success : failure).flatMap((each, i) => {
    const own = results[i];
    return stepsOf(each, own && { ...own, revision });
  });
  return [[step, result], ...taken];
}

export function isPut(access: Access): access is Write {
  return access.step.type === "put";
}

export function isRead(access: Access): access is Read {
  return access.step.type === "get" && access.result?.type === "found";
}

/** Those of recorded calls, and those that only a watch or a read shows. By time. */
export function changesIn(messages: readonly Recorded[], accesses: readonly Access[]): Change[] {
  const changes = accesses.flatMap(({ step, result, request, time }): Change[] => {
    const isDelete = result?.type === "deleted" && result.count > 0;
    if (step.type === "txn" || !(isDelete || result?.type === "written")) return [];
    return [{ keys: step.keys, isDelete, revision: result.revision, time, request }];
  });
  const known = new Set(changes.map(({ revision }) => revision));
  const reported = new Set<string>();
  for (const { fields, sent } of messages) {
    const versions =
      fields?.type === "watched" ? fields.events : fields?.type === "found" ? fields.versions : [];
    for (const { key, revision, isDelete = false } of versions) {
      if (known.has(revision) || reported.has(`${revision} ${key}`)) continue;
      reported.add(`${revision} ${key}`);
      changes.push({ keys: { key }, isDelete, revision, time: sent });
    }
  }
  return changes.sort((a, b) => a.time - b.time);
}
