/** The labels that distinguish a run's resources from everything else that the daemon has. */
import fs from "node:fs";
import os from "node:os";

/** The run's mark. */
export const RUN = "dev.faultline.run";
/** Whose processes the tester is one of: nobody else can know whether it is still alive. */
export const HOST = "dev.faultline.host";
/** Linux keeps a number there that no two machines have in common. */
const MACHINE_ID = "/etc/machine-id";
/** A link to the name of what sees the same processes: this machine, or a container. */
const PROCESSES = "/proc/self/ns/pid";

/** What a container is for. Each role shares a namespace with the next, so Podman removes them in this order only. */
export const ROLE = "dev.faultline.role";
export const ROLES = ["service", "anchor", "switch"] as const;

/** The name of everything of a run begins with it. */
export function nameOf(mark: string): string {
  return `faultline-${mark}`;
}

/** A daemon may serve several machines, and some of them share a name; containers also share what they are given. */
export function host(): string {
  const id = fs.existsSync(MACHINE_ID) ? fs.readFileSync(MACHINE_ID, "utf8").trim() : "";
  const processes = fs.existsSync(PROCESSES) ? fs.readlinkSync(PROCESSES) : "";
  return [os.hostname(), id, processes].filter((part) => part !== "").join(" ");
}

export function labelsOf(mark: string, role?: (typeof ROLES)[number]): { [name: string]: string } {
  return { [RUN]: mark, [HOST]: host(), ...(role === undefined ? {} : { [ROLE]: role }) };
}
