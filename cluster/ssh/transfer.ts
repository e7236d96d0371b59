/** Files on their way between the tester and a host: compressed pieces, without the holes that logs of databases have. */
import fs from "node:fs";
import { dirname, join, resolve, sep } from "node:path";
import { deflateSync, inflateSync } from "node:zlib";
import type { Channel } from "../real/channel.ts";

const PIECE = 1 << 20;
const ZEROS = Buffer.alloc(PIECE);

/** A piece of a file, or a directory if it has no `size`. */
interface Piece {
  readonly path: string;
  readonly mode: number;
  readonly size?: number;
  readonly offset: number;
}

export interface Receiver {
  piece(piece: Piece, bytes: Buffer): void;
}

/** Sends each file or directory under the name that is paired with it. What is missing or a link is left out. */
export async function sendFiles(
  channel: Pick<Channel<Receiver>, "call" | "drained">,
  files: readonly (readonly [source: string, path: string])[],
): Promise<void> {
  const replies: Promise<unknown>[] = [];
  const send = (piece: Piece, bytes: Buffer): Promise<void> => {
    const reply = channel.call("piece", piece, deflateSync(bytes, { level: 1 }));
    // It is awaited below.
    reply.catch(() => {});
    replies.push(reply);
    return channel.drained();
  };
  const queue = [...files];
  for (const [source, path] of queue) {
    const stats = fs.lstatSync(source, { throwIfNoEntry: false });
    if (stats === undefined) continue;
    const [{ size }, mode] = [stats, stats.mode & 0o777];
    if (stats.isDirectory()) {
      await send({ path, mode, offset: 0 }, Buffer.alloc(0));
      for (const name of fs.readdirSync(source)) queue.push([join(source, name), join(path, name)]);
    } else if (stats.isFile() && size < PIECE) {
      // A stream would allocate whole pieces for each of a project's many small files.
      await send({ path, mode, size, offset: 0 }, fs.readFileSync(source));
    } else if (stats.isFile()) {
      await send({ path, mode, size, offset: 0 }, Buffer.alloc(0));
      let offset = 0;
      for await (const bytes of fs.createReadStream(source, {
        highWaterMark: PIECE,
      }) as AsyncIterable<Buffer>) {
        if (!bytes.equals(ZEROS)) await send({ path, mode, size, offset }, bytes);
        offset += bytes.length;
      }
    }
  }
  await Promise.all(replies);
}

/** Writes below `root`, and nowhere else. */
export function receiverAt(root: string): Receiver {
  return {
    piece({ path, mode, size, offset }, packed) {
      const target = join(resolve(root), path);
      if (!`${target}${sep}`.startsWith(resolve(root) + sep))
        throw new Error(`${path} is outside of ${root}`);
      fs.mkdirSync(size === undefined ? target : dirname(target), { recursive: true });
      if (size !== undefined) {
        const bytes = inflateSync(packed, { maxOutputLength: PIECE });
        const file = fs.openSync(target, fs.constants.O_WRONLY | fs.constants.O_CREAT, 0o600);
        try {
          fs.ftruncateSync(file, size);
          fs.writeSync(file, bytes, 0, bytes.length, offset);
        } finally {
          fs.closeSync(file);
        }
      }
      fs.chmodSync(target, (mode & 0o777) | (size === undefined ? 0o700 : 0o600));
    },
  };
}
