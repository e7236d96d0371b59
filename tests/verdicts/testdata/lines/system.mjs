// The counter whose start command is COMMAND.
import { defineSystem, defineWorkload, redis } from "faultline";

const increments = defineWorkload({
  name: "increments",
  operations: ({ write }) => ({ increment: write({ run: ({ http }) => http.post("/increment") }) }),
  final: {
    read: ({ http }) => http.get("/count"),
    check: { "no increment is lost": (count, { increment }) => count >= increment.acknowledged.length },
  },
});

export default defineSystem({
  name: "counter",
  defaults: { place: "simulated" },
  services: {
    cache: redis(),
    api: {
      ports: [8080],
      program: ({ services }) => ({
        command: process.env.COMMAND.split(" "),
        env: { REDIS_URL: services.cache.url, PYTHONPATH: "site-packages" },
      }),
    },
  },
  workloads: [increments],
});
