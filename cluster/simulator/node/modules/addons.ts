/** Native addons: those that the plan allows are loaded, and the others fail to load, as under `node --no-addons`. */
import { basename, relative, resolve } from "node:path";
import { UsageError } from "../../../../core/usage-error.ts";
import { hostPath } from "../../files/host-paths.ts";
import type { Guest } from "../guest.ts";
import { REPLACE } from "../review/exports.ts";
import { openAddon } from "./native.ts";

type Refusal = UsageError & { readonly what: string };

interface Miss {
  readonly refusal: Refusal;
  /** The process's monotonic time. */
  readonly at: number;
}

export class Addons {
  readonly #guest: Guest;
  readonly #allowed: readonly string[];
  /** The addons that the program asked for and did not get, unless a module has since done without them. */
  readonly #misses: Miss[] = [];
  /** The errors that a missing addon has caused. */
  readonly #caused = new WeakMap<object, Refusal>();

  /** `allowed` are packages or files. */
  constructor(guest: Guest, allowed: readonly string[]) {
    this.#guest = guest;
    this.#allowed = allowed;
  }

  /** An addon that the program may still be lacking. */
  get missed(): Refusal | undefined {
    return this.#misses[0]?.refusal;
  }

  /** Throws an ordinary error unless it is allowed: many packages try an addon, and do without it. */
  load(file: string): unknown {
    const name = /.*node_modules\/((?:@[^/]+\/)?[^/]+)/.exec(file)?.[1];
    // Binaries are often in a package of their own for each platform.
    const family = name?.replace(/-(linux|darwin|win32|freebsd).*/, "");
    const names = [name, family, family?.replace(/^@(.*)\/\1$/, "$1"), basename(file)];
    const what = `the native addon ${relative(".", hostPath(file))}${name === undefined ? "" : ` of ${name}`}`;
    if (this.#allowed.some((each) => names.includes(each) || resolve(each) === hostPath(file))) {
      this.#guest.surroundings.remarks.omit({
        what: `any use of files, sockets, the clock or randomness by the native addon ${basename(file)}`,
        why: "the simulator assumes that an allowed addon only computes",
        isFixed: true,
      });
      return openAddon(this.#guest, hostPath(file));
    }
    const { runtime } = this.#guest;
    // Prisma's engine opens its own sockets, so allowing it would not help.
    const allow = basename(file).includes("query_engine")
      ? `give Prisma's generator engineType = "client" and a driver adapter`
      : `if it only computes, allow it (--set addons=${names[2] ?? names[3]})`;
    const refusal = Object.assign(
      new UsageError(
        `the program of ${runtime.node} uses ${what}, which is not simulated; ${allow}; otherwise ${REPLACE}`,
      ),
      { what },
    );
    const error = this.#guest.adopt(
      Object.assign(new Error(refusal.message), { code: "ERR_DLOPEN_DISABLED" }),
    );
    this.#misses.push({ refusal, at: runtime.clock.monotonic() });
    this.#caused.set(error, refusal);
    throw error;
  }

  /** Runs the body of a module. If that completes, it does without the addons that it has missed. */
  during(file: string, body: () => void): void {
    const before = this.#misses.length;
    try {
      body();
    } catch (error) {
      // A package that needs its addon may throw an error of its own.
      const miss = this.#misses[before];
      if (miss !== undefined && file.includes("/node_modules/") && Object(error) === error)
        this.#caused.set(error as object, miss.refusal);
      throw error;
    }
    this.#misses.length = Math.min(before, this.#misses.length);
  }

  /** The missing addon that an uncaught error is due to. */
  causeOf(thrown: unknown): Refusal | undefined {
    const seen = new Set<unknown>();
    for (let error = thrown; Object(error) === error && !seen.has(error); error = Object(error).cause) {
      seen.add(error);
      const refusal =
        this.#caused.get(error as object) ??
        this.#misses.find(({ refusal }) => String(Object(error).message).includes(refusal.message))?.refusal;
      if (refusal !== undefined) return refusal;
    }
    return undefined;
  }

  /** The missing addon that an exit with an error code is due to: the program has caught the error, and gives up at once. */
  causeOfExit(): Refusal | undefined {
    const now = this.#guest.runtime.clock.monotonic();
    return this.#misses.find(({ at }) => at === now)?.refusal;
  }
}
