/** The server that has the data: the one that the node's own Sentinel names before each command, and else n1. */
import { DefiniteError } from "../../core/client.ts";
import type { ClientContext } from "../../core/system.ts";
import { RedisConnection, type Words } from "./connection.ts";
import { type RedisOptions, topologyOf } from "./options.ts";
import { GROUP, PORT, SENTINEL_PORT } from "./program.ts";

export class Primary {
  readonly #context: ClientContext<RedisOptions>;
  readonly #sentinel: RedisConnection | undefined;
  #server: RedisConnection;
  #closed = false;

  constructor(context: ClientContext<RedisOptions>) {
    const { address, plan, options, timeoutMs } = context;
    this.#context = context;
    this.#server = new RedisConnection(context.addressOf("n1"), PORT, timeoutMs);
    if (topologyOf(plan, options) === "sentinel")
      this.#sentinel = new RedisConnection(address, SENTINEL_PORT, timeoutMs);
  }

  async read(...words: Words): Promise<unknown> {
    return (await this.#locate()).send(...words);
  }

  /** With the option `wait`, a write that too few replicas confirm has an unknown outcome. */
  async write(...words: Words): Promise<unknown> {
    const { options, timeoutMs } = this.#context;
    const server = await this.#locate();
    const reply = await server.send(...words);
    if (options.wait === 0) return reply;
    const confirmed = await server.continue("WAIT", options.wait, Math.ceil(timeoutMs / 2)).catch(() => 0);
    if (Number(confirmed) < options.wait)
      throw new Error(`${confirmed} of ${options.wait} replicas confirmed the write`);
    return reply;
  }

  close(): void {
    this.#closed = true;
    this.#sentinel?.close();
    this.#server.close();
  }

  async #locate(): Promise<RedisConnection> {
    const { nodes, addressOf, servedBy } = this.#context;
    const host =
      this.#sentinel === undefined
        ? this.#server.host
        : await primaryOf(this.#sentinel).catch((error: Error) => {
            throw new DefiniteError(`Sentinel: ${error.message}`);
          });
    const primary = nodes.find((node) => addressOf(node) === host);
    if (primary !== undefined) servedBy?.(primary);
    if (host !== this.#server.host && !this.#closed) {
      this.#server.close();
      this.#server = new RedisConnection(host, PORT, this.#context.timeoutMs);
    }
    return this.#server;
  }
}

/** The address that a Sentinel takes for the primary's. */
export async function primaryOf(sentinel: RedisConnection): Promise<string> {
  const [host] = (await sentinel.send("SENTINEL", "get-master-addr-by-name", GROUP)) as [string];
  return host;
}
