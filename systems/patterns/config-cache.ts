/**
 * A configuration service: the first node holds the settings in memory, and the others forward to it. Its client library
 * can fall back to the last value it saw when a read fails, which trades consistency for availability without telling
 * the caller.
 */
import { z } from "zod";
import { request, serve } from "../../cluster/simulator/models/rpc.ts";
import { noter } from "../../core/cluster/client-notes.ts";
import { STALE_READS, weakerAt } from "../../core/plan/option-marks.ts";
import { SECOND } from "../../core/runtime/runtime.ts";
import { defineSystem } from "../define.ts";

export const configCache = defineSystem({
  name: "config-cache",
  summary: "a model: a configuration service whose clients may fall back to their cache",
  options: z.object({
    /** What a read returns if the service is unreachable: an error, or the cached value. */
    fallback: weakerAt("cache", STALE_READS, z.enum(["error", "cache"]).default("error")),
  }),
  defaults: { nodes: 3, faults: ["partition"] },
  // The settings are not durable, so nothing here kills a node.
  swarm: { faults: ["partition", "one-way", "pause", "delay", "loss", "hold"] },
  node(runtime, { nodes: [primary = runtime.node], plan }) {
    const settings = new Map<string, number>();
    // Shorter than the client's timeout, so that it sees the error while it can still act on it.
    const upstream = { runtime, address: primary, timeout: Math.round((plan.timeout * SECOND) / 2) };
    serve(
      runtime,
      runtime.node === primary
        ? {
            read: (key: string) => settings.get(key) ?? null,
            write: (key: string, value: number) => void settings.set(key, value),
          }
        : {
            read: (key: string) => request(upstream, "read", key),
            write: (key: string, value: number) => request(upstream, "write", key, value),
          },
    );
  },
  clients: {
    register(context) {
      const cache = new Map<string, number | null>();
      const note = noter(context.runtime, context.process);
      return {
        async read(key) {
          try {
            cache.set(key, await request<number | null>(context, "read", key));
          } catch (error) {
            if (context.options.fallback === "error" || !cache.has(key)) throw error;
            note({ did: "fall back" });
          }
          return cache.get(key) ?? null;
        },
        async write(key, value) {
          await request(context, "write", key, value);
          cache.set(key, value);
        },
      };
    },
  },
});
