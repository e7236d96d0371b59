/**
 * Redis rejects a command by its flags, before it runs. Like an unknown command, that aborts an open MULTI. A script is
 * rejected at its first write, if it comes to one.
 */
import { createHash } from "node:crypto";
import type { Side } from "../parser.ts";
import { CONTAINERS, flagsOf } from "./redis-commands.ts";
import {
  type Failures,
  failuresOf,
  INJECTED,
  type Replacement,
  type SentRequest,
  type Session,
  STANDBY,
  substituted,
} from "./session.ts";

const MESSAGES = {
  READONLY: "READONLY You can't write against a read only replica.",
  OOM: "OOM command not allowed when used memory > 'maxmemory'.",
  LOADING: "LOADING Redis is loading the dataset in memory",
};

const UNKNOWN_COMMAND = Buffer.from(`*1\r\n${bulkOf(INJECTED)}`);
const SCRIPTS = /^(EVAL|EVALSHA|FCALL)$/;
/** How a server refuses a write in the read-only variant of a script. Before version 7 it lacks the variant. */
const REFUSED_WRITE =
  /ERR (?:Write commands are not allowed from read-only scripts\.|Can not execute a script with write flag using \*_ro command\.|unknown command .\w+_RO[^\r]*)/g;

/** For the hash of each script that writes, the first such command in its text. All connections share it. */
export type FirstWrites = Map<string, string>;

export class RedisSession implements Session {
  readonly #firstWrites: FirstWrites;
  /** On a link of replication, requests and replies change sides. */
  #isReplica = false;
  #isInMulti = false;
  #primary: { readonly host: string; readonly port: number } | undefined;

  constructor(firstWrites: FirstWrites) {
    this.#firstWrites = firstWrites;
  }

  request({ source, frame }: SentRequest): Failures {
    this.#isReplica ||= source === "REPLCONF";
    if (this.#isReplica) return {};
    const command = CONTAINERS.test(source) ? `${source}|${wordOf(frame, 1).toUpperCase()}` : source;
    const isScript = SCRIPTS.test(command);
    const isQueued = this.#isInMulti && !/^(EXEC|DISCARD|RESET|QUIT)$/.test(command);
    this.#isInMulti = isQueued || command === "MULTI";
    const { write, denyoom } = flagsOf(this.#firstWrite(command, frame) ?? command);
    const rejection = (error: keyof typeof MESSAGES): Replacement =>
      substituted(UNKNOWN_COMMAND, INJECTED, Buffer.from(`-${MESSAGES[error]}\r\n`));
    if (this.#primary !== undefined && write && !isScript) return { [STANDBY]: () => rejection("READONLY") };
    const possible = {
      READONLY: write && !(isScript && isQueued),
      // A queued command takes memory, whatever it does.
      OOM: denyoom || isQueued,
      LOADING: !flagsOf(command).loading,
    };
    return failuresOf(possible, (error) => ({
      ...(isScript && !isQueued && error !== "LOADING"
        ? {
            substitute: readOnly(frame),
            replace: (reply, isReply) => (isReply ? refusal(reply, error) : undefined),
          }
        : rejection(error)),
      lasts: true,
    }));
  }

  demote(primary: { readonly host: string; readonly port: number }): void {
    this.#primary = primary;
  }

  rewrite(side: Side, frame: Buffer): Buffer | undefined {
    if (this.#primary === undefined || this.#isReplica) return undefined;
    if (side === "client") return SCRIPTS.test(wordOf(frame, 0).toUpperCase()) ? readOnly(frame) : undefined;
    const { host, port } = this.#primary;
    const text = frame.toString("latin1");
    if (/^\*3\r\n\$6\r\nmaster\r\n:\d+\r\n\*/.test(text))
      return Buffer.from(`*5\r\n${bulkOf("slave")}${bulkOf(host)}:${port}\r\n${bulkOf("connected")}:0\r\n`);
    const [, type, info] = /^([$=])\d+\r\n(.*# Replication\r\nrole:master\r\n.*)\r\n$/s.exec(text) ?? [];
    if (info === undefined) return refusal(frame, "READONLY");
    const role = `role:slave\r\nmaster_host:${host}\r\nmaster_port:${port}\r\nmaster_link_status:up\r\nslave_read_only:1`;
    return Buffer.from(type + bulkOf(info.replace("role:master", role)).slice(1), "latin1");
  }

  /** The first write of the script that the command runs. A function that may write is rejected like SET. */
  #firstWrite(command: string, frame: Buffer): string | undefined {
    if (command === "FCALL") return "SET";
    if (command === "EVALSHA") return this.#firstWrites.get(wordOf(frame, 1).toLowerCase());
    if (command !== "EVAL" && command !== "SCRIPT|LOAD") return undefined;
    const script = wordOf(frame, command === "EVAL" ? 1 : 2);
    const first = [...script.matchAll(/call\s*\(\s*["'](\w+)/g)]
      .map(([, name = ""]) => name.toUpperCase())
      .find((name) => flagsOf(name).write);
    if (first !== undefined)
      this.#firstWrites.set(createHash("sha1").update(script, "latin1").digest("hex"), first);
    return command === "EVAL" ? first : undefined;
  }
}

function bulkOf(text: string): string {
  return `$${text.length}\r\n${text}\r\n`;
}

/** The word of a command at this position; "" if it has none. */
function wordOf(frame: Buffer, position: number): string {
  let start = frame.indexOf("\n") + 1;
  for (let i = 0; start < frame.length; i++) {
    const text = frame.indexOf("\n", start) + 1;
    const end = text + Number(frame.toString("latin1", start + 1, text));
    if (i === position) return frame.toString("latin1", text, end);
    start = end + 2;
  }
  return "";
}

/** The variant of a script's command in which the server itself refuses the first write. */
function readOnly(frame: Buffer): Buffer {
  const name = wordOf(frame, 0);
  return Buffer.from(
    frame.toString("latin1").replace(bulkOf(name), () => bulkOf(`${name}_RO`)),
    "latin1",
  );
}

/** The reply of a script with `error` in place of such a refusal; undefined if it has none. */
function refusal(reply: Buffer, error: keyof typeof MESSAGES): Buffer | undefined {
  const text = reply.toString("latin1");
  // Only an error has no length before it. It may be one of the results of EXEC.
  const changed = text.replace(/^-.*/gm, (line) => line.replace(REFUSED_WRITE, MESSAGES[error]));
  return changed === text ? undefined : Buffer.from(changed, "latin1");
}
