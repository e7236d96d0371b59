/** Members in this process with etcd's API in front: for tests. */
import { SECOND } from "../../../../core/runtime/runtime.ts";
import { LiveTestbed } from "../../live/testing/testbed.ts";
import { type Edge, type EdgeOptions, serveEtcd } from "../server.ts";
import { clientOf, type Stub } from "./stubs.ts";

export { withDefaults as message } from "../../../etcd/client/convert.ts";
export { call, clientOf, metadataOf } from "./stubs.ts";

/** For a single member. It has no quorum to lose, so only a slow machine could make a request time out. */
export const PATIENT = { requestTimeout: 600 * SECOND };

export class EdgeTestbed {
  readonly live: LiveTestbed;
  readonly #edges = new Map<string, Edge>();
  readonly #clients: { close(): void }[] = [];
  readonly #options: Partial<EdgeOptions>;

  constructor(tuning: ConstructorParameters<typeof LiveTestbed>[0] = {}, options: Partial<EdgeOptions> = {}) {
    this.live = new LiveTestbed(tuning);
    this.#options = options;
  }

  async found(...names: readonly string[]): Promise<void> {
    await this.live.found(...names);
    for (const name of names) await this.#serve(name);
  }

  /** Starts a member that has a place, and that the cluster has taken in. */
  async join(name: string): Promise<void> {
    await this.live.start(name, { initialClusterState: "existing" });
    await this.#serve(name);
  }

  async #serve(name: string): Promise<void> {
    const member = this.live.members.get(name);
    if (member === undefined) throw new Error(`${name} did not start`);
    const listen = [{ host: "127.0.0.1", port: 0 }];
    this.#edges.set(name, await serveEtcd(member, { listen, ...this.#options }));
  }

  /** "127.0.0.1:port" of a member. */
  address(name: string): string {
    return `127.0.0.1:${this.#edges.get(name)?.ports[0]}`;
  }

  /** A client of a generated class. */
  client<C extends { close(): void }>(kind: Stub<C>, name: string): C {
    const client = clientOf(kind, this.address(name));
    this.#clients.push(client);
    return client;
  }

  async end(): Promise<void> {
    for (const client of this.#clients) client.close();
    for (const edge of this.#edges.values()) await edge.close();
    await this.live.end();
  }
}
