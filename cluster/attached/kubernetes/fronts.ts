/** Gives each pod a lasting address on this machine, whose connections lead to the pod as it is now. */
import { randomInt } from "node:crypto";
import { once } from "node:events";
import net from "node:net";
import type { Duplex } from "node:stream";
import type { Address } from "../targets.ts";
import type { Pod, Pods } from "./pods.ts";
import type { StatefulSet } from "./stateful-set.ts";

/** Opens a connection to the store's port in a pod that runs. */
export type DialPod = (pod: Pod) => Promise<Duplex>;

/** How long a pod may go on sending to a client that has gone. `kubectl port-forward` ends at a reset. */
const DRAIN_MS = 5_000;

export class Fronts {
  /** In the order of the pods. */
  readonly addresses: Address[] = [];
  /** Why the latest connection to each pod has failed, unless it was opened. */
  readonly failures = new Map<string, string>();
  readonly #pods: Pods;
  readonly #dial: DialPod;
  readonly #servers = new Map<string, { readonly server: net.Server; readonly address: Address }>();
  readonly #connections = new Set<Duplex>();

  constructor(pods: Pods, dial: DialPod) {
    this.#pods = pods;
    this.#dial = dial;
  }

  /** A front has the pod's port if it can, for clients that know only their `address`. The caller must call `close`. */
  async open({ pods: names, port }: StatefulSet): Promise<void> {
    const network = `127.${randomInt(1, 255)}.${randomInt(0, 255)}`;
    for (const [i, name] of names.entries()) {
      const server = net.createServer({ allowHalfOpen: true, noDelay: true }, (socket) =>
        this.#relay(name, socket),
      );
      const listen = (address: Address): Promise<unknown> => once(server.listen(address), "listening");
      await listen({ host: `${network}.${i + 1}`, port }).catch(() => listen({ host: "127.0.0.1", port: 0 }));
      const bound = server.address() as net.AddressInfo;
      const address = { host: bound.address, port: bound.port };
      server.on("error", ({ message }) => this.failures.set(name, message));
      this.#servers.set(name, { server, address });
      this.addresses.push(address);
      this.#follow(name);
    }
    this.#pods.subscribe(({ name }) => this.#follow(name));
  }

  close(): void {
    for (const { server } of this.#servers.values()) server.close();
    this.#servers.clear();
    for (const connection of this.#connections) connection.destroy();
  }

  /** The front of a pod that is down refuses connections, so that clients know that their requests had no effect. */
  #follow(name: string): void {
    const { server, address } = this.#servers.get(name) ?? {};
    const isUp = this.#pods.get(name)?.running !== undefined;
    if (server === undefined || isUp === server.listening) return;
    if (isUp) server.listen(address);
    else server.close();
  }

  async #relay(name: string, near: net.Socket): Promise<void> {
    this.#keep(near);
    const reset = (): unknown => near.destroyed || near.resetAndDestroy();
    try {
      const pod = this.#pods.get(name);
      if (pod?.running === undefined) throw new Error("the pod does not run");
      const far = this.#keep(await this.#dial(pod)).on("error", reset);
      this.failures.delete(name);
      const drain = (): void => {
        far.unpipe().end().resume();
        setTimeout(() => far.destroy(), DRAIN_MS).unref();
      };
      far.once("close", () => far.readableEnded || reset());
      if (near.destroyed) drain();
      else near.once("close", drain).pipe(far).pipe(near);
    } catch (error) {
      this.failures.set(name, (error as Error).message);
      reset();
    }
  }

  #keep<Connection extends Duplex>(connection: Connection): Connection {
    if (this.#servers.size === 0) connection.destroy();
    this.#connections.add(connection);
    return connection.on("error", () => {}).once("close", () => this.#connections.delete(connection));
  }
}
