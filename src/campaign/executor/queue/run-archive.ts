/** Sends a run directory through Redis, as a gzipped tar archive in chunks. */
import { randomUUID } from "node:crypto";
import { mkdtempSync, rmSync } from "node:fs";
import { join } from "node:path";
import { pipeline } from "node:stream/promises";
import { createGunzip, createGzip } from "node:zlib";
import type { Redis } from "ioredis";
import tar from "tar-fs";
import type { Project } from "../../../project/config.ts";
import { repeatLine } from "../../../run/repeat-line.ts";
import { makeDirectory } from "../../../store/run-directory.ts";
import { adoptRun, type Move } from "../moved-run.ts";
import type { KeptRun } from "../threads.ts";
import { keyOf, type RunArchive } from "./protocol.ts";

const CHUNK_BYTES = 1 << 20;

export const archiveKey = (campaign: string, { id }: Pick<RunArchive, "id">): string =>
  keyOf(campaign, `parcel:${id}`);

export async function sendRun(redis: Redis, campaign: string, run: KeptRun): Promise<RunArchive> {
  const id = randomUUID();
  let chunks = 0;
  await pipeline(
    tar.pack(run.path, { strict: false }),
    createGzip({ level: 1, chunkSize: CHUNK_BYTES }),
    async (bytes: AsyncIterable<Buffer>) => {
      // Chunks are numbered, since a command may be sent twice when the connection breaks.
      for await (const chunk of bytes) await redis.hset(archiveKey(campaign, { id }), chunks++, chunk);
    },
  );
  return { ...run, id, chunks };
}

/** Puts the run into `store`. Undefined if Redis has lost a part of it. */
export async function receiveRun(
  redis: Redis,
  campaign: string,
  archive: RunArchive,
  { store, project }: { readonly store: string; readonly project: Project },
): Promise<Move | undefined> {
  let isWhole = true;
  async function* bytes(): AsyncGenerator<Buffer> {
    for (let i = 0; i < archive.chunks && isWhole; i++) {
      const chunk = await redis.hgetBuffer(archiveKey(campaign, archive), String(i));
      if (chunk === null) isWhole = false;
      else yield chunk;
    }
  }
  makeDirectory(store);
  const incoming = mkdtempSync(join(store, ".incoming-"));
  try {
    const unpack = tar.extract(incoming, {
      // A link could lead out of the store.
      ignore: (_, header) => header?.type !== "file" && header?.type !== "directory",
      map: (header) => ({
        ...header,
        mode: (header.mode & 0o755) | 0o600,
        uid: process.getuid?.() ?? 0,
        gid: process.getgid?.() ?? 0,
      }),
    });
    await pipeline(bytes, createGunzip(), unpack);
    if (!isWhole) return undefined;
    return await adoptRun(incoming, archive, { store, project }, (run) =>
      repeatLine(archive.input, run, project),
    );
  } catch (error) {
    if (isWhole) throw error;
    return undefined;
  } finally {
    rmSync(incoming, { recursive: true, force: true });
  }
}
