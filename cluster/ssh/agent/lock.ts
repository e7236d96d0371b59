/** One run to a host. The lock is an abstract socket, which leaves no file and goes with its process. */
import { once } from "node:events";
import net from "node:net";
import { json } from "node:stream/consumers";
import { setTimeout as delay } from "node:timers/promises";
import type { Holder } from "../protocol.ts";

/** At its full length, so that it is the same whether or not Node pads it. */
const NAME = "\0faultline-host".padEnd(108, "-");
/** A run that has just ended may still be cleaning up. */
const PATIENCE_MS = 5_000;
const PAUSE_MS = 100;

export async function lock(own: Holder): Promise<{ unlock(): void } | { readonly holder: Holder }> {
  for (const deadline = performance.now() + PATIENCE_MS; ; await delay(PAUSE_MS)) {
    const server = net.createServer((socket) => socket.on("error", () => {}).end(JSON.stringify(own)));
    try {
      await once(server.listen(NAME), "listening");
      return { unlock: () => void server.close() };
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== "EADDRINUSE") throw error;
    }
    const asking = net.connect({ path: NAME, signal: AbortSignal.timeout(PATIENCE_MS) });
    const holder = (await json(asking).catch(() => ({ run: "", tester: "unknown" }))) as Holder;
    if (holder.run === own.run || performance.now() > deadline) return { holder };
  }
}
