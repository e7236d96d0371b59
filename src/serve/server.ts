/** The web UI of a store, listening. */
import { once } from "node:events";
import type { Server } from "node:http";
import { execPath } from "node:process";
import { program } from "../../cluster/installation.ts";
import { UsageError } from "../../core/usage-error.ts";
import type { Project } from "../project/config.ts";
import { repeatLine } from "../run/repeat-line.ts";
import { natural } from "../settings/numbers.ts";
import { RunDirectory } from "../store/run-directory.ts";
import { Replays } from "./replays.ts";

export interface ServeFlags {
  readonly host: string;
  readonly port: string;
  readonly store: string;
  readonly allow?: readonly string[];
}

/** Rejects with UsageError. */
export async function startServer(
  { host, port, store, allow = [] }: ServeFlags,
  project: Project,
): Promise<{ readonly server: Server; readonly replays: Replays }> {
  // Loaded here, since they would slow down the start of every other command.
  const [{ serve }, { serveApp }] = await Promise.all([import("@hono/node-server"), import("./app.ts")]);
  const { configFile } = project;
  const files = Object.values(project.systemFiles ?? {});
  const replays = new Replays([
    execPath,
    program("src/cli/main"),
    "replay",
    ...(configFile === undefined ? [] : ["--config", configFile]),
    ...files.flatMap((file) => ["--system", file]),
    ...allow.flatMap((text) => ["--allow", text]),
  ]);
  const app = serveApp({
    store,
    names: [host],
    replays,
    project,
    repeat: (path) => {
      const directory = RunDirectory.open(path);
      return repeatLine(directory.plan(), directory, project);
    },
  });
  const server = serve({ fetch: app.fetch, hostname: host, port: portOf(port) }) as Server;
  await listening(server, host, port);
  return { server, replays };
}

function portOf(text: string): number {
  const port = natural("--port", text, 0);
  if (port > 65_535) throw new UsageError(`--port: ${text} is not a port; the highest is 65535`);
  return port;
}

async function listening(server: Server, host: string, port: string): Promise<void> {
  try {
    await once(server, "listening");
  } catch (error) {
    const reason = (error as NodeJS.ErrnoException).code ?? String(error);
    throw new UsageError(`cannot listen on ${host}:${port} (${reason}); choose another --host or --port`);
  }
}
