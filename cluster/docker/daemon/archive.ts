/** Files go into containers and come out of them as tar streams, so an image needs no shell and no tools. */
import fs from "node:fs";
import type { IncomingMessage } from "node:http";
import { join, posix } from "node:path";
import { Readable } from "node:stream";
import { text } from "node:stream/consumers";
import type Docker from "dockerode";
import tar from "tar-stream";
import { unlessMissing } from "./engine.ts";

export interface Owner {
  readonly uid: number;
  readonly gid: number;
}

export const ROOT: Owner = { uid: 0, gid: 0 };

/** A file, a link, or with neither `content` nor `link` a directory. */
export interface Entry {
  /** Absolute. */
  readonly path: string;
  readonly mode: number;
  readonly content?: Buffer;
  readonly link?: string;
  readonly mtime?: Date;
  /** Overrides the owner that the archive records. */
  readonly owner?: Partial<Owner>;
}

/** A file or directory of this machine, as it is to appear at `path`. Links below `source` stay links. */
export function entriesOf(source: string, path: string, follow = true): Entry[] {
  const stats = follow ? fs.statSync(source) : fs.lstatSync(source);
  const mode = stats.mode & 0o777;
  if (stats.isSymbolicLink()) return [{ path, mode, link: fs.readlinkSync(source) }];
  if (stats.isFile()) return [{ path, mode, content: fs.readFileSync(source) }];
  if (!stats.isDirectory()) return [];
  const inside = (name: string) => entriesOf(join(source, name), posix.join(path, name), false);
  return [{ path, mode }, ...fs.readdirSync(source).flatMap(inside)];
}

export function pack(entries: readonly Entry[], owner: Owner = ROOT): Readable {
  const archive = tar.pack();
  for (const { path, mode, content, link, mtime, owner: own } of entries) {
    const header = { name: path.slice(1), mode, ...(mtime && { mtime }), ...owner, ...own };
    if (content !== undefined) archive.entry(header, content);
    else if (link !== undefined) archive.entry({ ...header, type: "symlink", linkname: link });
    else archive.entry({ ...header, type: "directory" });
  }
  archive.finalize();
  return Readable.from(archive, { objectMode: false });
}

/** Works on a container that does not run, and on its volumes. */
export async function put(
  container: Docker.Container,
  entries: readonly Entry[],
  owner?: Owner,
): Promise<void> {
  if (entries.length > 0) await container.putArchive(pack(entries, owner), { path: "/" });
}

/** Undefined if there is no such file. Unlike a read, this request makes the daemon start no process. */
export async function sizeOf(container: Docker.Container, path: string): Promise<number | undefined> {
  const response = await unlessMissing<IncomingMessage>(container.infoArchive({ path }));
  const stat = response?.resume().headers["x-docker-container-path-stat"];
  return typeof stat === "string" ? JSON.parse(Buffer.from(stat, "base64").toString()).size : undefined;
}

/** Undefined if there is no such file. */
export async function readText(container: Docker.Container, path: string): Promise<string | undefined> {
  const archive = await unlessMissing(container.getArchive({ path }));
  if (archive === undefined) return undefined;
  return new Promise((resolve, reject) => {
    const extract = tar.extract();
    extract.on("entry", (_header, content, next) => text(content).then(resolve, reject).finally(next));
    archive
      .on("error", reject)
      .pipe(extract)
      .on("finish", () => resolve(undefined))
      .on("error", reject);
  });
}
