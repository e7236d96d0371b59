/** The commands `docker` and `podman`, aimed at the daemon that Faultline uses. They know the user's logins. */
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { UsageError } from "../../../core/usage-error.ts";
import { onPath, program } from "../../installation.ts";
import { endpoint } from "../daemon/endpoint.ts";
import { Collected } from "../daemon/engine.ts";
import type { Engine } from "../daemon/survey.ts";

/** BuildKit ends with the failed step, its last ten lines of output and an excerpt of the Dockerfile. */
const LAST_LINES = 25;
let hasBuildx = false;

/** Why images cannot be built, and what would help; undefined if they can. */
export function lacksBuilder(engine: Engine): string | undefined {
  const missing = lacksCommand(engine);
  if (missing !== undefined || engine === "Podman") return missing;
  // Without the plugin, even the help fails. Docker 20 has BuildKit's client built in.
  hasBuildx ||= spawnSync("docker", ["build", "--help"], { env: environment() }).status === 0;
  return hasBuildx
    ? undefined
    : "docker build needs the plugin buildx: install the package docker-buildx or docker-buildx-plugin";
}

function lacksCommand(engine: Engine): string | undefined {
  const command = engine.toLowerCase();
  return onPath(command) === undefined
    ? `the command ${command}, which builds and pulls images, is missing: install it, or add its folder to the PATH`
    : undefined;
}

/**
 * Runs the engine's command with further `variables`. Resolves to the last lines of its output if it fails, and
 * otherwise to undefined. Throws UsageError if the command is missing.
 */
export async function failureOf(
  engine: Engine,
  words: readonly string[],
  variables: NodeJS.ProcessEnv = {},
): Promise<string | undefined> {
  const missing = lacksCommand(engine);
  if (missing !== undefined) throw new UsageError(missing);
  const command = engine === "Podman" ? ["podman", `--url=${endpoint(process.env)}`] : ["docker"];
  // Detached, since Ctrl-C goes to all processes of a terminal, and is no failure of the command.
  const guard = spawn(process.execPath, [program("cluster/docker/images/guard"), ...command, ...words], {
    env: environment(variables),
    detached: true,
    windowsHide: true,
  });
  const output = new Collected();
  for (const stream of [guard.stdout, guard.stderr]) stream.pipe(output, { end: false });
  const [code] = await once(guard, "close");
  return code === 0 ? undefined : output.text().split("\n").slice(-LAST_LINES).join("\n");
}

function environment(variables: NodeJS.ProcessEnv = {}): NodeJS.ProcessEnv {
  return {
    ...process.env,
    ...variables,
    DOCKER_HOST: endpoint(process.env),
    DOCKER_BUILDKIT: "1",
    // Any other builder would keep the image from the daemon.
    BUILDX_BUILDER: "default",
    // An attestation has the time of the build, which would give the same image a new id in each run.
    BUILDX_NO_DEFAULT_ATTESTATIONS: "1",
    BUILDKIT_PROGRESS: "plain",
  };
}
