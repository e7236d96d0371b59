/** What a server answers, without what is its own: ids, terms and tokens. */
import type { ServiceError } from "@grpc/grpc-js";
import type { Clients } from "../../../systems/etcd/client/stubs.ts";

/** How long a request, or a case of a few, may take. */
const PATIENCE_MS = 30_000;
const OWN = ["clusterId", "memberId", "raftTerm", "token", "cluster_id", "member_id", "raft_term"];

export interface Step {
  /** The request in words, with its arguments. */
  readonly what: string;
  /** The same without them. */
  readonly kind?: string;
  /** The revision up to which it compacts the store. */
  readonly compacts?: number;
  ask(clients: Clients): Promise<unknown>;
}

/** The outcome of a request that gRPC has failed. */
export interface Refusal {
  readonly code: ServiceError["code"];
  readonly details: string;
}

/** A server has not answered: nothing is known of what it would have. */
export class Unanswered extends Error {}

/** The outcomes of one request are not the same. */
export class Disagreement extends Error {
  readonly step: Pick<Step, "what" | "kind">;
  readonly outcomes: readonly [unknown, unknown];

  constructor(step: Pick<Step, "what" | "kind">, outcomes: readonly [unknown, unknown]) {
    super(`the first returns ${JSON.stringify(outcomes[0])}\nthe second ${JSON.stringify(outcomes[1])}`);
    this.step = step;
    this.outcomes = outcomes;
  }
}

export const bytes = (text: string): Buffer => Buffer.from(text, "latin1");

/** As JSON. Of headers, only the revision is left. */
export function comparable(value: unknown): unknown {
  if (Buffer.isBuffer(value)) return value.toString("latin1");
  if (typeof value === "bigint") return String(value);
  if (Array.isArray(value)) return value.map(comparable);
  if (typeof value !== "object" || value === null) return value;
  return Object.fromEntries(
    Object.entries(value)
      .filter(([name]) => !OWN.includes(name))
      .map(([name, inner]) => [name, comparable(inner)]),
  );
}

/** A message as text, without the fields that have their default. */
export function brief(message: unknown): string {
  const isDefault = (value: unknown): boolean =>
    !value || value === "0" || (Array.isArray(value) && value.length === 0);
  return JSON.stringify(comparable(message), (name, value) =>
    /^[a-z$]/i.test(name) && (name === "$case" || isDefault(value)) ? undefined : value,
  );
}

/** The response, or the refusal. */
export function outcome(step: Step, clients: Clients): Promise<unknown> {
  return outcomeOf(step.ask(clients));
}

export async function outcomeOf(response: Promise<unknown>): Promise<unknown> {
  try {
    return comparable(await response);
  } catch (error) {
    if (!isRefusal(error)) throw error;
    return { code: error.code, details: error.details };
  }
}

export function isRefusal(value: unknown): value is Refusal {
  const { code, details } = Object(value) as Partial<Refusal>;
  return typeof code === "number" && typeof details === "string";
}

/** Rejects with Unanswered if it takes too long. */
export function inTime<T>(work: Promise<T>): Promise<T> {
  let timer: NodeJS.Timeout | undefined;
  const late = new Promise<never>((_, reject) => {
    timer = setTimeout(
      () => reject(new Unanswered(`no response within ${PATIENCE_MS / 1_000} s`)),
      PATIENCE_MS,
    );
  });
  return Promise.race([work, late]).finally(() => clearTimeout(timer));
}
