/** The files of a service: volumes, what is copied from this machine, secrets and configs. */
import fs from "node:fs";
import os from "node:os";
import { posix, resolve } from "node:path";
import { UsageError } from "../../../core/usage-error.ts";
import { type Entry, entriesOf } from "../daemon/archive.ts";
import type { Service } from "../service.ts";
import type { ComposeService, Content } from "./fields.ts";
import type { ComposeFile } from "./file.ts";

/** Where a relative `target` is. */
const FOLDERS = { secrets: "/run/secrets", configs: "/" } as const;

/** Files of this machine are copied, never mounted: the daemon may be elsewhere, and a run must not change them. */
export function mountsOf(
  name: string,
  service: ComposeService,
  file: ComposeFile,
): Pick<Service, "copy" | "volumes" | "files" | "readOnly"> {
  const copy: { [path: string]: string } = {};
  const volumes: Service["volumes"][number][] = [];
  const copied: Service["volumes"][number][] = [];
  for (const { type, source, target: path, read_only: readOnly, volume } of volumesOf(service)) {
    if (type === "tmpfs") continue;
    if (type === "volume" || source === undefined) {
      volumes.push({ path, name: source, ...(volume?.nocopy && { startsEmpty: true }) });
      continue;
    }
    const local = localPath(source, file);
    const stats = fs.statSync(local, { throwIfNoEntry: false });
    if (stats === undefined ? readOnly : !stats.isFile() && !stats.isDirectory())
      throw new UsageError(`services.${name}.volumes: ${local} is not a file or directory`);
    if (stats === undefined) volumes.push({ path, name: local });
    else copy[path] = local;
    if (stats?.isDirectory() && !readOnly) copied.push({ path, name: local });
  }
  const files = (["secrets", "configs"] as const).flatMap((kind) => grantedFiles(name, kind, service, file));
  const readOnly = volumesOf(service).flatMap(({ target, read_only }) => (read_only ? target : []));
  return {
    copy,
    volumes: [...volumes, ...copied],
    files,
    readOnly: service.read_only ? ["/", ...readOnly] : readOnly,
  };
}

/** Options by path, as the daemon takes them. */
export function tmpfsOf(service: ComposeService): { readonly [path: string]: string } {
  const short = service.tmpfs.map((mount) => mount.split(":")).map(([path, options = ""]) => [path, options]);
  const long = volumesOf(service)
    .filter(({ type }) => type === "tmpfs")
    .map(({ target, tmpfs: { size, mode } = {} }) => [
      target,
      [...(size ? [`size=${size}`] : []), ...(mode ? [`mode=${mode.toString(8)}`] : [])].join(","),
    ]);
  return Object.fromEntries([...short, ...long]);
}

export function localPath(path: string, { directory }: ComposeFile): string {
  return resolve(directory, path.replace(/^~(?=\/|$)/, os.homedir()));
}

/** If two volumes have the same path, the later one counts. */
function volumesOf({ volumes }: ComposeService): ComposeService["volumes"] {
  const normal = volumes.map((volume) => ({ ...volume, target: posix.resolve(volume.target) }));
  return [...new Map(normal.map((volume) => [volume.target, volume])).values()];
}

function grantedFiles(
  name: string,
  kind: keyof typeof FOLDERS,
  service: ComposeService,
  file: ComposeFile,
): readonly Entry[] {
  return service[kind].flatMap(({ source, target = source, mode, uid, gid }) => {
    const where = `services.${name}.${kind}`;
    const content = Object.hasOwn(file[kind], source) ? file[kind][source] : undefined;
    if (content === undefined)
      throw new UsageError(`${where}: there is no ${source}; define it under the file's own ${kind}`);
    const path = posix.resolve(FOLDERS[kind], target);
    const cover = Object.keys(tmpfsOf(service)).find((mount) => path.startsWith(posix.join(mount, "/")));
    if (cover !== undefined)
      throw new UsageError(`${where}: the tmpfs at ${cover} would hide ${path}; remove that tmpfs`);
    const owner = { ...(uid !== undefined && { uid }), ...(gid !== undefined && { gid }) };
    return entriesFor(`${kind}.${source}`, content, { path, mode }, file).map((entry) => ({
      ...entry,
      owner,
    }));
  });
}

function entriesFor(where: string, source: Content, at: Entry, file: ComposeFile): readonly Entry[] {
  if (source.file !== undefined) {
    const local = localPath(source.file, file);
    if (!fs.existsSync(local)) throw new UsageError(`${where}: ${local} does not exist`);
    return fs.statSync(local).isDirectory()
      ? entriesOf(local, at.path)
      : [{ ...at, content: fs.readFileSync(local) }];
  }
  const text = source.environment === undefined ? source.content : file.variables[source.environment];
  if (text !== undefined) return [{ ...at, content: Buffer.from(text) }];
  throw new UsageError(
    source.environment === undefined
      ? `${where}: only Swarm has what is external; give it file, environment or content`
      : `${where}: variable ${source.environment} is not set; set it`,
  );
}
