/** How `init` watches the simulated runs in which it tries a project. */
import type { CallWatcher } from "../linux/computer.ts";
import type { Addresses } from "../network/addresses.ts";

/** The key of a field of a system that no definition can write. */
export const OBSERVER: unique symbol = Symbol.for("faultline.observer");

export interface Observed {
  readonly [OBSERVER]?: {
    /** Called at each boot, before any node starts. */
    attach(addresses: Addresses, nodes: readonly string[]): void;
    readonly watcher?: CallWatcher;
  };
}
