/** The settings of a service's container: its command, its environment and its limits. */
import fs from "node:fs";
import type { Service } from "../service.ts";
import { readEnvFile, readRawEnvFile } from "./env-file.ts";
import type { ComposeService } from "./fields.ts";
import type { ComposeFile } from "./file.ts";
import { localPath, tmpfsOf } from "./mounts.ts";
import type { Variables } from "./variables.ts";

export function settingsOf(service: ComposeService, file: ComposeFile): Service["settings"] {
  const { limits, reservations } = service.deploy?.resources ?? {};
  const cpus = limits?.cpus ?? service.cpus;
  return {
    Entrypoint: service.entrypoint ?? undefined,
    Cmd: service.command ?? undefined,
    Env: Object.entries(environmentOf(service, file)).map(([name, value]) => `${name}=${value}`),
    User: service.user,
    WorkingDir: service.working_dir,
    StopSignal: service.stop_signal,
    StopTimeout: service.stop_grace_period,
    HostConfig: {
      Init: service.init,
      ReadonlyRootfs: service.read_only,
      CapAdd: service.cap_add,
      CapDrop: service.cap_drop,
      GroupAdd: service.group_add,
      SecurityOpt: service.security_opt?.map((option) => withProfile(option, file)),
      Sysctls: sysctlsOf(service, false),
      Tmpfs: tmpfsOf(service),
      Ulimits: Object.entries(service.ulimits).map(([Name, { soft, hard }]) => ({
        Name,
        Soft: soft,
        Hard: hard,
      })),
      ShmSize: service.shm_size,
      Memory: limits?.memory ?? service.mem_limit,
      MemoryReservation: reservations?.memory ?? service.mem_reservation,
      MemorySwap: service.memswap_limit,
      NanoCpus: cpus && Math.round(cpus * 1e9),
      CpuShares: service.cpu_shares,
      CpusetCpus: service.cpuset,
      PidsLimit: limits?.pids ?? service.pids_limit,
      OomScoreAdj: service.oom_score_adj,
    },
  };
}

/** Network sysctls belong to the container that holds the service's address. */
export function sysctlsOf({ sysctls }: ComposeService, ofNetwork: boolean): { [name: string]: string } {
  const wanted = Object.entries(sysctls).filter(([name]) => name.startsWith("net.") === ofNetwork);
  return filled(Object.fromEntries(wanted), {});
}

/** A name without a value takes that of the variable, and is left out if there is none. */
export function filled(
  pairs: ComposeService["environment"],
  variables: Variables,
): { [name: string]: string } {
  const all = Object.entries(pairs).map(([name, value]) => [name, value ?? variables[name]]);
  return Object.fromEntries(all.filter(([, value]) => value !== undefined));
}

function environmentOf(service: ComposeService, file: ComposeFile): Variables {
  const outer = { ...filled(service.environment, file.variables), ...file.variables };
  let inFiles: Variables = {};
  for (const { path, required, format } of service.env_file) {
    const local = localPath(path, file);
    if (required || fs.existsSync(local))
      inFiles = (format === "raw" ? readRawEnvFile : readEnvFile)(local, outer, inFiles);
  }
  return filled({ ...(inFiles as ComposeService["environment"]), ...service.environment }, file.variables);
}

/** The daemon takes a seccomp profile itself, not its file. */
function withProfile(option: string, file: ComposeFile): string {
  const [, path] = /^seccomp[:=](?!(?:unconfined|builtin)$)(.*)$/.exec(option) ?? [];
  return path === undefined ? option : `seccomp=${fs.readFileSync(localPath(path, file), "utf8")}`;
}
