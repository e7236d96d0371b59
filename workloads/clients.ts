/** The clients that workloads ask a system for. */
import type { ClientContext } from "../core/system.ts";
import type { KvApi } from "./etcd/api.ts";

/** By kind; a workload of a user's own may ask for any other. */
export interface Clients<Options = unknown> {
  etcd?(context: ClientContext<Options>): KvApi;
}

/** How to open the client of this kind; undefined if the system has none. */
export function connector(clients: Clients, kind: string): ((context: ClientContext) => unknown) | undefined {
  const all = clients as { readonly [kind: string]: ((context: ClientContext) => unknown) | undefined };
  return Object.hasOwn(all, kind) ? all[kind] : undefined;
}
