/**
 * Names that get a new address. A program that was configured with an address cannot know better, so the address
 * changes only for the hosts that have learnt it from a name.
 */
import { CLIENTS } from "../../../core/plan/regions.ts";

export class Moves {
  /** For each host, how each of its callers first found it. */
  readonly #callers = new Map<string, Map<string, "name" | "address">>();
  readonly #current = new Map<string, string>();
  readonly #hosts = new Map<string, string>();

  /** Returns the callers that the move concerns. */
  move(host: string): string[] {
    const callers = [...(this.#callers.get(host) ?? [])].flatMap(([from, by]) =>
      by === "name" ? [from] : [],
    );
    if (callers.length === 0) return [];
    const count = this.#hosts.size;
    // The range for benchmarks of RFC 2544.
    const address = `198.18.${Math.floor(count / 250)}.${(count % 250) + 1}`;
    this.#hosts.set(address, host);
    this.#current.set(host, address);
    return callers;
  }

  /** The new address that `from` finds under a name of `host`, if there is one. */
  lookUp(from: string, host: string): string | undefined {
    return this.#usesName(from, host, "name") ? this.#current.get(host) : undefined;
  }

  hostAt(address: string): string | undefined {
    return this.#hosts.get(address);
  }

  /** Whether `from` sends to an address that `host` has left. */
  isStale(from: string, host: string, address: string): boolean {
    return this.#usesName(from, host, "address") && (this.#current.get(host) ?? address) !== address;
  }

  #usesName(from: string, host: string, by: "name" | "address"): boolean {
    if (from === host || from === CLIENTS) return false;
    const callers = this.#callers.get(host) ?? new Map<string, typeof by>();
    if (!callers.has(from)) this.#callers.set(host, callers.set(from, by));
    return callers.get(from) === "name";
  }
}
