/** `faultline kv`: a member of the built-in store as a server of its own, and what goes with it. */

import { X509Certificate } from "node:crypto";
import fs from "node:fs";
import { join } from "node:path";
import { stdout } from "node:process";
import { Command } from "commander";
import { unlessThrown } from "../../../../core/attempt.ts";
import { UsageError } from "../../../../core/usage-error.ts";
import { makeDirectoryNow } from "../../../../systems/raftkv/live/disk.ts";
import { createAuthority } from "../../../../systems/raftkv/server/certificates.ts";
import { configure } from "../../../../systems/raftkv/server/configuration.ts";
import { EXPERIMENT, withExperiment } from "../../../../systems/raftkv/server/experiment.ts";
import { inspect } from "../../../../systems/raftkv/server/inspect.ts";
import { fromEnvironment, fromFile, merge } from "../../../../systems/raftkv/server/settings.ts";
import { addSettings, settingsGivenTo } from "./kv-settings.ts";
import { snapshotCommand } from "./kv-snapshot.ts";

export function kvCommand(): Command {
  return new Command("kv")
    .description("run the built-in key-value store as a server with etcd's API")
    .addCommand(startCommand())
    .addCommand(inspectCommand())
    .addCommand(snapshotCommand())
    .addCommand(certsCommand());
}

function startCommand(): Command {
  return addSettings(new Command("start").description("start one member of a cluster"))
    .option("--config-file <file>", "settings as YAML; flags and the environment override it")
    .action(async ({ configFile }: { readonly configFile?: string }, command: Command) => {
      const sources = [settingsGivenTo(command), fromEnvironment(process.env)];
      const file = configFile ?? process.env.FAULTLINE_CONFIG_FILE ?? process.env.ETCD_CONFIG_FILE;
      if (file !== undefined) sources.push(fromFile(readFile(file), file));
      const configuration = withExperiment(configure(merge(sources)), process.env[EXPERIMENT]);
      // This is loaded late, so that the other commands do not wait for gRPC.
      const { serve } = await import("../../../../systems/raftkv/server/main.ts");
      process.exitCode = await serve(configuration);
    });
}

function readFile(path: string): string {
  try {
    return fs.readFileSync(path, "utf8");
  } catch (error) {
    throw new UsageError(`--config-file: ${(error as Error).message}`);
  }
}

function inspectCommand(): Command {
  return new Command("inspect")
    .description("show the contents of a data directory: log, snapshots, corruption")
    .argument("<directory>", "a member's data directory")
    .action((directory: string) => {
      const { lines, damage } = inspect(directory);
      for (const line of lines) stdout.write(`${line}\n`);
      process.exitCode = damage === undefined ? 0 : 1;
    });
}

function certsCommand(): Command {
  return new Command("certs")
    .description("create test certificates for TLS: a CA, a server and a client")
    .argument("<directory>", "output directory")
    .option("--hosts <names>", "names and addresses of the server", "localhost,127.0.0.1")
    .option("--client <name>", "common name of the client", "client")
    .option("--days <count>", "how long they are valid", "365")
    .action((directory: string, { hosts, client, days }: { hosts: string; client: string; days: string }) => {
      const valid = Number(days);
      if (!(Number.isInteger(valid) && valid >= 1 && valid <= 36_500))
        throw new UsageError(`--days ${JSON.stringify(days)} has to be an integer from 1 to 36500`);
      const authority = createAuthority(AUTHORITY, valid);
      const certificates = {
        ca: authority,
        server: authority.issue("faultline server", hosts.split(",")),
        client: authority.issue(client, []),
      };
      for (const name of Object.keys(certificates)) requireOwnCertificate(join(directory, name));
      makeDirectoryNow(directory);
      for (const [name, { cert, key }] of Object.entries(certificates)) {
        fs.writeFileSync(join(directory, `${name}.crt`), cert);
        fs.writeFileSync(join(directory, `${name}.key`), key, { mode: 0o600 });
        stdout.write(`${join(directory, name)}.crt, .key\n`);
      }
    });
}

const AUTHORITY = "faultline test authority";

/** `stem` is the path of a certificate and its key without their endings. Throws UsageError if another authority's are there. */
function requireOwnCertificate(stem: string): void {
  const existing = [`${stem}.crt`, `${stem}.key`].find((file) => fs.existsSync(file));
  const issuer = unlessThrown(() => new X509Certificate(fs.readFileSync(`${stem}.crt`)).issuer);
  if (existing !== undefined && !issuer?.includes(AUTHORITY))
    throw new UsageError(`${existing} exists, and Faultline has not written it; name another folder`);
}
