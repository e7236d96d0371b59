/**
 * The line of a store's code that sent the wrong reply, or the message that broke a rule of its protocol. Only lines
 * that were on the stack at that moment are named, since code that merely ran earlier is usually innocent. So is a
 * helper that sends everything: a line is named only if the run shows that other kinds of message take another way.
 */

import type { CallSite } from "../../core/cluster/call-site.ts";
import { template } from "../../core/cluster/template.ts";
import type { Operation } from "../../core/history/history.ts";
import { CLIENTS } from "../../core/plan/regions.ts";
import type { MessageRecord } from "../../core/result.ts";
import type { Incident, Recording } from "./incident.ts";
import { breachIn } from "./raft.ts";

export interface Sender {
  readonly what: "reply" | "message";
  readonly site: CallSite;
}

/** The message comes before the reply. A service has none, since its account has the line of each call. */
export function sendersOf(
  incident: Incident<Recording>,
  wrong: Operation | undefined = wrongOperationOf(incident),
): Sender[] {
  const { run } = incident;
  if (run.plan?.services !== undefined) return [];
  const traced = (run.messages ?? []).filter(({ site }) => site !== undefined);
  if (traced.length === 0) return [];
  const breach = breachIn(incident);
  const ofPeers = traced.filter(({ from, to }) => from !== CLIENTS && to !== CLIENTS);
  const breaking = ofPeers.filter(({ from, sent }) => from === breach?.facts?.node && sent === breach.time);
  const kinds = new Set(breaking.map(kindOf));
  const message = ownLines(
    breaking,
    ofPeers.filter((each) => !kinds.has(kindOf(each))),
  );
  const repliesTo = (operations: readonly Operation[]): MessageRecord[] => {
    const times = new Set<number | null>(operations.map(({ completeTime }) => completeTime));
    return traced.filter(({ to, arrived }) => to === CLIENTS && times.has(arrived));
  };
  // Errors often have a helper of their own, so only successes show which lines are shared.
  const others = run.history.client.filter(({ f, type }) => type === "ok" && f !== wrong?.f);
  const reply = wrong && ownLines(repliesTo([wrong]), repliesTo(others));
  return [
    ...(message ? [{ what: "message", site: message } as const] : []),
    ...(reply ? [{ what: "reply", site: reply } as const] : []),
  ];
}

/**
 * The lines that sent the `wrong` messages and none of the `others`, as a site with its callers. Several messages may
 * have the instant of the wrong one, and only what they have in common is certain.
 */
function ownLines(wrong: readonly MessageRecord[], others: readonly MessageRecord[]): CallSite | undefined {
  const [stack = [], ...alike] = wrong.map(stackOf);
  if (stack.length === 0 || others.length === 0) return undefined;
  const stacks = others.map(stackOf);
  const shared = new Set(stacks.flat().map(placeOf));
  // A helper may have one line for empty replies, and another for those with a body.
  const isExit = ({ file, functionId }: CallSite): boolean =>
    functionId !== undefined &&
    stacks.every(([top]) => top?.file === file && (top.functionId ?? functionId) === functionId);
  const [site, ...callers] = stack
    .filter((frame) => !shared.has(placeOf(frame)) && !isExit(frame))
    .filter((frame) => alike.every((other) => other.map(placeOf).includes(placeOf(frame))));
  return site && { ...site, callers };
}

export function stackOf({ site }: Pick<MessageRecord, "site">): CallSite[] {
  return site === undefined ? [] : [site, ...(site.callers ?? [])];
}

/** A message's type, as far as the run has recorded it. Otherwise its words stand for its type. */
function kindOf({ fields, decoded, what }: MessageRecord): string {
  return String(fields?.type ?? (decoded ? `${decoded.role} ${decoded.operation}` : template(what)));
}

/** The operation whose result is wrong, if the checker names one. */
export function wrongOperationOf({ window: { culprit } }: Incident<Recording>): Operation | undefined {
  return culprit?.type === "ok" ? culprit : undefined;
}

/** "The wrong message was sent by raft.ts:221, called by raft.ts:160." */
export function describeSender({ what, site }: Sender): string {
  return `The wrong ${what} was sent by ${chainOf(site)}.`;
}

/** A line with those that called it. */
export function chainOf(site: CallSite): string {
  return [site, ...(site.callers ?? []).slice(0, 2)].map(placeOf).join(", called by ");
}

function placeOf({ file, line }: CallSite): string {
  return `${file}:${line}`;
}
