/** Redis's clients for a system of one's own, which may be a cluster that redirects. */
import { tlsOf } from "../../core/cluster/endpoint.ts";
import type { ServiceContext } from "../../core/system.ts";
import type { Connected } from "../connect.ts";
import type { ProtocolClients } from "../define.ts";
import { registerOn, setOn } from "./clients.ts";
import { ioredis, keyOf, RedisConnection, type Words } from "./connection.ts";
import { keyLock } from "./locks.ts";
import { confirmedWrite, type Keyspace } from "./primary.ts";

/** The argument of {@link redisClients}. */
export interface RedisSettings {
  readonly user?: string;
  readonly password?: string;
  /**
   * How many replicas must confirm each write, which the client checks with Redis's `WAIT`. The default is 0. If fewer
   * replicas confirm a write in time, the outcome of that write is recorded as unknown.
   */
  readonly wait?: number;
  /** The time to live of a lock; 1,000 ms by default. */
  readonly lockMs?: number;
}

/** A connection to one server that speaks Redis's protocol. */
export interface RedisCommands {
  /** Sends a command once, and resolves to its reply. It follows no redirection. */
  send(command: string, ...words: (string | number)[]): Promise<unknown>;
  close(): void;
}

/**
 * The built-in clients `register`, `set`, `counter` and `lock`, for a system that speaks Redis's protocol on its first
 * port. They need the package `ioredis`, and follow the `MOVED` replies of a cluster.
 *
 * @example
 * defineSystem({
 *   name: "valkey",
 *   ports: [6379],
 *   ...redisClients({ wait: 1 }),
 *   leads: async ({ connection }) => String(await connection.send("ROLE")).startsWith("master"),
 * });
 */
export function redisClients<Options = unknown>(
  settings: RedisSettings | ((options: Options) => RedisSettings) = {},
): ProtocolClients<Options, RedisCommands> {
  const settingsOf = ({ options }: ServiceContext<Options>): RedisSettings =>
    typeof settings === "function" ? settings(options) : settings;
  const on =
    <Client>(client: (keys: Keyspace, settings: RedisSettings) => Client) =>
    (context: ServiceContext<Options> & Connected<RedisCommands>): Client =>
      client(
        following(context, context.connection as RedisConnection, settingsOf(context)),
        settingsOf(context),
      );
  return {
    connect(context) {
      const { address, port, endpoint, timeoutMs } = context;
      const { user, password } = settingsOf(context);
      const login = { ...(user !== undefined && { user }), ...(password !== undefined && { password }) };
      return new RedisConnection(endpoint ?? { address, port, tls: tlsOf(context), ...login }, timeoutMs);
    },
    clients: {
      register: on(registerOn),
      set: on(setOn),
      counter: on((keys) => ({
        add: (amount) => keys.write("INCRBY", keys.key("counter"), amount),
        read: async () => Number(await keys.read("GET", keys.key("counter"))),
        close: () => keys.close(),
      })),
      lock: on((keys, { lockMs = 1_000 }) => keyLock(keys, lockMs)),
    },
    check: ioredis.check,
    loadDrivers: ioredis.load,
  };
}

const MOST_REDIRECTS = 3;

/** Sends each command to the server of the last one, and on to those that `MOVED` names. */
function following(context: ServiceContext, home: RedisConnection, { wait = 0 }: RedisSettings): Keyspace {
  const { nodes, addressOf, servedBy, endpoint, timeoutMs } = context;
  const opened = new Map([[`${home.server.address}:${home.server.port}`, home]]);
  let [server, isClosed] = [home, false];
  async function routed(send: (to: RedisConnection) => Promise<unknown>): Promise<unknown> {
    for (let redirects = 0; ; redirects++)
      try {
        return await send(server);
      } catch (error) {
        const [, host, port] = /^MOVED \d+ (.*):(\d+)$/.exec((error as Error).message) ?? [];
        if (host === undefined || redirects === MOST_REDIRECTS || isClosed) throw error;
        // No host means that of the server itself.
        const address = host || server.server.address;
        server =
          opened.get(`${address}:${port}`) ??
          new RedisConnection({ ...home.server, address, port: Number(port) }, timeoutMs);
        opened.set(`${address}:${port}`, server);
        const node = nodes.find((each) => each === address || addressOf(each) === address);
        if (node !== undefined) servedBy?.(node);
      }
  }
  return {
    key: (name) => keyOf(name, endpoint),
    read: (...words: Words) => routed((to) => to.send(...words)),
    write: (...words: Words) => routed((to) => confirmedWrite(to, words, wait, timeoutMs)),
    close() {
      isClosed = true;
      for (const each of opened.values()) each.close();
    },
  };
}
