/** Ports of 127.0.0.1 for the servers of tests and measurements. */
import net from "node:net";

/** Below those that Linux gives to outgoing connections, which could take one before its server listens. */
const FIRST = 10_000;
const COUNT = 22_000;
/** Processes that look at the same time have ids near each other: so many ports are each one's own. */
const PER_PROCESS = 64;

let looked = process.pid * PER_PROCESS;

/** A port where nobody listens. No two calls of one process give the same one, until all were given. */
export async function freePort(): Promise<number> {
  for (let tries = 0; tries < COUNT; tries++) {
    const port = FIRST + (looked++ % COUNT);
    if (await isFree(port)) return port;
  }
  throw new Error(`somebody listens at every port from ${FIRST} to ${FIRST + COUNT - 1} of 127.0.0.1`);
}

function isFree(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const server = net.createServer();
    server.once("error", () => resolve(false));
    server.listen({ host: "127.0.0.1", port, exclusive: true }, () => server.close(() => resolve(true)));
  });
}
