/** Says which of Raft's messages a store's message is, and whether it could be another. */
import { isObject } from "../../core/history/json.ts";
import { isTrue, type Message } from "./fields.ts";

export type Rpc = "vote" | "append" | "snapshot";
export type Kind = Rpc | `${Rpc} reply`;

export const OUTCOMES = { vote: "voteGranted", append: "success" } as const;

const PRE_VOTE = /pre[-_ ]?(vote|elect)/i;
const TRANSFER = /timeout[-_ ]?now|transfer[-_ ]?lead|lead\w*[-_ ]?transfer/i;
const REPLY = /resp|repl(y|ies)|result|res$|ack$/i;
/** Words of stores that have a type of reply for each outcome. They never decide which outcome it is. */
export const REFUSAL = /reject|den(y|ied)|refus|declin|fail|nack|conflict/i;
const CONSENT = /accept|grant|succe|voted|ok$/i;
const AGREEMENT = /yes|agree|approv|flushed|synced|stored|persisted|^(vote|result)$/i;
const NEGATION = /^(un|dis|no)|[-_ ](un|dis|no)|[a-z](Un|Dis|No)/;
const REQUEST = /(vote|append|entries|entry|heartbeat)[-_ ]?(request|req|args|rpc|message|msg)?$/i;

/** The message's type if that says what it is, or else the end of its route. */
function labelOf(message: Message): string {
  const { type, route } = message;
  return rpcIn(type) || [PRE_VOTE, TRANSFER, REPLY, REFUSAL, CONSENT].some((word) => word.test(type))
    ? type
    : route.slice(route.lastIndexOf("/") + 1);
}

function rpcIn(label: string): Rpc | undefined {
  if (/snapshot/i.test(label)) return "snapshot";
  return /vote/i.test(label) ? "vote" : /append|heartbeat/i.test(label) ? "append" : undefined;
}

/** Whether the name of a flag or of a type says yes. A name such as "vote_reply" suits a refusal too. */
export function namesConsent(name: string): boolean {
  return (CONSENT.test(name) || AGREEMENT.test(name)) && !REFUSAL.test(name) && !NEGATION.test(name);
}

/** The RPC that the message's type or route names. */
export function rpcOf(message: Message): Rpc | undefined {
  return rpcIn(message.type) ?? rpcIn(message.route.slice(message.route.lastIndexOf("/") + 1));
}

export function isPreVote({ type, route, values }: Message): boolean {
  if (PRE_VOTE.test(type) || PRE_VOTE.test(route)) return true;
  for (const [name, value] of values)
    if ((isTrue(value) || isObject(value)) && PRE_VOTE.test(name)) return true;
  return false;
}

/** The fields decide. The label only chooses among them, since one type may have the fields of all messages. */
export function kindOf(message: Message): Kind | undefined {
  const [label, named] = [labelOf(message), rpcOf(message)];
  if (named === undefined && TRANSFER.test(label)) return undefined;
  const isOutcome = REFUSAL.test(label) || CONSENT.test(label);
  if (isOutcome || REPLY.test(label)) {
    if (named === "snapshot" || (named !== undefined && !isOutcome)) return `${named} reply`;
    const rpcs = named ? [named] : (["vote", "append"] as const);
    const [rpc, other] = rpcs.filter((each) => message.has(OUTCOMES[each]));
    return rpc && !other ? `${rpc} reply` : undefined;
  }
  if (named === "snapshot")
    return message.has("success") && !message.has("leaderId") ? "snapshot reply" : named;
  const kinds = [voteKindOf(message, named === "vote"), appendKindOf(message, named === "append")];
  if (named !== undefined) return kinds[named === "vote" ? 0 : 1];
  const fitting = kinds.filter((kind) => kind !== undefined);
  if (fitting.length === 0 && message.has("lastIncludedIndex")) return "snapshot";
  return fitting.length === 1 ? fitting[0] : undefined;
}

/** Whether a request cannot be a reply that repeats some of its fields, or a message of another RPC. */
export function isCertain(message: Message, kind: "vote" | "append"): boolean {
  const isNamed = REQUEST.test(labelOf(message));
  if (isNamed && message.fields.isComputed("type")) return true;
  if (kind === "vote")
    return (
      message.has("lastLogIndex", "lastLogTerm") &&
      (message.has("candidateId") || (isNamed && message.has("lastLogTerm"))) &&
      (isNamed || !message.has("voteGranted"))
    );
  const entries = message.get("entries");
  if (Array.isArray(entries) && entries.length > 0) return isNamed || message.has("prevLogIndex");
  return (
    message.has("prevLogIndex") &&
    message.has("leaderCommit") &&
    (message.has("entries", "leaderId") || isNamed) &&
    (isNamed || !message.has("success"))
  );
}

/** A reply may repeat fields of its request. */
function voteKindOf(message: Message, isNamed: boolean): Kind | undefined {
  const hasLog = message.has("lastLogIndex") && message.has("lastLogTerm");
  const granted = message.get("voteGranted");
  if (granted !== undefined)
    return hasLog && message.has("candidateId") && !isTrue(granted) ? "vote" : "vote reply";
  return isNamed || message.has("candidateId") || (hasLog && !message.has("success", "leaderId"))
    ? "vote"
    : undefined;
}

function appendKindOf(message: Message, isNamed: boolean): Kind | undefined {
  const success = message.get("success");
  if (success !== undefined)
    return message.has("entries", "leaderCommit") && !isTrue(success) ? "append" : "append reply";
  const hasLog = message.has("prevLogIndex", "prevLogTerm", "leaderCommit");
  return isNamed || hasLog || (message.has("entries") && !message.has("lastIncludedIndex"))
    ? "append"
    : undefined;
}
