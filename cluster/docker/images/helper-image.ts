/**
 * The helper image: Node and the tools for networks, so that the images under test need neither. Its default base needs
 * no login, and its build no files, so the daemon's API makes it. Built-in systems therefore need no `docker` command.
 */

import { setTimeout as delay } from "node:timers/promises";
import { locks } from "node:worker_threads";
import type Docker from "dockerode";
import { asTask } from "../../../core/runner/tasks.ts";
import { UsageError } from "../../../core/usage-error.ts";
import { LEAST_NODE } from "../../../core/version.ts";
import { digestOf } from "../../digest.ts";
import { pack } from "../daemon/archive.ts";
import { progress, reasonOf } from "../daemon/engine.ts";
import { foreignPlatform } from "./executables.ts";
import { localImage } from "./local.ts";
import { find, type Inspected, present } from "./obtain.ts";

const DEFAULT_BASE = "node:26-slim";
/** The exit code of the build on a base whose Node is too old. */
const TOO_OLD = 93;
const INSTALL = [
  `node -e "process.exit(parseInt(process.versions.node) < ${LEAST_NODE} ? ${TOO_OLD} : 0)"`,
  "&& { { command -v nft && command -v ss; }",
  "|| { command -v apk && apk add --no-cache nftables iproute2; }",
  "|| { apt-get update && apt-get install -y --no-install-recommends nftables iproute2; }; }",
].join(" ");
const RETRY_MS = 50;

/**
 * Makes it if it is not there. Threads take turns, since a second image would take the first one's name and leave it
 * dangling. Throws UsageError.
 */
export async function helperImage(docker: Docker, baseImage: string | undefined): Promise<Inspected> {
  for (;;) {
    // Node does not wake a request that waits for a lock whose thread is terminated.
    const image = await locks.request("faultline helper image", { ifAvailable: true }, (lock) =>
      lock === null ? undefined : findOrMake(docker, baseImage),
    );
    if (image !== undefined) return image;
    await delay(RETRY_MS);
  }
}

async function findOrMake(docker: Docker, baseImage: string | undefined): Promise<Inspected> {
  if (baseImage !== undefined) return withTools(docker, baseImage, await present(docker, baseImage));
  const isForeign = foreignPlatform(process.execPath, [(await docker.version()).Arch]) !== undefined;
  const local = isForeign ? undefined : localImage();
  const made = local && (await find(docker, local.name));
  if (made !== undefined) return made;
  try {
    return await withTools(docker, DEFAULT_BASE, await defaultBase(docker));
  } catch (error) {
    if (local === undefined || !(error instanceof UsageError)) throw error;
    await asTask("building the helper image from this machine's programs instead", () => local.make(docker));
    return docker.getImage(local.name).inspect();
  }
}

async function defaultBase(docker: Docker): Promise<Inspected> {
  const found = await find(docker, DEFAULT_BASE);
  if (found !== undefined) return found;
  try {
    await asTask(`pulling the image ${DEFAULT_BASE}`, async () =>
      progress(docker, await docker.pull(DEFAULT_BASE)),
    );
  } catch (error) {
    throw new UsageError(
      `image ${DEFAULT_BASE} is neither here nor can be pulled (${reasonOf(error)}): bring it with docker pull or docker load`,
    );
  }
  return docker.getImage(DEFAULT_BASE).inspect();
}

async function withTools(docker: Docker, base: string, { Id }: Inspected): Promise<Inspected> {
  const t = `faultline:${digestOf(Id + INSTALL, 12)}`;
  const found = await find(docker, t);
  if (found !== undefined) return found;
  const content = Buffer.from(`FROM ${base}\nUSER 0\nRUN ${INSTALL}\n`);
  try {
    const context = pack([{ path: "/Dockerfile", mode: 0o644, content }]);
    await asTask("building the helper image", async () =>
      progress(docker, await docker.buildImage(context, { t, forcerm: true })),
    );
  } catch (error) {
    const reason = reasonOf(error);
    const cause = new RegExp(`(code:|status) ${TOO_OLD}\\b`).test(reason) ? "its Node is too old" : reason;
    throw new UsageError(
      `the helper image cannot be built on ${base} (${cause}): --set docker.baseImage=IMAGE names one that has Node ${LEAST_NODE} or newer, nft and iproute2`,
    );
  }
  return docker.getImage(t).inspect();
}
