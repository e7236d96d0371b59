/**
 * Takes over the connections that this process opens to certain hosts. Client libraries dial `address:port` with
 * `node:net`, also when a node refers them to another. On macOS no listener can stand in for that: nodes have no
 * route, and all nodes would have to share 127.0.0.1. So `Socket.connect` is wrapped while a run needs it.
 */
import { once } from "node:events";
import net from "node:net";
import type { Duplex } from "node:stream";
import { splice } from "./splice.ts";

/** Rejects as `connect` would. Gives up when the signal is aborted. */
export type Dial = (port: number, signal: AbortSignal) => Promise<Duplex>;

type Connect = (this: net.Socket, ...words: unknown[]) => net.Socket;

const redirected = new Map<string, { readonly dial: Dial; readonly junction: Junction }>();
const prototype = net.Socket.prototype as { connect: Connect };
const plain = prototype.connect;

/** Returns the function that ends the redirection. */
export async function redirect(hosts: ReadonlyMap<string, Dial>): Promise<() => void> {
  const junction = await Junction.open();
  for (const [host, dial] of hosts) redirected.set(host, { dial, junction });
  prototype.connect = connect;
  return () => {
    for (const host of hosts.keys()) redirected.delete(host);
    if (redirected.size === 0) prototype.connect = plain;
    junction.close();
  };
}

function connect(this: net.Socket, ...words: unknown[]): net.Socket {
  // `net.connect` hands its arguments on as an array.
  const given = Array.isArray(words[0]) ? (words[0] as unknown[]) : words;
  const [first, second] = given;
  const options = (
    typeof first === "object" ? first : { port: first, host: second }
  ) as net.TcpSocketConnectOpts;
  const target = redirected.get(options?.host ?? "");
  if (target === undefined) return plain.apply(this, words);
  const { dial, junction } = target;
  const closed = new AbortController();
  this.once("close", () => closed.abort());
  // A socket waits for its lookup, and fails with the lookup's error: so a refusal comes before "connect".
  const lookup: net.LookupFunction = (_name, _options, done) => {
    dial(Number(options.port), closed.signal).then(
      (far) => {
        this.prependOnceListener("connect", () => junction.join(this.localPort as number, far));
        done(null, "127.0.0.1", 4);
      },
      (error) => done(error, "", 4),
    );
  };
  const near = {
    ...options,
    host: "tunnel",
    port: junction.port,
    family: 4,
    autoSelectFamily: false,
    lookup,
  };
  return plain.call(this, near, ...given.filter((word) => typeof word === "function"));
}

/** The listener at which redirected sockets really end. Their own port tells which stream each belongs to. */
class Junction {
  readonly #waiting = new Map<number, Duplex>();
  readonly #server = net.createServer({ allowHalfOpen: true, noDelay: true }, (socket) =>
    this.join(socket.remotePort as number, socket),
  );

  static async open(): Promise<Junction> {
    const junction = new Junction();
    await once(junction.#server.listen(0, "127.0.0.1"), "listening");
    return junction;
  }

  get port(): number {
    return (this.#server.address() as net.AddressInfo).port;
  }

  /** Either end may come first. */
  join(port: number, end: Duplex): void {
    const other = this.#waiting.get(port);
    this.#waiting.delete(port);
    if (other !== undefined) {
      splice(end, other);
      return;
    }
    this.#waiting.set(port, end);
    end
      .on("error", () => {})
      .once("close", () => {
        if (this.#waiting.get(port) === end) this.#waiting.delete(port);
      });
  }

  close(): void {
    this.#server.close();
    for (const end of this.#waiting.values()) end.destroy();
  }
}
