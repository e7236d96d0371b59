/** Where a service keeps what it writes: volumes of the daemon, or directories of a disk that takes faults. */
import { execFile } from "node:child_process";
import fs from "node:fs";
import { join, posix } from "node:path";
import { pipeline } from "node:stream/promises";
import { promisify } from "node:util";
import type Docker from "dockerode";
import { extract } from "tar-fs";
import { digestOf } from "../../digest.ts";
import { unlessMissing } from "../daemon/engine.ts";
import { labelsOf, nameOf } from "../daemon/labels.ts";
import type { Inspected } from "../images/obtain.ts";
import type { Service } from "../service.ts";

const execute = promisify(execFile);
export const DATA = "/data";

export interface Mount {
  /** The path in the container. */
  readonly path: string;
  /** The name of a volume, or a directory of a disk. */
  readonly source: string;
  readonly shared: boolean;
  /** Whether the daemon leaves the image's files out of a new volume. */
  readonly startsEmpty?: boolean | undefined;
}

/** A mount as the daemon takes it. */
export function bindOf({ source, path, startsEmpty }: Omit<Mount, "shared">, isReadOnly = false): string {
  const options = [...(isReadOnly ? ["ro"] : []), ...(startsEmpty ? ["nocopy"] : [])].join(",");
  return `${source}:${path}${options && `:${options}`}`;
}

/** The service's volumes and those that its image declares, the data directory first. A tmpfs may leave none. */
export function volumesOf({ volumes, settings }: Service, image: Inspected): Service["volumes"] {
  const normal = (path: string): string => posix.join(path, ".");
  const own = volumes.map((volume) => ({ ...volume, path: normal(volume.path) }));
  const taken = [
    ...own.map(({ path }) => path),
    ...Object.keys(settings.HostConfig?.Tmpfs ?? {}).map(normal),
  ];
  const isFree = (path: string): boolean => !taken.includes(path);
  const declared = Object.keys(image.Config.Volumes ?? {})
    .map(normal)
    .filter(isFree);
  const first = own.length === 0 && declared.length !== 1 ? [DATA].filter(isFree) : [];
  return [...own, ...[...new Set([...first, ...declared])].map((path) => ({ path }))];
}

/** `disk` has the directory for the data, and one for all else. Volumes that `others` have too are not put there. */
export function mountsOf(
  mark: string,
  service: string,
  volumes: Service["volumes"],
  others: readonly Service[],
  disk?: { readonly root: string; readonly data: string },
): Mount[] {
  return volumes.map(({ path, name, startsEmpty }, i) => {
    const shared =
      name !== undefined && others.some((other) => other.volumes.some((each) => each.name === name));
    if (disk !== undefined && !shared)
      return { path, shared, source: i === 0 ? disk.data : join(disk.root, `volume${i}`) };
    const own = shared ? digestOf(name, 12) : `${service}-${i}`;
    return { path, shared, startsEmpty, source: `${nameOf(mark)}-${own}` };
  });
}

export function isOnDisk({ source }: Mount): boolean {
  return source.startsWith("/");
}

export async function makeMount(docker: Docker, mark: string, mount: Mount): Promise<void> {
  if (isOnDisk(mount)) return void (await fs.promises.mkdir(mount.source, { recursive: true }));
  await docker.createVolume({ Name: mount.source, Labels: labelsOf(mark) }).catch((error) => {
    // Podman does not make the same one twice.
    if (!mount.shared) throw error;
  });
}

/** So that a power fault does not take what was there before the node started. */
export async function makeDurable(disk: string): Promise<void> {
  await execute("find", [disk, "(", "-type", "f", "-o", "-type", "d", ")", "-exec", "sync", "{}", "+"]);
}

/** Copies a directory of a container to one of this machine that does not exist yet. Links are left out. */
export async function copyOut(container: Docker.Container, path: string, directory: string): Promise<void> {
  const archive = await unlessMissing(container.getArchive({ path }));
  if (archive === undefined) return;
  const full = `${directory}.full`;
  const ignore = (_: string, header?: { readonly type?: string }) =>
    !["file", "directory"].includes(header?.type ?? "");
  const options = { strip: 1, readable: true, writable: true, chown: false, umask: 0o6022, ignore };
  await pipeline(archive, extract(full, options));
  // Logs are mostly holes. Only GNU's cp knows the flag.
  await execute("cp", ["--recursive", "--sparse=always", full, directory]).catch(() =>
    fs.renameSync(full, directory),
  );
  fs.rmSync(full, { recursive: true, force: true });
}
