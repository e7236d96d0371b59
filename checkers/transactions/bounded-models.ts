/**
 * The consistency models of Elle that dependency cycles alone do not define. Each lies between two models of
 * models.ts: what violates the weaker violates it, and what satisfies the stronger satisfies it. In between, a rule on
 * what a transaction must see decides some of them (Cerone, Bernardi and Gotsman, CONCUR 2015; Bailis et al., VLDB 2014).
 */
import type { Level } from "./commit-order.ts";
import { modelNamed, models } from "./models.ts";

export interface Visibility {
  /** Whose writes a read must show: of transactions that its own saw earlier, saw at all, or causally follows. */
  readonly level: Level;
  /** Whether a transaction follows the earlier ones of its process. */
  readonly sessions: boolean;
}

export interface BoundedModel {
  readonly name: string;
  /** What Adya calls it. */
  readonly level?: string;
  readonly includes: string;
  readonly impliedBy: string;
  readonly visibility?: Visibility;
  /** `includes` and `visibility` are its whole definition. */
  readonly isExact?: true;
}

const MONOTONIC: Visibility = { level: "read-committed", sessions: false };
const ATOMIC: Visibility = { level: "read-atomic", sessions: false };
const CAUSAL: Visibility = { level: "causal", sessions: false };
const SESSIONS: Visibility = { level: "causal", sessions: true };

const COMMITTED = { includes: "read-committed", impliedBy: "consistent-view" };
const IN_SESSIONS = { includes: "strong-session-read-committed", visibility: SESSIONS };
const ONE_COPY = { includes: "read-committed", visibility: ATOMIC };

export const boundedModels: readonly BoundedModel[] = [
  { name: "monotonic-atomic-view", ...COMMITTED, visibility: MONOTONIC, isExact: true },
  { name: "read-atomic", ...COMMITTED, visibility: ATOMIC, isExact: true },
  { name: "causal-cerone", ...COMMITTED, visibility: CAUSAL, isExact: true },
  { name: "causal", ...IN_SESSIONS, impliedBy: "strong-session-consistent-view", isExact: true },
  { name: "update-atomic", includes: "cursor-stability", impliedBy: "consistent-view", visibility: ATOMIC },
  { name: "prefix", includes: "read-committed", impliedBy: "snapshot-isolation", visibility: CAUSAL },
  { name: "monotonic-view", level: "PL-2L", ...COMMITTED },
  {
    name: "monotonic-snapshot-read",
    level: "PL-MSR",
    includes: "read-committed",
    impliedBy: "snapshot-isolation",
  },
  {
    name: "forward-consistent-view",
    level: "PL-FCV",
    includes: "consistent-view",
    impliedBy: "snapshot-isolation",
  },
  { name: "update-serializable", level: "PL-3U", includes: "consistent-view", impliedBy: "serializable" },
  { name: "view-serializable", ...ONE_COPY, impliedBy: "serializable" },
  { name: "1SR", ...ONE_COPY, impliedBy: "serializable" },
  { name: "session-serializable", ...ONE_COPY, impliedBy: "strong-session-serializable" },
  // Models of single objects, here with the whole store as the object and transactions as its operations.
  { name: "linearizable", includes: "strict-serializable", impliedBy: "strict-serializable" },
  { name: "sequential", includes: "strong-session-serializable", impliedBy: "strong-session-serializable" },
  ...["PRAM", "monotonic-reads", "monotonic-writes", "read-your-writes", "writes-follow-reads"].map(
    (name) => ({
      name,
      includes: "read-uncommitted",
      impliedBy: "strong-session-consistent-view",
    }),
  ),
];

/** Every model that the checkers of transactions know. */
export const consistencyModels: readonly { readonly name: string }[] = [...models, ...boundedModels];

/** The name in `consistencyModels` of a level or an alias; any other text as it is. */
export function consistencyName(text: string): string {
  return (modelNamed(text) ?? boundedModels.find(({ level }) => level === text))?.name ?? text;
}
