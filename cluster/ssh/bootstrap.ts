/**
 * From a shell on a host to a running agent. The shell gets a script on its input, so no word has to survive the
 * quoting of a transport. The script becomes root and starts Node, which reads the agent's files from the same input.
 * Each step answers before the next is sent, since a shell reads ahead.
 */
import { type ChildProcessWithoutNullStreams, spawn } from "node:child_process";
import { machine } from "node:os";
import { basename } from "node:path";
import { buffer } from "node:stream/consumers";
import { setTimeout as delay } from "node:timers/promises";
import { createGzip, gzipSync } from "node:zlib";
import { join as shellLine } from "shlex";
import { UsageError } from "../../core/usage-error.ts";
import { entriesOf, pack } from "../docker/daemon/archive.ts";
import { withLibraries } from "../docker/images/local.ts";
import { builtFile } from "../installation.ts";
import { AGENT, DIRECTORY } from "../real/host/mark.ts";
import { quoted } from "../shell.ts";
import { CACHE, SAYS } from "./protocol.ts";

const MAIN = "cluster/ssh/agent/main";
const BROUGHT = `${CACHE}/node-${process.version}-${process.arch}`;
const ANSWER_MS = 30_000;
const UPLOAD_MS = 900_000;
const EXIT_MS = 2_000;
/** Characters of the transport's own messages that an error repeats. */
const KEPT = 400;

/** Why a host can run no agent, by what its shell says. */
const REFUSALS = new Map([
  ["no-root", "nodes need root; log in as root, or allow sudo without a password"],
  ["no-root-in-pod", "nodes need root; set securityContext.runAsUser to 0 for the pod's container"],
  [
    "no-tmp",
    "its temporary directory is missing or read-only; mount a writable volume at /tmp, or set TMPDIR there",
  ],
]);

/** Arguments: `AGENT`, the mark, and what started Node. */
const LOADER = `
const [fs, path] = [require("fs"), require("path")];
const [, , mark, node] = process.argv;
if (path.basename(process.execPath) === "loader") process.execPath = node;
process.umask(0o22);
const timer = setTimeout(process.exit, ${ANSWER_MS});
let text = "";
process.stdin.on("end", () => clearTimeout(timer)).on("data", function read(chunk) {
  if (!(text += chunk).endsWith("\\n")) return;
  clearTimeout(timer);
  process.stdin.off("data", read).pause();
  const directory = path.join(require("os").tmpdir(), "${DIRECTORY}" + mark);
  fs.mkdirSync(directory, 0o700);
  for (const [name, content] of JSON.parse(require("zlib").gunzipSync(Buffer.from(text, "base64")))) {
    fs.mkdirSync(path.dirname(path.join(directory, "agent", name)), { recursive: true });
    fs.writeFileSync(path.join(directory, "agent", name), content);
  }
  import(path.join(directory, "agent/${MAIN}.js"));
});
console.log("${SAYS}node");`;

/** Runs the brought Node with the libraries that came with it, where those of the host do not do. */
const WITH_LIBRARIES = `#!/bin/sh\nexec ${BROUGHT}/lib/loader --library-path ${BROUGHT}/lib ${BROUGHT}/bin/node "$@"\n`;

function script(mark: string): string {
  const asRoot = `
PATH=$PATH:/usr/local/sbin:/usr/sbin:/sbin
tmp=\${TMPDIR:-\${TMP:-\${TEMP:-/tmp}}}
[ -d "$tmp" ] && [ -w "$tmp" ] || { echo "${SAYS}no-tmp"; exit; }
for node in node ${BROUGHT}/bin/node ${BROUGHT}/node; do
  case $("$node" -v 2>/dev/null) in v2[6-9].* | v[3-9][0-9].*) exec "$node" -e ${quoted([LOADER, AGENT, mark])} "$node";; esac
done
echo "${SAYS}no-node $(uname -sm)"
part=${CACHE}/part-${mark}
trap 'rm -rf $part; rmdir ${CACHE} 2>/dev/null' EXIT
trap exit HUP PIPE TERM
umask 22 && mkdir -p $part && tar -xzmf - -C $part || exit
[ -e ${BROUGHT} ] || mv -T $part ${BROUGHT}
echo "${SAYS}unpacked"`;
  return `{ script=${quoted([asRoot])}
[ "$(id -u)" = 0 ] && exec sh -c "$script"
sudo -n true 2>/dev/null && exec sudo -n sh -c "$script"
echo "${SAYS}no-root\${KUBERNETES_SERVICE_HOST:+-in-pod}"; exit; }\n`;
}

