/** `faultline kv snapshot`: the state of a member in a file, and back. */

import fs from "node:fs";
import { stdout } from "node:process";
import { Command, Option } from "commander";
import { UsageError } from "../../../../core/usage-error.ts";
import { hexId } from "../../../../systems/raftkv/live/identity.ts";
import { configureFounder } from "../../../../systems/raftkv/server/configuration.ts";
import { restoreSnapshot, snapshotStatus } from "../../../../systems/raftkv/server/saved-snapshot.ts";
import { merge } from "../../../../systems/raftkv/server/settings.ts";
import { type SaveFlags, snapshotSource } from "../../../flags/snapshot-source.ts";
import { warn } from "../../output/terminal.ts";
import { addSettings, settingsGivenTo } from "./kv-settings.ts";

/** The server's settings that `restore` takes. */
const FOUNDER_SETTINGS = [
  "name",
  "data-dir",
  "initial-cluster",
  "initial-cluster-token",
  "initial-advertise-peer-urls",
];

/** These defaults differ from the server's, because `restore` neither listens nor joins a cluster. */
const FOUNDER_HELP = {
  "initial-advertise-peer-urls": "peer URLs to advertise (default: http://127.0.0.1:2380)",
  "initial-cluster": "all members of the new cluster (default: this member alone)",
};

export function snapshotCommand(): Command {
  return new Command("snapshot")
    .description("save, inspect and restore snapshots")
    .addCommand(saveCommand())
    .addCommand(statusCommand())
    .addCommand(restoreCommand());
}

function saveCommand(): Command {
  return new Command("save")
    .description("save a member's snapshot to a file")
    .argument("<file>", "output file; replaced atomically")
    .option("--endpoint <url>", "the member's client URL", "http://127.0.0.1:2379")
    .option("--cacert <file>", "CA certificate, PEM")
    .option("--cert <file>", "client certificate, PEM")
    .option("--key <file>", "client key, PEM")
    .option("--user <name:password>", "user, if authentication is enabled; needs the root role")
    .action(async (path: string, flags: SaveFlags) => {
      const source = snapshotSource(flags, warn);
      const { saveSnapshot } = await import("../../../../systems/raftkv/server/snapshot-save.ts");
      try {
        await saveSnapshot(source, path);
      } catch (error) {
        throw new UsageError(`the state of ${flags.endpoint} cannot be saved: ${(error as Error).message}`);
      }
      stdout.write(`saved ${path}, ${fs.statSync(path).size} bytes\n`);
    });
}

function statusCommand(): Command {
  return new Command("status")
    .description("verify a snapshot and print its hash, revision and size")
    .argument("<file>", "what `save`, or `etcdctl snapshot save`, has written")
    .addOption(
      new Option("-w, --write-out <form>", "output format").choices(["table", "json"]).default("table"),
    )
    .action((path: string, { writeOut }: { writeOut: string }) => {
      const status = snapshotStatus(path);
      const { hash, revision, totalKey, totalSize } = status;
      const cells = { hash: hash.toString(16), revision, "total keys": totalKey, "total size": totalSize };
      stdout.write(writeOut === "json" ? `${JSON.stringify(status)}\n` : table(cells));
    });
}

/** One row under its names, as etcdctl draws it. */
function table(cells: { readonly [name: string]: string | number }): string {
  const columns = Object.entries(cells).map(([name, value]) => {
    const width = Math.max(name.length, String(value).length);
    const head = name.toUpperCase().padStart((width + name.length) >> 1);
    return { rule: "-".repeat(width), head: head.padEnd(width), value: String(value).padStart(width) };
  });
  const rule = `+${columns.map((column) => `-${column.rule}-`).join("+")}+\n`;
  const row = (part: "head" | "value") => `|${columns.map((column) => ` ${column[part]} `).join("|")}|\n`;
  return `${rule}${row("head")}${rule}${row("value")}${rule}`;
}

function restoreCommand(): Command {
  const command = new Command("restore")
    .description("restore a snapshot into the data directory of a member of a new cluster")
    .argument("<file>", "the snapshot; the same for every member");
  return addSettings(command, FOUNDER_SETTINGS, FOUNDER_HELP).action((snapshot: string) => {
    const founder = configureFounder(merge([settingsGivenTo(command)]));
    const { member, clusterId } = restoreSnapshot({ ...founder, snapshot });
    stdout.write(
      `restored ${founder.dataDirectory}: member ${hexId(member)} of the new cluster ${hexId(clusterId)}\n`,
    );
  });
}
