/** A set with planted mistakes: those of the recovery need a restart, and the filter needs no fault. */
import { connect } from "node:net";
import { json } from "node:stream/consumers";
import { fileURLToPath } from "node:url";
import { z } from "zod";

const SERVER = fileURLToPath(new URL("server.mjs", import.meta.url));
const PORT = 8472;

function call({ address, timeoutMs }, line) {
  const socket = connect({ port: PORT, host: address, signal: AbortSignal.timeout(timeoutMs) });
  socket.write(`${line}\n`);
  return json(socket);
}

export default {
  name: "journal",
  options: z.object({ mistake: z.enum(["recovery", "longer-recovery", "filter"]).default("recovery") }),
  defaults: {
    place: "simulated",
    nodes: 1,
    concurrency: 1,
    workload: "set",
    faults: ["kill", "pause"],
    duration: 2,
    rate: 20,
    faultInterval: 0.2,
  },
  program: ({ listen, options }) => ({ command: [process.execPath, SERVER, listen, options.mistake] }),
  ports: [PORT],
  clients: {
    set: (node) => ({
      add: (element) => call(node, String(element)),
      read: () => call(node, "read"),
    }),
  },
};
