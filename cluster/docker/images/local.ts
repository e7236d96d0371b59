/** An image made of this machine's own programs, for daemons that reach no registry. */
import { spawnSync } from "node:child_process";
import { createHash } from "node:crypto";
import fs from "node:fs";
import type Docker from "dockerode";
import { onPath } from "../../installation.ts";
import { type Entry, entriesOf, pack } from "../daemon/archive.ts";
import { progress } from "../daemon/engine.ts";

/** What it has besides Node. */
const TOOLS = ["sh", "env", "sleep", "mkdir", "rm", "cp", "touch", "nft", "ss", "ip", "bridge"];
const SEARCH_PATH = "/usr/local/bin:/usr/bin:/usr/sbin:/bin:/sbin";
const SKELETON: readonly Entry[] = [
  { path: "/tmp", mode: 0o1777 },
  { path: "/etc", mode: 0o755 },
  { path: "/bin/sh", mode: 0o777, link: "/usr/bin/sh" },
];

/** Files of this machine by their path in the image. */
type Programs = ReadonlyMap<string, string>;

export interface LocalImage {
  /** Changes when a program does. */
  readonly name: string;
  make(docker: Docker): Promise<void>;
}

/** Undefined if a program is missing. */
export function localImage(): LocalImage | undefined {
  if (process.platform !== "linux") return undefined;
  // Without /proc, Node knows itself only by the word that started it.
  const node = fs.existsSync(process.execPath) ? process.execPath : onPath(process.execPath);
  if (node === undefined) return undefined;
  const programs = new Map([["/usr/local/bin/node", node]]);
  for (const tool of TOOLS) {
    // An ordinary user's PATH lacks the tools for networks.
    const file = onPath(tool) ?? [`/usr/sbin/${tool}`, `/sbin/${tool}`].find((path) => fs.existsSync(path));
    if (file === undefined) return undefined;
    programs.set(`/usr/bin/${tool}`, file);
  }
  const digest = createHash("sha256");
  for (const [path, file] of programs) {
    const { size, mtimeMs } = fs.statSync(file);
    digest.update(`${path} ${size} ${mtimeMs}\n`);
  }
  const name = `faultline-own:${digest.digest("hex").slice(0, 12)}`;
  return { name, make: (docker) => importImage(docker, name, [...SKELETON, ...withLibraries(programs)]) };
}

export async function importImage(docker: Docker, name: string, entries: readonly Entry[]): Promise<void> {
  // The tag goes with the repository: Podman ignores one that is given apart.
  await progress(
    docker,
    await docker.importImage(pack(entries), { repo: name, changes: `ENV PATH=${SEARCH_PATH}` }),
  );
}

/** Programs and the shared libraries that ldd reports for them, the loader included. */
export function withLibraries(programs: Programs): Entry[] {
  const files = new Map(programs);
  for (const file of programs.values()) {
    const listed = spawnSync("ldd", [file], { encoding: "utf8" }).stdout ?? "";
    for (const [, library = ""] of listed.matchAll(/(?:=> |^\t)(\/\S+) \(0x/gm)) files.set(library, library);
  }
  return [...files].flatMap(([path, file]) => entriesOf(file, path));
}
