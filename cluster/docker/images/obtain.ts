/** Images that the daemon has, pulls or builds. They are kept for the next run. */

import { resolve } from "node:path";
import type Docker from "dockerode";
import { asTask } from "../../../core/runner/tasks.ts";
import { withoutSecrets } from "../../../core/secrets/declared.ts";
import { UsageError } from "../../../core/usage-error.ts";
import { digestOf } from "../../digest.ts";
import { reasonOf, unlessMissing } from "../daemon/engine.ts";
import { engineOf } from "../daemon/survey.ts";
import { failureOf } from "./command.ts";

export type Inspected = Docker.ImageInspectInfo;

/** An image that is built from a directory of this machine. */
export interface Build {
  readonly context: string;
  /** Absolute, or relative to the context. */
  readonly dockerfile: string;
  readonly args: { readonly [name: string]: string };
  readonly target?: string | undefined;
}

/** The host at the start of an image's name. A name without one means Docker Hub. */
const REGISTRY = /^(?:localhost|[^/]*[.:][^/]*)(?=\/)/;

/** Undefined if the daemon does not have it. */
export function find(docker: Docker, name: string): Promise<Inspected | undefined> {
  return unlessMissing(docker.getImage(name).inspect());
}

/** Pulls an image if it is not there. Throws UsageError if it cannot be had. */
export async function present(docker: Docker, name: string, platform?: string): Promise<Inspected> {
  const found = await find(docker, name);
  if (found !== undefined) return found;
  const engine = engineOf(await docker.version());
  const registry = REGISTRY.exec(name)?.[0];
  // Podman has no default registry.
  const source = registry === undefined ? `docker.io/${name}` : name;
  const words = ["pull", "--quiet", ...flag("platform", platform), "--", source];
  const failure = await asTask(`pulling the image ${name}`, () => failureOf(engine, words));
  if (failure === undefined) return docker.getImage(name).inspect();
  const command = engine.toLowerCase();
  throw new UsageError(
    `image ${name} is neither here nor can be pulled (${reasonOf(failure)}): check its name, run ${command} login ${registry ?? "docker.io"}, or bring it with ${command} load`,
  );
}

/** Builds each time: the daemon's cache makes it quick if nothing has changed. Throws UsageError. */
export async function built(docker: Docker, build: Build, platform?: string): Promise<Inspected> {
  const { context, dockerfile, args, target } = build;
  const engine = engineOf(await docker.version());
  const file = resolve(context, dockerfile);
  const tag = `faultline-build:${digestOf(JSON.stringify({ ...build, platform }), 12)}`;
  // Every user of a machine can read a command line, so the command takes secrets from its environment.
  const secrets = new Map(Object.entries(args).filter(([, value]) => withoutSecrets(value) !== value));
  // On a daemon without its default network, BuildKit would fail every RUN.
  const hasNetwork = (await unlessMissing(docker.getNetwork("bridge").inspect())) !== undefined;
  const words = [
    "build",
    ...flag("file", file),
    ...flag("tag", tag),
    ...flag("target", target),
    ...flag("platform", platform),
    ...flag("network", hasNetwork ? undefined : "none"),
    // Podman's default format drops HEALTHCHECK and SHELL.
    ...flag("format", engine === "Podman" ? "docker" : undefined),
    ...Object.entries(args).flatMap(([name, value]) =>
      flag("build-arg", secrets.has(name) ? name : `${name}=${value}`),
    ),
    resolve(context),
  ];
  const failure = await asTask(`building the image of ${file}`, () =>
    failureOf(engine, words, Object.fromEntries(secrets)),
  );
  if (failure !== undefined) throw new UsageError(`${file} cannot be built:\n${failure}`);
  return docker.getImage(tag).inspect();
}

function flag(name: string, value: string | undefined): string[] {
  return value ? [`--${name}=${value}`] : [];
}
