/** Where the daemon listens, found the way the `docker` and `podman` commands find it. */
import fs from "node:fs";
import os from "node:os";
import { join } from "node:path";
import { UsageError } from "../../../core/usage-error.ts";
import { digestOf } from "../../digest.ts";

const SYSTEM_SOCKET = "/var/run/docker.sock";

/** The directory of `config.json`. */
function configDirectory(env: NodeJS.ProcessEnv): string {
  return env.DOCKER_CONFIG || join(homeOf(env), ".docker");
}

function homeOf(env: NodeJS.ProcessEnv): string {
  return env.HOME || os.homedir();
}

/** A JSON file of Docker's; undefined if there is none. Throws UsageError. */
function readConfig<T>(file: string): T | undefined {
  if (!fs.existsSync(file)) return undefined;
  try {
    return JSON.parse(fs.readFileSync(file, "utf8").trim() || "{}") as T;
  } catch (error) {
    // The parser's message would quote the file, which holds passwords.
    const { code = "not JSON" } = error as NodeJS.ErrnoException;
    throw new UsageError(`${file} cannot be read (${code}): repair or remove it`);
  }
}

/** A URL as in DOCKER_HOST. Throws UsageError. */
export function endpoint(env: NodeJS.ProcessEnv, exists: (path: string) => boolean = fs.existsSync): string {
  if (env.DOCKER_HOST) return env.DOCKER_HOST;
  const context =
    env.DOCKER_CONTEXT ||
    readConfig<{ currentContext?: string }>(join(configDirectory(env), "config.json"))?.currentContext;
  if (context && context !== "default") return hostOf(context, env);
  if (env.CONTAINER_HOST?.startsWith("unix://")) return env.CONTAINER_HOST;
  if (process.platform === "win32") return "npipe:////./pipe/docker_engine";
  return `unix://${sockets(env).find((path) => exists(path)) ?? SYSTEM_SOCKET}`;
}

function sockets(env: NodeJS.ProcessEnv): string[] {
  const { XDG_RUNTIME_DIR: runtime, TMPDIR: temporary } = env;
  return [
    join(homeOf(env), ".docker/run/docker.sock"),
    SYSTEM_SOCKET,
    ...(runtime ? [join(runtime, "docker.sock"), join(runtime, "podman/podman.sock")] : []),
    "/run/podman/podman.sock",
    ...(temporary ? [join(temporary, "podman/podman-machine-default-api.sock")] : []),
  ];
}

function hostOf(context: string, env: NodeJS.ProcessEnv): string {
  const id = digestOf(context);
  const file = join(configDirectory(env), "contexts/meta", id, "meta.json");
  const host = readConfig<{ Endpoints?: { docker?: { Host?: string } } }>(file)?.Endpoints?.docker?.Host;
  if (host === undefined)
    throw new UsageError(`Docker context ${context} does not exist: docker context use default`);
  if (!/^(unix|npipe):/.test(host))
    throw new UsageError(`Docker context ${context} is not a local socket: set DOCKER_HOST=${host}`);
  return host;
}
