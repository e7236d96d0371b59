/** Images that the daemon has, pulls or builds. They are kept for the next run. */

import fs from "node:fs";
import { resolve } from "node:path";
import { Readable } from "node:stream";
import type Docker from "dockerode";
import { asTask } from "../../../core/runner/tasks.ts";
import { UsageError } from "../../../core/usage-error.ts";
import { digestOf } from "../../digest.ts";
import { progress, reasonOf, unlessMissing } from "../daemon/engine.ts";
import { failedStep, openSession, type Session } from "./buildkit.ts";
import { packContext, syncedContext, unreadableIn } from "./context.ts";
import { loginFor, registryOf } from "./credentials.ts";

export type Inspected = Docker.ImageInspectInfo;

/** An image that is built from a directory of this machine. */
export interface Build {
  readonly context: string;
  /** Absolute, or relative to the context. */
  readonly dockerfile: string;
  readonly args: { readonly [name: string]: string };
  readonly target?: string | undefined;
}

/** Undefined if the daemon does not have it. */
export function find(docker: Docker, name: string): Promise<Inspected | undefined> {
  return unlessMissing(docker.getImage(name).inspect());
}

/** Pulls an image if it is not there. Throws UsageError if it cannot be had. */
export async function present(docker: Docker, name: string, platform?: string): Promise<Inspected> {
  const found = await find(docker, name);
  if (found !== undefined) return found;
  const { credentials, trouble } = loginFor(name);
  try {
    const options = { ...(credentials && { authconfig: credentials }), ...(platform && { platform }) };
    await asTask(`pulling the image ${name}`, async () => progress(docker, await docker.pull(name, options)));
    return await docker.getImage(name).inspect();
  } catch (error) {
    const reason = reasonOf(error);
    const remedy = /auth|denied|forbidden|credentials|password|401/i.test(reason)
      ? `check its name, or run docker login ${registryOf(name)}${credentials === undefined ? "" : " again"}`
      : "check its name, or bring it with docker load";
    const causes = [reason, trouble ?? []].flat().join("; ");
    throw new UsageError(`image ${name} is neither here nor can be pulled (${causes}): ${remedy}`);
  }
}

/**
 * Builds each time: the daemon's cache makes it quick if nothing has changed. Like `docker build`, it uses BuildKit
 * unless the daemon lacks it or DOCKER_BUILDKIT turns it off. Throws UsageError.
 */
export async function built(docker: Docker, build: Build): Promise<Inspected> {
  const { context, dockerfile, args, target } = build;
  const file = resolve(context, dockerfile);
  const t = `faultline-build:${digestOf(JSON.stringify(build), 12)}`;
  const isClassic = /^(0|false)$/i.test(process.env.DOCKER_BUILDKIT ?? "");
  let session: Session | undefined;
  try {
    const text = fs.readFileSync(file, "utf8");
    const options = { t, buildargs: args, forcerm: true, ...(target && { target }) };
    const { dockerfile: name, ...files } = syncedContext(context, dockerfile);
    if (!isClassic)
      session = await openSession(docker, { ...files, loginAt: (host) => loginFor(`${host}/`) });
    await asTask(`building the image of ${file}`, async () => {
      if (session === undefined) {
        const { archive, ...packed } = packContext(context, dockerfile);
        const classic = { ...options, ...packed, registryconfig: loginsFor(text, args) };
        return progress(docker, await docker.buildImage(archive, classic as Docker.ImageBuildOptions));
      }
      // BuildKit would copy every file of an archive, even the Dockerfile, so it gets the files through the session.
      const synced = { remote: "client-session", session: session.id, dockerfile: name };
      // For the version as a string, dockerode would open a session of its own, which knows only one registry.
      const builder: object = { version: 2, ...synced, ...(await networkOf(docker)) };
      await progress(
        docker,
        await docker.buildImage(Readable.from([]), { ...options, ...builder }),
        failedStep,
      );
    });
    return await docker.getImage(t).inspect();
  } catch (error) {
    const cause = session?.failure ?? error;
    const unreadable = Object(cause).path === file ? undefined : unreadableIn(cause);
    throw new UsageError(`${file} cannot be built: ${unreadable ?? reasonOf(cause)}`);
  } finally {
    session?.close();
  }
}

/** On a daemon without its default network, BuildKit fails each command, where the classic builder runs it offline. */
async function networkOf(docker: Docker): Promise<{ readonly networkmode?: string }> {
  return (await unlessMissing(docker.getNetwork("bridge").inspect())) ? {} : { networkmode: "none" };
}

/** By registry, the credentials that a Dockerfile may need. A builder without a session cannot ask for them. */
function loginsFor(text: string, args: Build["args"]): object {
  const bases = [...text.matchAll(/^FROM\s+(?:--\S+\s+)*(\S+)/gim)].map(([, name]) => name as string);
  const logins = [...bases, ...Object.values(args).filter((arg) => arg.includes("/"))]
    .flatMap((name) => loginFor(name).credentials ?? [])
    .map((credentials) => [credentials.serveraddress, credentials]);
  return Object.fromEntries(logins);
}
