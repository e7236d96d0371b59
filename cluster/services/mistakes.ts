/**
 * Tells the mistakes of a definition's `connect`, `setup` and `ready` from the errors of a store that is still booting.
 * The boot retries only the latter.
 *
 * The class of an error does not settle this. `status.leader.id` throws a TypeError until the store has a leader, and
 * `JSON.parse` throws a SyntaxError for the text "starting".
 */
import { basename } from "node:path";
import { ownFrames } from "../../core/cluster/logged-stacks.ts";
import type { Nanos, NodeId } from "../../core/history/op.ts";
import { namesDefect } from "../../core/result/error-kinds.ts";
import { SECOND } from "../../core/runtime/runtime.ts";
import { UsageError } from "../../core/usage-error.ts";

/** How long an error that a reply may have caused has to stay the same, before it counts as a mistake. */
const PATIENCE: Nanos = 30 * SECOND;
const NOT_CALLABLE = /([\w$]+|\)) is not a (?:function|constructor)$/;
const MISSING_MODULE = /^(?:ERR_)?MODULE_NOT_FOUND$|^ERR_PACKAGE_PATH_NOT_EXPORTED$/;
/** A reply of another shape lacks the methods of these. */
const DATA = [Array.prototype, String.prototype, Number.prototype];

/** The errors that were thrown before anything could have come from a node. */
const unprovoked = new WeakSet<Error>();

/** Notes an error of the definition's code that has not waited for anything. Returns the error. */
export function thrownAtOnce(error: unknown): unknown {
  if (isOfCode(error)) unprovoked.add(error);
  return error;
}

/** The message of an error. If the definition's code may be wrong, it has the error's class and place too. */
export function described(error: unknown): string {
  if (isOfCode(error)) return `${error.name}: ${error.message}${placeOf(error)}`;
  return error instanceof Error ? error.message : String(error);
}

/** Watches the failed attempts of one boot. */
export class Mistakes {
  readonly #patience: Nanos;
  readonly #last = new Map<NodeId, { readonly message: string; readonly since: Nanos }>();

  /** A definition that states how long its boot may take gets all that time. */
  constructor(hasOwnTimeout: boolean) {
    this.#patience = hasOwnTimeout ? Infinity : PATIENCE;
  }

  /** The mistake in words, or undefined if another attempt may succeed. `activeAt` is the last sign that the nodes still boot. */
  in(error: unknown, node: NodeId, now: Nanos, activeAt: Nanos): string | undefined {
    if (error instanceof UsageError) return error.message;
    const last = this.#last.get(node);
    this.#last.delete(node);
    if (!isOfCode(error)) return undefined;
    const what = described(error);
    if (isCertain(error)) return `${what}\nThis is a mistake in the definition, so it was not retried.`;
    const since = last?.message === error.message ? last.since : now;
    this.#last.set(node, { message: error.message, since });
    if (now - Math.max(since, activeAt) < this.#patience) return undefined;
    return `${what}\nThe definition has thrown this error for ${PATIENCE / SECOND} seconds, in which no node has logged anything. Check what it expects of the node's reply. If the node only needs longer, set bootTimeoutMs.`;
  }
}

/** A driver's error with a cause reports the network, whatever its class. */
function isOfCode(error: unknown): error is Error {
  if (!(error instanceof Error)) return false;
  if (MISSING_MODULE.test(Object(error).code)) return true;
  return namesDefect(`${error.name}: ${error.message}`) && !("cause" in error);
}

function isCertain(error: Error): boolean {
  // A file that a node is still writing can be read at once, and may not parse yet.
  if (error.name === "SyntaxError") return false;
  if (unprovoked.has(error) || !["TypeError", "RangeError"].includes(error.name)) return true;
  const [, name] = NOT_CALLABLE.exec(error.message) ?? [];
  return name !== undefined && !DATA.some((prototype) => name in prototype);
}

function placeOf({ stack = "" }: Error): string {
  const [site] = ownFrames(stack.split("\n"));
  return site ? ` (${basename(site.file)}:${site.line})` : "";
}
