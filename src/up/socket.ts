/**
 * How another terminal reaches the cluster of its folder. The socket lies in the cluster's own directory, so the reaper
 * removes it. A request is one line of JSON with the words of a command, and each line of the response is a `Reply`.
 */
import { createHash } from "node:crypto";
import { once } from "node:events";
import fs from "node:fs";
import net from "node:net";
import { dirname, join } from "node:path";
import { createInterface } from "node:readline";
import { z } from "zod";
import { directoryOf, marksOfDirectories } from "../../cluster/real/host/mark.ts";
import { UsageError } from "../../core/usage-error.ts";
import type { Caller } from "./commands.ts";

type Reply = { readonly line: string } | { readonly error: string } | { readonly isDone: true };

function socketIn(scratch: string): string {
  const folder = createHash("sha256").update(fs.realpathSync(".")).digest("hex");
  return join(scratch, folder.slice(0, 12), "up");
}

/** Connects to the cluster that this user has up in this folder, if there is one. */
export async function findCluster(): Promise<net.Socket | undefined> {
  for (const mark of marksOfDirectories()) {
    const socket = net.connect(socketIn(directoryOf(mark)));
    if (await once(socket, "connect").catch(() => false)) return socket.on("error", () => {});
  }
  return undefined;
}

/**
 * Takes commands until the signal is aborted. The connections that are open then stay so until this process ends, so that
 * `down` returns only when the cluster is gone.
 */
export async function listen(
  scratch: string,
  perform: (words: readonly string[], caller: Caller) => Promise<void>,
  signal: AbortSignal,
): Promise<void> {
  const path = socketIn(scratch);
  fs.mkdirSync(dirname(path), { mode: 0o700 });
  const server = net.createServer((socket) => {
    const left = new AbortController();
    const send = (reply: Reply): void => void socket.write(`${JSON.stringify(reply)}\n`);
    const respond = async (request: string): Promise<void> => {
      const caller = {
        print: (line: string) => send({ line }),
        signal: AbortSignal.any([left.signal, signal]),
      };
      await perform(z.array(z.string()).parse(JSON.parse(request)), caller);
      send({ isDone: true });
    };
    socket.once("close", () => left.abort());
    createInterface({ input: socket })
      .on("error", () => {})
      .once("line", (request) =>
        respond(request)
          .catch((error: Error) => send({ error: error.message }))
          .then(() => signal.aborted || socket.end()),
      );
    socket.on("error", () => {});
  });
  await once(server.listen({ path, signal }), "listening");
}

/** Has the cluster of this folder perform a command. Rejects with UsageError. */
export async function send(words: readonly string[], print: (line: string) => void): Promise<void> {
  const socket = await findCluster();
  if (socket === undefined)
    throw new UsageError("no cluster is up in this folder; start one with npx faultline up, and wait for it");
  socket.write(`${JSON.stringify(words)}\n`);
  let error: string | undefined = "the cluster was removed before the command had ended";
  for await (const text of createInterface({ input: socket })) {
    const reply = JSON.parse(text) as Reply;
    if ("line" in reply) print(reply.line);
    else error = "error" in reply ? reply.error : undefined;
  }
  if (error !== undefined) throw new UsageError(error);
}
