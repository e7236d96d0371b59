/** What a container is made of, whether a system gave an image or a compose file. */
import type Docker from "dockerode";
import type { UnappliedKey } from "./compose/unapplied.ts";
import type { Entry } from "./daemon/archive.ts";
import type { Build } from "./images/obtain.ts";
import type { Host } from "./network/network.ts";

export type Condition = "service_started" | "service_healthy" | "service_completed_successfully";

export interface Service extends Host {
  /** Without `name` and `build`, the helper image. */
  readonly image: {
    readonly name?: string | undefined;
    readonly build?: Build | undefined;
    readonly platform?: string | undefined;
    readonly versionCommand?: readonly string[] | undefined;
  };
  /** Paths of this machine by their path in the container. */
  readonly copy: { readonly [path: string]: string };
  /** Secrets and configs. */
  readonly files?: readonly Entry[];
  /** The first is its data directory. Services that give a volume the same name share it. */
  readonly volumes: readonly {
    readonly path: string;
    readonly name?: string | undefined;
    readonly startsEmpty?: boolean;
  }[];
  /** The paths that Compose would mount read-only. */
  readonly readOnly?: readonly string[];
  /** The variables that it names without a value, which removes those of its image. */
  readonly unset?: readonly string[];
  /** Where the image and the program do not decide. */
  readonly settings: Pick<
    Docker.ContainerCreateOptions,
    "Entrypoint" | "Cmd" | "Env" | "User" | "WorkingDir" | "StopSignal" | "StopTimeout" | "HostConfig"
  >;
  /** By the `name` of other services. */
  readonly dependsOn?: { readonly [service: string]: Condition };
  /** As in an image: "CMD" or "CMD-SHELL" and its words. */
  readonly healthcheck?: readonly string[] | undefined;
  /** The TCP ports that a compose file declares for it, those that it publishes first. */
  readonly ports?: readonly number[];
  /** Its ports by those at which Compose would publish them. */
  readonly published?: { readonly [port: string]: number };
  /** A helper that fails is started again. */
  readonly restarts?: boolean;
}

export interface Layout {
  /** Named n1, n2, … */
  readonly nodes: readonly Service[];
  /** The services after the plan's upgrade, if it has one. */
  readonly upgraded?: readonly Service[];
  readonly helpers: readonly Service[];
  /** The services that Compose would start, and that `compose.helpers` leaves out. */
  readonly unstarted?: readonly string[];
  /** The keys of the compose file that not even containers get. */
  readonly unapplied?: readonly UnappliedKey[];
  /** A file that `docker compose` would merge into the compose file, and that the system does not name. */
  readonly unmerged?: string;
  /** Where they listen, as far as that is declared beside the system's `ports`. */
  readonly ports: readonly number[];
}
