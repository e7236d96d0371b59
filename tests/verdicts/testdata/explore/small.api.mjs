// Services that keep their state in memory, and whose only calls are to an outside service or a cache.
import { createServer } from "node:http";

const { MISTAKE, OUT_URL, CACHE_URL } = process.env;
const cache = CACHE_URL && new (await import("ioredis")).default(CACHE_URL).on("error", () => {});
const notify = (path, ms = 5000) => fetch(OUT_URL + path, { method: "POST", signal: AbortSignal.timeout(ms) });
let n = 0;

const services = {
  // Its timeout is shorter than the hold of a race. The 500 that follows is no error without a fault.
  impatient: { write: async () => void (await notify("/", 200)), read: () => 0 },
  // The mistake "ping": a health check comes between the read and the write, and another operation is lost there.
  ping: {
    async write() {
      const seen = n;
      await cache.ping();
      n = (MISTAKE === "ping" ? seen : n) | 1;
    },
    other: () => void (n |= 2),
    read: () => n,
  },
  // The mistake "reward": five stamps buy a reward, and two requests can both spend them.
  stamps: {
    write: () => void n++,
    async other() {
      if (n < 5) return false;
      if (MISTAKE !== "reward") n -= 5;
      await notify("/reward");
      if (MISTAKE === "reward") n -= 5;
      return true;
    },
    read: () => n,
  },
};

createServer(async (request, response) => {
  try {
    const result = await services[process.argv[2]][request.url.slice(1)]();
    response.writeHead(200, { "content-type": "application/json" }).end(JSON.stringify(result ?? null));
  } catch (error) {
    response.writeHead(500).end(String(error));
  }
}).listen(8080);
