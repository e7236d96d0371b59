/** `faultline serve`: the runs and suites of a store in a browser. */

import { once } from "node:events";
import type { AddressInfo } from "node:net";
import { stderr, stdout } from "node:process";
import { Command } from "commander";
import { type ServeFlags, startServer } from "../../../serve/server.ts";
import { deferSignals, interruption } from "../../interrupt.ts";
import { allowOption, storeOption, systemOption } from "../../options/options.ts";
import { openInBrowser, openOption } from "../../output/page.ts";
import { hideProgress } from "../../output/status.ts";
import { project } from "../../project.ts";

const LOOPBACK = ["localhost", "127.0.0.1", "::1"];

export function serveCommand(): Command {
  return new Command("serve")
    .description("browse the latest night, studies, comparisons and runs in a web UI")
    .option("--host <name>", "address to listen on; there is no authentication", "127.0.0.1")
    .option("--port <number>", "port to listen on; 0 for any free port", "8080")
    .addOption(openOption())
    .addOption(systemOption())
    .addOption(allowOption())
    .addOption(storeOption())
    .action(async (flags: ServeFlags & { readonly open?: boolean }) => {
      const { host, store } = flags;
      const { server, replays } = await startServer(flags, project());
      const address = server.address() as AddressInfo;
      const name = address.family === "IPv6" ? `[${address.address}]` : address.address;
      const url = `http://${name}:${address.port}/`;
      stdout.write(`${url} shows the results in ${store}; Ctrl-C ends it\n`);
      hideProgress();
      if (!LOOPBACK.includes(host))
        stderr.write(
          "Anyone who can reach this address can read all runs and replay them: there is no password.\n",
        );
      deferSignals().onCut(() => {
        replays.stopAll();
        stderr.write("ended\n");
        process.exit(interruption().reason);
      });
      if (flags.open) void openInBrowser(url);
      await once(server, "close");
    });
}
