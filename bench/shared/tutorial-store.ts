/** The store of the tutorial as a system, with any edits of its source. */
import { cpSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import esbuild from "esbuild";
import { z } from "zod";
import { defineSystem, type SystemDefinition } from "../../systems/define.ts";
import type { Mistake } from "./store-mistakes/mistakes.ts";

const EXAMPLE = fileURLToPath(new URL("../../../examples/own-store", import.meta.url));

/** It has only a program, a client and the line for Raft. `folder` gets its files. The option `env` sets variables. */
export function tutorialStore(folder: string, edits: Mistake["edits"] = []): SystemDefinition {
  cpSync(join(EXAMPLE, "src"), join(folder, "src"), { recursive: true });
  for (const [file, from, to] of edits) {
    const source = readFileSync(join(folder, file), "utf8");
    writeFileSync(join(folder, file), source.split(from).join(to));
  }
  const outfile = join(folder, "server.mjs");
  esbuild.buildSync({
    entryPoints: [join(folder, "src/server.ts")],
    outfile,
    bundle: true,
    format: "esm",
    platform: "node",
  });
  return defineSystem({
    name: "kv",
    defaults: { place: "simulated", nodes: 3 },
    protocol: "raft",
    ports: [8080],
    options: z.object({ env: z.record(z.string(), z.coerce.string()).default({}) }),
    program: ({ name, nodes, options }) => ({
      command: ["node", outfile],
      env: {
        ...options.env,
        NODE_ID: name,
        PEERS: nodes.flatMap((node) => (node.name === name ? [] : `${node.address}:8080`)).join(),
      },
    }),
    clients: {
      register: ({ http }) => ({
        write: (key, value) => http.put(`/kv/${key}`, { value }, { fail: [503] }),
        read: async (key) =>
          (await http.get<{ value: number } | null>(`/kv/${key}`, { results: { 404: null } }))?.value ?? null,
      }),
    },
  }) as SystemDefinition;
}
