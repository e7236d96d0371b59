/** A system with `connect`, and clients of the kinds `log` and `ack-queue`. */
import { fileURLToPath } from "node:url";
import { type AckQueueClient, defineSystem, httpClient, type LogClient } from "faultline";

export default defineSystem({
  name: "broker",
  defaults: { place: "simulated", nodes: 1, duration: 2, rate: 20, faults: [] },
  ports: [8080],
  program: () => ({ command: ["node", fileURLToPath(new URL("server.mjs", import.meta.url))] }),
  connect: (context) => httpClient(context, { port: 8080 }),
  disconnect: () => {},
  ready: ({ connection }) => connection.get("/"),
  clients: {
    log: ({ connection }): LogClient => ({
      send: (message) => connection.post<number>(`/send/${message}`),
      poll: (from) => connection.get<[number, number][]>(`/poll/${from}`),
    }),
    "ack-queue": ({ connection }): AckQueueClient => ({
      enqueue: (element) => connection.post(`/enqueue/${element}`),
      dequeue: () => connection.post<number | null>("/dequeue"),
      ack: (element) => connection.post(`/ack/${element}`),
    }),
  },
});
