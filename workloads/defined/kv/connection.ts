/** The system's client of etcd's API, as a defined workload gets it: opened when `kv` is first used. */
import type { ClientContext } from "../../../core/system.ts";
import { UsageError } from "../../../core/usage-error.ts";
import type { KvApi } from "../../etcd/client/api.ts";

/** A symbol keeps it out of the fields that users see. A project may have loaded a second copy of this module. */
export const OPEN_KV: unique symbol = Symbol.for("faultline.openKv");

export interface ContextWithKv extends ClientContext {
  readonly [OPEN_KV]?: ((context: ClientContext) => unknown) | undefined;
}

export class KvConnection {
  readonly #context: ContextWithKv;
  #api: KvApi | undefined;
  isClosed = false;

  constructor(context: ContextWithKv) {
    this.#context = context;
  }

  /** Throws UsageError if the system does not have etcd's API. */
  api(): KvApi {
    const open = this.#context[OPEN_KV];
    if (open === undefined)
      throw new UsageError(
        `kv needs etcd's API, which system ${this.#context.plan.system} lacks; use http or connect, or add ...etcdClients() to the system if it speaks that API`,
      );
    this.#api ??= open(this.#context) as KvApi;
    return this.#api;
  }

  close(): void {
    this.isClosed = true;
    this.#api?.close();
  }
}
