/** Programs of this installation that run in a container of the helper image. */
import fs from "node:fs";
import type { Duplex } from "node:stream";
import type Docker from "dockerode";
import { program, type StandaloneProgram } from "../../installation.ts";
import { put } from "../daemon/archive.ts";
import { converse } from "../daemon/engine.ts";

const HOME = "/opt/faultline-scripts";

/** Copies a program into a running container and starts it. */
export async function runScript(
  docker: Docker,
  container: Docker.Container,
  path: StandaloneProgram,
  words: readonly string[] = [],
): Promise<Duplex> {
  const file = `${HOME}/${path}.mjs`;
  await put(container, [{ path: file, mode: 0o644, content: fs.readFileSync(program(path)) }]);
  return converse(docker, container, ["node", file, ...words]);
}
