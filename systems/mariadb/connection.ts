/** Connections by the driver `mariadb`, without its pool. */
import { connect as dial, type Socket } from "node:net";
import { Duplex } from "node:stream";
import type { Endpoint } from "../../core/cluster/endpoint.ts";
import { optionalDriver } from "../driver.ts";
import type { Connection } from "../sql/database.ts";

export const driver = optionalDriver<typeof import("mariadb")>("mariadb", "3", "3.4");

/** Not the usual one, which a server of the machine may hold on all addresses. */
export const PORT = 13306;
export const DATABASE = "faultline";

/** By number, since HY000 is the SQLSTATE of most errors. The first two undo the transaction, the last its statement. */
const DEFINITE = new Map([
  [1020, "HY000 ER_CHECKREAD"],
  [1213, "40001 ER_LOCK_DEADLOCK"],
  [1205, "HY000 ER_LOCK_WAIT_TIMEOUT"],
]);

export function definite(error: unknown): string | undefined {
  return DEFINITE.get((Object(error) as { readonly errno: number }).errno);
}

/** `server` is the address of a node that Faultline runs, or an endpoint. */
export async function connect(server: string | Endpoint, timeoutMs: number): Promise<Connection> {
  const { address, port, user, password, path, tls }: Partial<Endpoint> & Pick<Endpoint, "port" | "path"> =
    typeof server === "string" ? { address: server, port: PORT, user: "root", path: `/${DATABASE}` } : server;
  const { createConnection } = await driver.load();
  // The driver's own ways to close wait for the server, or open a second connection.
  const socket = dial({ host: address, port, noDelay: true });
  const close = (): void => void socket.destroy(new Error("the connection was closed"));
  // Every query that is pending, or comes later, rejects as well.
  socket.on("error", () => {});
  const connection = await createConnection({
    stream: (use) => (tls === undefined ? use(undefined, socket) : shield(socket, use)),
    ...(user !== undefined && { user }),
    ...(password !== undefined && { password }),
    ...(tls !== undefined && { ssl: { ...tls } }),
    database: decodeURIComponent(path.slice(1)),
    connectTimeout: timeoutMs,
    rowsAsArray: true,
  }).catch((error: unknown) => {
    close();
    throw plain(error);
  });
  connection.on("error", () => {});
  return {
    async query(sql, values = []) {
      const rows: unknown = await connection.query(sql, [...values]).catch((error: unknown) => {
        throw plain(error);
      });
      return Array.isArray(rows) ? rows : [];
    },
    close,
  };
}

/**
 * At the first sign of an end, the driver stops listening to its TLS socket, whose next error then ends the process. So
 * the driver gets a stream that never ends or fails, and only its own listener hears that the socket has closed.
 */
function shield(socket: Socket, use: (error: undefined, stream: Duplex) => void): void {
  const stream = new Duplex({
    read() {},
    write: (bytes, _, done) => void socket.write(bytes, () => done()),
  });
  use(undefined, stream);
  const [listeners, readers] = [stream.listeners("error"), stream.listeners("data")];
  // The driver removes all readers when TLS has begun, but means only its own.
  stream.removeAllListeners = () => readers.reduce((it, reader) => it.off("data", reader), stream);
  stream.once("close", () => socket.destroy());
  socket.on("data", (bytes) => stream.push(bytes));
  socket.once("close", () => {
    for (const listener of listeners)
      listener(socket.errored ?? new Error("the server has closed the connection"));
  });
}

/** Without the connection's number and the statement, so that equal errors are counted together. */
function plain(error: unknown): unknown {
  const { text, errno } = Object(error) as { readonly text?: unknown; readonly errno?: unknown };
  return typeof text === "string" ? Object.assign(new Error(text), { errno }) : error;
}
