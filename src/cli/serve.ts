/** `faultline serve`: the runs and suites of a store in a browser. */

import { once } from "node:events";
import type { Server } from "node:http";
import type { AddressInfo } from "node:net";
import { execPath, stderr, stdout } from "node:process";
import { Command } from "commander";
import { program } from "../../cluster/installation.ts";
import { UsageError } from "../../core/usage-error.ts";
import { repeatLine } from "../run/repeat-line.ts";
import { comparisonPage } from "../serve/comparison.ts";
import { Replays } from "../serve/replays.ts";
import { natural } from "../settings/numbers.ts";
import { RunDirectory } from "../store/run-directory.ts";
import { onInterrupt } from "./interrupt.ts";
import { allowOption, storeOption, systemOption } from "./options.ts";
import { project } from "./project.ts";

interface ServeFlags {
  readonly host: string;
  readonly port: string;
  readonly store: string;
  readonly allow?: readonly string[];
}

const LOOPBACK = ["localhost", "127.0.0.1", "::1"];

export function serveCommand(): Command {
  return new Command("serve")
    .description("browse, replay and compare runs and suites in a web UI")
    .option("--host <name>", "address to listen on; there is no authentication", "127.0.0.1")
    .option("--port <number>", "port to listen on; 0 for any free port", "8080")
    .addOption(systemOption())
    .addOption(allowOption())
    .addOption(storeOption())
    .action(async ({ host, port, store, allow = [] }: ServeFlags) => {
      // Loaded here, since they would slow down the start of every other command.
      const [{ serve }, { serveApp }] = await Promise.all([
        import("@hono/node-server"),
        import("../serve/app.ts"),
      ]);
      const { configFile } = project();
      const files = Object.values(project().systemFiles ?? {});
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
        choices: {
          systems: project().systems.map(({ name }) => name),
          places: project().backends.map(({ name }) => name),
        },
        repeat: (path) => {
          const directory = RunDirectory.open(path);
          return repeatLine(directory.plan(), directory, project());
        },
        compare: comparisonPage,
      });
      const server = serve({ fetch: app.fetch, hostname: host, port: portOf(port) }) as Server;
      await listening(server, host, port);
      const address = server.address() as AddressInfo;
      const name = address.family === "IPv6" ? `[${address.address}]` : address.address;
      stdout.write(`http://${name}:${address.port}/ shows the runs of ${store}; Ctrl-C ends it\n`);
      if (!LOOPBACK.includes(host))
        stderr.write(
          "Whoever reaches this address can read all runs and replay them: there is no password.\n",
        );
      onInterrupt(() => {
        replays.stopAll();
        return "ended";
      });
      await once(server, "close");
    });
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
