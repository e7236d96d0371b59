/** The flags of `faultline preflight`: etcdctl's for the connection, with its ETCDCTL_* variables, and its own. */
import { stderr, stdin } from "node:process";
import { createInterface } from "node:readline/promises";
import { Writable } from "node:stream";
import { type Command, Option } from "commander";
import { CHECK_NAMES } from "../../etcd/preflight/options.ts";

const ETCDCTL: readonly (readonly [flags: string, help: string, fallback?: string])[] = [
  ["--endpoints <urls>", "client URLs of the members; required without --attach"],
  ["--cacert <file>", "certificate authority of the members"],
  ["--cert <file>", "client certificate"],
  ["--key <file>", "its key"],
  ["--user <name[:password]>", "user; asks for the password if none is given"],
  ["--password <password>", "its password"],
  ["--insecure-skip-tls-verify [bool]", "connect although a certificate does not verify"],
  ["--insecure-transport [bool]", "false: use TLS for endpoints without a scheme"],
  ["--dial-timeout <time>", "timeout for connecting", "2s"],
  ["--command-timeout <time>", "timeout for one request", "5s"],
];

export function addPreflightOptions(command: Command): Command {
  for (const [flags, help, fallback] of ETCDCTL) {
    const option = new Option(flags, help);
    option.env(`ETCDCTL_${option.name().toUpperCase().replaceAll("-", "_")}`);
    command.addOption(fallback === undefined ? option : option.default(fallback));
  }
  return command
    .option("--attach <file>", "the endpoints or the StatefulSet, and the login, as YAML")
    .option("--cluster", "also contact the client URLs that the other members advertise")
    .option("--read-only", "write nothing; what needs writes is not checked")
    .option("--prefix <prefix>", "write keys only below this", "/faultline-preflight/")
    .option("--checks <names>", `run only these: ${CHECK_NAMES.join(", ")}`)
    .option("--client-timeout <time>", "your clients' timeout for one request", "5s")
    .option("--client-retries <count>", "how often they retry", "0")
    .option("--client-backoff <time>", "how long they wait before a retry", "0")
    .option("--heartbeat-interval <ms>", "this setting of the members, if they do not report it")
    .option("--election-timeout <ms>", "this setting of the members, if they do not report it")
    .option("--quota-backend-bytes <bytes>", "this setting of the members, if they do not report it")
    .option("--etcd-binary <file>", "the etcd that serves the restored snapshot (default: etcd on the PATH)");
}

export async function askPassword(): Promise<string> {
  const output = new Writable({ write: (_chunk, _encoding, done) => done() });
  const lines = createInterface({ input: stdin, output, terminal: true });
  lines.on("SIGINT", () => process.kill(process.pid, "SIGINT"));
  stderr.write("Password: ");
  try {
    return await lines.question("");
  } finally {
    lines.close();
    stderr.write("\n");
  }
}