/** A running command of the transport. */
export class Connection {
  readonly child: ChildProcessWithoutNullStreams;
  readonly #ended: Promise<string>;
  #messages = "";

  constructor([file, ...words]: readonly [string, ...string[]]) {
    // In a group of its own: after Ctrl-C it lives until its input closes, and the host has cleaned up.
    this.child = spawn(file, words, { detached: true });
    this.child.stdin.on("error", () => {});
    this.child.stderr.on("data", (bytes: Buffer) => {
      this.#messages = (this.#messages + bytes.toString()).slice(-KEPT);
    });
    this.#ended = new Promise((resolve) => {
      this.child.once("error", ({ code }: NodeJS.ErrnoException) =>
        resolve(`${file} cannot be run (${code})`),
      );
      // A master process of ssh may keep the pipes open.
      this.child.once(
        "exit",
        (code, signal) => void delay(50).then(() => resolve(`${file} ended (${signal ?? code})`)),
      );
    });
  }

  /** Sends `input`, and gives the host's next line. What a login prints before is skipped. Rejects with UsageError. */
  ask(input: string | Buffer, timeoutMs = ANSWER_MS): Promise<string> {
    const { stdin, stdout } = this.child;
    let [text, timer] = ["", undefined as NodeJS.Timeout | undefined];
    return new Promise<string>((resolve, reject) => {
      const fail = (how: string): void => {
        const last = this.#messages.trim().split("\n").slice(-2).join(" ");
        reject(new UsageError(last.replace(/[\s\p{Cc}]+/gu, " ").replace(/\.$/, "") || how));
      };
      timer = setTimeout(fail, timeoutMs, `no response after ${timeoutMs / 1_000} s`);
      void this.#ended.then(fail);
      stdout.on("data", (bytes: Buffer) => {
        text += bytes.toString("latin1");
        const found = new RegExp(`${SAYS}(.*)\n`).exec(text);
        if (found === null) return;
        stdout.pause().removeAllListeners("data");
        stdout.unshift(Buffer.from(text.slice(found.index + found[0].length), "latin1"));
        resolve(found[1] as string);
      });
      stdout.resume();
      if (typeof input === "string") stdin.write(input);
      else stdin.end(input);
    }).finally(() => clearTimeout(timer));
  }

  async close(): Promise<void> {
    const { stdin, stdout, stderr } = this.child;
    stdin.end();
    stdout.resume();
    const timer = setTimeout(() => this.child.kill("SIGKILL"), EXIT_MS);
    await this.#ended;
    clearTimeout(timer);
    for (const stream of [stdin, stdout, stderr]) stream.destroy();
  }
}

/** Resolves when the agent listens. A host without Node 26 gets this one, once. Rejects with UsageError. */
export async function startAgent(
  command: readonly [string, ...string[]],
  mark: string,
  hasSentNode = false,
): Promise<Connection> {
  const connection = new Connection(command);
  try {
    const said = await connection.ask(script(mark)).catch(({ message }: Error) => {
      throw new UsageError(`it cannot be reached (${message}); check that this works: ${shellLine(command)}`);
    });
    if (said === "node") {
      await connection.ask(agentFiles());
      return connection;
    }
    const refusal = REFUSALS.get(said);
    if (refusal !== undefined) throw new UsageError(refusal);
    if (hasSentNode || process.platform !== "linux" || said !== `no-node Linux ${machine()}`)
      throw new UsageError(
        "it has no Node 26 or newer, and that of this machine does not run there; install one",
      );
    await connection.ask(await nodeArchive(), UPLOAD_MS);
  } catch (error) {
    await connection.close();
    throw error;
  }
  await connection.close();
  return startAgent(command, mark, true);
}

/** The agent's files, as one line. */
function agentFiles(): string {
  const files = entriesOf(builtFile("agent"), ".").flatMap(({ path, content }) =>
    content ? [[path, content.toString()]] : [],
  );
  return `${gzipSync(JSON.stringify([...files, ["package.json", '{"type":"module"}']])).toString("base64")}\n`;
}

let archive: Promise<Buffer> | undefined;

function nodeArchive(): Promise<Buffer> {
  const nameOf = (path: string): string =>
    path === "/bin/node" ? path : `/lib/${basename(path).replace(/^ld-.*/, "loader")}`;
  archive ??= buffer(
    pack([
      ...withLibraries(new Map([["/bin/node", process.execPath]])).map((entry) => ({
        ...entry,
        path: nameOf(entry.path),
        mode: 0o755,
      })),
      { path: "/node", mode: 0o755, content: Buffer.from(WITH_LIBRARIES) },
    ]).pipe(createGzip({ level: 1 })),
  );
  return archive;
}
