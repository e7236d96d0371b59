/** A connection to one server that sends each command at most once. */
import type { Redis } from "ioredis";
import { DefiniteError } from "../../core/client.ts";
import type { Endpoint } from "../../core/cluster/endpoint.ts";
import { optionalDriver } from "../driver.ts";
import { classify } from "./errors.ts";

export const ioredis = optionalDriver<typeof import("ioredis")>("ioredis", "6", "6");

export type Words = readonly [command: string, ...(string | number)[]];

/** Where a server is, and on an attached cluster how to log in. */
export type Server = Pick<Endpoint, "address" | "port"> & Partial<Endpoint>;

/** What a key is called on the server. */
export function keyOf(name: string, endpoint: Endpoint | undefined): string {
  return endpoint === undefined ? name : `${endpoint.namespace}:${name}`;
}

export class RedisConnection {
  readonly server: Server;
  readonly #timeoutMs: number;
  #redis: Redis | undefined;
  #closed = false;

  constructor(server: Server, timeoutMs: number) {
    this.server = server;
    this.#timeoutMs = timeoutMs;
  }

  /** Connects if need be. Rejects with DefiniteError if the command was not sent, or was refused. */
  async send(...words: Words): Promise<unknown> {
    if (this.#redis?.status !== "ready") await this.#connect();
    return this.continue(...words);
  }

  /** On the connection of the last command, or not at all: `WAIT` is about the writes of its own connection. */
  async continue(...[command, ...words]: Words): Promise<unknown> {
    const redis = this.#redis;
    if (redis?.status !== "ready") throw new DefiniteError("not connected");
    try {
      return await redis.call(command, ...words);
    } catch (error) {
      if ((error as Error).name !== "ReplyError") this.#disconnect();
      throw classify(error);
    }
  }

  close(): void {
    this.#closed = true;
    this.#disconnect();
  }

  async #connect(): Promise<void> {
    const { Redis } = await ioredis.load();
    if (this.#closed) throw new DefiniteError("the client is closed");
    this.#disconnect();
    const { address, port, user, password, path = "", tls } = this.server;
    const redis = new Redis(port, address, {
      ...(password !== undefined && { password, ...(user !== undefined && { username: user }) }),
      ...(tls !== undefined && { tls }),
      lazyConnect: true,
      retryStrategy: null,
      enableOfflineQueue: false,
      autoResendUnfulfilledCommands: false,
      // No commands but the workload's.
      protocol: 2,
      enableReadyCheck: false,
      disableClientInfo: true,
      connectTimeout: this.#timeoutMs,
      commandTimeout: this.#timeoutMs,
      disconnectTimeout: 0,
    });
    this.#redis = redis;
    // The rejection says only that the connection is closed.
    let cause: Error | undefined;
    redis.on("error", (error: Error) => {
      cause = error;
    });
    try {
      await redis.connect();
      // The driver's option goes on in database 0 if this fails.
      if (path !== "") await redis.call("SELECT", path.slice(1));
    } catch (error) {
      this.#disconnect();
      throw new DefiniteError((cause ?? (error as Error)).message);
    }
  }

  #disconnect(): void {
    this.#redis?.disconnect();
    this.#redis = undefined;
  }
}
