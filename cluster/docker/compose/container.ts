/** The container of a service without Docker: its image's model with the service's mounts, variables and command. */
import { constants } from "node:os";
import { delimiter, posix } from "node:path";
import { UsageError } from "../../../core/usage-error.ts";
import {
  find,
  folderOf,
  type ImageEntry,
  type ImageFolder,
  mapEntries,
  withEntry,
  withFolder,
} from "../../services/image/tree.ts";
import { programInImage, seenFrom } from "../../services/start/files.ts";
import { isInside } from "../../services/start/project.ts";
import type { Entry } from "../daemon/archive.ts";
import { baseImage, type ImageModel } from "../dockerfile/image.ts";
import { localEntry } from "../dockerfile/local-files.ts";
import { readDockerfile } from "../dockerfile/stages.ts";
import type { Variables } from "../dockerfile/syntax.ts";
import type { Layout, Service } from "../service.ts";

export interface Container {
  readonly files: ImageFolder;
  readonly workdir: string;
  readonly env: Variables;
  readonly command: readonly string[];
  readonly stopSignal: NodeJS.Signals;
}

/** The folders in which a program needs the files of its system. Any other hides this machine's folder of its path. */
const OF_BASE =
  /^(|\/(s?bin|etc|etc\/ssl.*|home|lib(64)?(\/.*)?|opt|run|tmp|var|var\/(tmp|run))|\/usr(\/local)?(\/(s?bin|share|lib(\/.*)?))?)$/;
const HOME = /^\/(root|home\/[^/]+)$/;

/** By their builds. Most nodes share one. */
const images = new WeakMap<Layout, Map<string, ImageModel>>();

/** Throws UsageError. */
export function imageOf(service: Service, layout: Layout): ImageModel {
  const { name = "", build } = service.image;
  // A service may use the image that another builds.
  const source =
    build ??
    [...layout.nodes, ...layout.helpers].find(({ image }) => image.build && image.name === name)?.image.build;
  if (source === undefined) {
    if (Object.keys(service.copy).some((path) => isInside(path, service.settings.WorkingDir ?? "/")))
      return baseImage(name);
    throw new UsageError(
      `service ${service.hostname} runs the image ${name}, which is not built from the project; use --place docker, or leave it out of compose.nodes`,
    );
  }
  const [known, key] = [images.get(layout) ?? new Map<string, ImageModel>(), JSON.stringify(source)];
  const image = known.get(key) ?? readDockerfile(source);
  images.set(layout, known.set(key, image));
  return image;
}

export function refusal({ hostname }: Service, why: string): UsageError {
  return new UsageError(`service ${hostname} ${why}, or use --place docker`);
}

/** The name or number of the user that the service runs as. Undefined for root. */
export function userOf({ settings }: Service, image: ImageModel): string | undefined {
  const [user] = (settings.User ?? image.user ?? "root").split(":");
  return user === "root" || user === "0" ? undefined : user;
}

/** Throws UsageError. */
export function containerOf(service: Service, image: ImageModel): Container {
  const { hostname, settings } = service;
  const user = userOf(service, image);
  const home = user === undefined ? "/root" : /^\d/.test(user) ? "/" : `/home/${user}`;
  const given = Object.fromEntries((settings.Env ?? []).map((line) => line.split(/=(.*)/s, 2)));
  const env = { HOSTNAME: hostname, HOME: home, ...image.env, ...given };
  for (const name of service.unset ?? []) delete env[name];
  const folder = settings.WorkingDir ?? image.workdir;
  const files = onBase(withFolder(withFolder(withMounts(image.files, service), folder), home), "");
  const workdir = find(files, folder).path;
  const signal = (settings.StopSignal ?? image.stopSignal ?? "SIGTERM").toUpperCase();
  const [stopSignal = signal] =
    Object.entries(constants.signals).find(
      ([name, number]) => name === `SIG${signal}` || `${number}` === signal,
    ) ?? [];
  const command = commandOf(service, image, { files, workdir, env });
  return { files, workdir, env, command, stopSignal: stopSignal as NodeJS.Signals };
}

function withMounts(image: ImageFolder, { volumes, copy, files = [], settings }: Service): ImageFolder {
  const mounts = new Map<string, ImageEntry | undefined>();
  for (const { path, name = "", startsEmpty } of volumes) {
    // A volume begins with the image's files. A folder of this machine, which is named by its path, covers them.
    const first = startsEmpty || /[\\/]/.test(name) ? undefined : find(image, path).entry;
    // The project's packages stand in for those that a container would install there.
    if (first !== undefined || !path.endsWith("/node_modules")) mounts.set(path, first);
  }
  for (const path of Object.keys(settings.HostConfig?.Tmpfs ?? {})) mounts.set(path, undefined);
  for (const [path, local] of Object.entries(copy)) mounts.set(path, localEntry(local));
  for (const { path, name } of volumes) {
    const { path: target = path } = volumes.find((each) => name !== undefined && each.name === name) ?? {};
    if (target !== path) mounts.set(path, { kind: "symlink", target });
  }
  for (const file of files) mounts.set(file.path, grantedEntry(file));
  return [...mounts]
    .sort(([a], [b]) => a.length - b.length)
    .reduce((root, [path, entry]) => withEntry(root, find(root, path).path, entry ?? folderOf()), image);
}

function grantedEntry({ mode, content, link }: Entry): ImageEntry {
  if (link !== undefined) return { kind: "symlink", target: link };
  return content === undefined ? folderOf(undefined, mode) : { kind: "file", mode, source: content };
}

/** Marks the folders that this machine's complete. A home is one of them if programs are installed in it. */
function onBase(folder: ImageFolder, path: string): ImageFolder {
  const holdsPrograms = (): boolean =>
    [process.execPath, ...(process.env.PATH ?? "").split(delimiter)].some((each) => isInside(path, each));
  if (!OF_BASE.test(path) && !(HOME.test(path) && holdsPrograms())) return folder;
  const marked = mapEntries(folder, (entry, name) =>
    entry.kind === "directory" && !entry.installed ? onBase(entry, `${path}/${name}`) : entry,
  );
  return { ...marked, isOfBase: true };
}

function commandOf(
  service: Service,
  image: ImageModel,
  { files, workdir, env }: Pick<Container, "files" | "workdir" | "env">,
): string[] {
  const { Entrypoint, Cmd } = service.settings;
  const entrypoint = [Entrypoint ?? image.entrypoint].flat().filter((word, i) => i > 0 || word !== "");
  const [program, ...words] = [...entrypoint, ...(Cmd ?? (Entrypoint === undefined ? image.command : []))];
  if (program === undefined)
    throw refusal(service, "has only the command of its base image; give it a command");
  const path = program.includes("/")
    ? posix.resolve(workdir, program)
    : seenFrom(files, () => programInImage(program, env.PATH, workdir));
  const entry = path === undefined ? undefined : find(files, path).entry;
  const isExecutable = entry?.kind === "file" && (entry.mode & 0o111) !== 0;
  if (isExecutable) return [program, ...words];
  // The entry point of Node's image gives to Node what is no program.
  if (entrypoint.length === 0 && /^-|\.[cm]?[jt]s$/.test(program)) return ["node", program, ...words];
  if (entry !== undefined)
    throw refusal(service, `starts ${path}, which is not executable in its image; add RUN chmod +x ${path}`);
  // This machine may have a program of the base image in another folder.
  if (path === undefined || /^\/(.*\/)?s?bin\/[^/]+$/.test(program))
    return [posix.basename(program), ...words];
  throw refusal(service, `starts ${path}, which its image lacks; copy it there, give the system a build`);
}
