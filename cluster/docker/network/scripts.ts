/** Programs of this installation that run in a container of the helper image. */
import fs from "node:fs";
import { dirname, join, relative, sep } from "node:path";
import type { Duplex } from "node:stream";
import type Docker from "dockerode";
import { program } from "../../installation.ts";
import { type Entry, put } from "../daemon/archive.ts";
import { converse } from "../daemon/engine.ts";

const HOME = "/opt/faultline-scripts";

/** Copies a program into a running container and starts it. `path` is that in the source tree, without ".ts". */
export async function runScript(
  docker: Docker,
  container: Docker.Container,
  path: string,
  words: readonly string[] = [],
): Promise<Duplex> {
  const main = program(path);
  const root = main.slice(0, -`${path}.js`.length);
  const manifest: Entry = {
    path: `${HOME}/package.json`,
    mode: 0o644,
    content: Buffer.from('{"type":"module"}'),
  };
  const entries = [manifest];
  const files = new Set([main]);
  for (const file of files) {
    const content = fs.readFileSync(file);
    entries.push({ path: `${HOME}/${relative(root, file).replaceAll(sep, "/")}`, mode: 0o644, content });
    for (const [, imported = ""] of content.toString().matchAll(/ from "(\.[^"]+)"/g))
      files.add(join(dirname(file), imported));
  }
  await put(container, entries);
  return converse(docker, container, ["node", `${HOME}/${path}.js`, ...words]);
}
