/** The globals of Node's that differ from guest to guest. Those of the language are in realm.ts. */
import type { Guest } from "./guest.ts";
import { copyOfModule, internalBinding } from "./internals.ts";
import { LOCALE } from "./locale.ts";
import { noteShared } from "./modules/prototypes.ts";
import { CORES } from "./os.ts";
import { perfHooksOf } from "./performance.ts";
import { withRefusals, withReviewed } from "./review/exports.ts";
import { namesOf } from "./review/names.ts";
import { patchAtomics } from "./threads/atomics.ts";
import { locksOf } from "./threads/locks.ts";
import { portsOf } from "./threads/ports.ts";

/** Node's class would take the default of `lastModified` from the real clock. */
export const DatedFile: typeof File = new Proxy(File, {
  construct(target, args, as) {
    const options = { ...args[2], lastModified: args[2]?.lastModified ?? Date.now() };
    return Reflect.construct(target, args.length < 2 ? args : [args[0], args[1], options], as);
  },
});

export function defineGlobals(guest: Guest): void {
  const { realm } = guest;
  realm.define("process", guest.process);
  realm.define("console", withReviewed(guest, "console", guest.console));
  realm.defineLazily("File", () => {
    guest.surroundings.sharedChanges.note(File);
    noteShared(File, realm.shared);
    return DatedFile;
  });
  // As in Node without --localstorage-file.
  realm.define("localStorage", undefined);
  realm.defineLazily("sessionStorage", newStorage);
  const takeFrom = (make: (guest: Guest) => object, names: readonly string[]): void => {
    for (const name of names) realm.defineLazily(name, () => Reflect.get(guest.local(make), name));
  };
  takeFrom(
    perfHooksOf,
    namesOf("globalThis").imitated.filter((name) => /^performance/i.test(name)),
  );
  takeFrom(portsOf, ["MessageChannel", "MessagePort", "BroadcastChannel"]);
  takeFrom(navigatorOf, ["navigator", "Navigator"]);
  patchAtomics(guest);
  withRefusals(guest, "globalThis", realm.globals);
}

/** Node's own storage, which is in memory. */
function newStorage(): object {
  const { Storage, kConstructorKey } = internalBinding<{
    readonly Storage: new (key: symbol, path: string) => object;
    readonly kConstructorKey: symbol;
  }>("webstorage");
  return new Storage(kConstructorKey, ":memory:");
}

/** A copy of Node's own module, on the simulated machine. */
function navigatorOf(guest: Guest): object {
  return copyOfModule("internal/navigator", {
    binding: () => ({ getAvailableParallelism: () => CORES, getDefaultLocale: () => LOCALE }),
    module(id) {
      if (id === "internal/locks") return { locks: guest.local(locksOf) };
      return id === "internal/process/per_thread" ? guest.process : undefined;
    },
  });
}
