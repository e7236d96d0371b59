/** The services of a compose file as programs of this machine, for the backends that have no containers. */
import { dirname, posix, relative, resolve } from "node:path";
import { UsageError } from "../../../core/usage-error.ts";
import { isFile, namesIn, slashed, textOf } from "../../files.ts";
import { isNodeCommand } from "../../services/command.ts";
import type { Program } from "../../services/program.ts";
import { isInside } from "../../services/start/project.ts";
import { quoted } from "../../shell.ts";
import type { Layout, Service } from "../service.ts";
import { EMPTY, isWithin, localPathIn, readDockerfile, type Stage } from "./dockerfile.ts";

/** A path in a word, such as the one of `--data=/data/raft`. */
const ABSOLUTE = /(?<![^\s=,"'])\/(?!\/)[^\s,:;"']*/g;
const RELATIVE = /^\.\/|^[\w.-]+(\/[\w.-]+)*\.[cm]?[jt]s$/;
/** The name of a variable or a flag whose value is a folder. */
const OF_FOLDER = /(dir|directory|folder)=$/i;

/** The image of a service as far as it comes from the project, with what the service mounts. Throws UsageError. */
export function imageOf(service: Service, { nodes, helpers }: Layout): Stage {
  const { name, build } = service.image;
  // A service may use the image that another builds.
  const source =
    build ?? [...nodes, ...helpers].find(({ image }) => image.build && image.name === name)?.image.build;
  const image = source === undefined ? EMPTY : readDockerfile(source);
  const workdir = service.settings.WorkingDir ?? image.workdir;
  // What a node writes to a mounted folder is its own, like a volume.
  const mounts = Object.entries(service.copy).filter(
    ([path]) => isWithin(path, workdir) || !service.volumes.some((volume) => volume.path === path),
  );
  const isOfProject = source !== undefined || mounts.some(([path]) => isWithin(path, workdir));
  if (!isOfProject)
    throw new UsageError(
      `service ${service.hostname} runs the image ${name}, which is not built from the project; use --place docker, or leave it out of compose.nodes`,
    );
  return { ...image, workdir, copies: [...image.copies, ...mounts] };
}

/** The ports of the compose file, or else those of the Dockerfile. */
export function portsOfService({ ports = [] }: Service, image: Stage): readonly number[] {
  return ports.length > 0 ? ports : image.ports;
}

/**
 * What the container would run, with the project's files in place of the image's. `hasOwnRoot` is true where all that a
 * node writes is its own, whatever the path. Throws UsageError.
 */
export function programOfService(
  service: Service,
  layout: Layout,
  hasOwnRoot: boolean,
  here = process.cwd(),
): Program {
  const { hostname, settings, dependsOn = {} } = service;
  const image = imageOf(service, layout);
  const refusal = (why: string): UsageError =>
    new UsageError(`service ${hostname} ${why}, or use --place docker`);
  const helper = Object.keys(dependsOn).find((name) => layout.helpers.some((each) => each.name === name));
  if (helper !== undefined) throw refusal(`depends on ${helper}, which is no node; add it to compose.nodes`);
  const written = [
    ...[settings.Entrypoint ?? image.entrypoint].flat(),
    ...(settings.Cmd ?? (settings.Entrypoint === undefined ? image.command : [])),
  ];
  if (written.length === 0) throw refusal("has only the command of its base image; give it a command");

  // The folder with the package's manifest stands for the working directory.
  const manifest = localPathIn(image, posix.join(image.workdir, "package.json"));
  const folder = manifest !== undefined && isFile(manifest) ? dirname(manifest) : here;
  const paths = new ContainerPaths(service, image, folder);
  const given = Object.fromEntries((settings.Env ?? []).map((line) => line.split(/=(.*)/s, 2)));
  // The image's PATH is for the image's programs.
  const { PATH: _, ...variables } = { HOSTNAME: hostname, ...image.env, ...given } as {
    [name: string]: string;
  };
  const env = Object.entries(variables).map(([name, value]) => [name, paths.inText(value, `${name}=`)]);
  const words = written.map((word, i) =>
    i === 0 || RELATIVE.test(word) ? paths.program(word) : paths.inText(word, `${written[i - 1]}=`),
  );
  // The entrypoint of Node's image starts a script with Node.
  const command = /\.[cm]?js$/.test(words[0] ?? "") && !isNodeCommand(words) ? ["node", ...words] : words;
  const [unmoved] = hasOwnRoot ? [] : paths.unmoved();
  if (unmoved !== undefined)
    throw refusal(
      `has a volume at ${unmoved}, which all nodes would share here; pass that path in a variable or an argument`,
    );
  if (!isInside(here, folder) && folder !== here && paths.files.size > 0)
    throw refusal(`is built from ${folder}; run Faultline in that folder`);
  return {
    command:
      folder === here
        ? command
        : ["sh", "-c", `cd ${quoted([slashed(relative(here, folder))])} && exec ${quoted(command)}`],
    env: Object.fromEntries(env),
    files: Object.fromEntries([...paths.files].map(([path, text]) => [relative(here, path), text])),
    ports: portsOfService(service, image),
    aliases: [...new Set([hostname, ...service.aliases])],
    startsAfter: Object.keys(dependsOn),
    worksIn: "project",
    hides: paths.covered.map((path) => relative(here, path)),
  };
}

/** Moves the paths of a container into the node's view of the project, where what it writes is its own. */
class ContainerPaths {
  /** What the node has beside the project's files, by absolute path. */
  readonly files = new Map<string, string>();
  /** The project's folders that a volume or a mount covers. */
  readonly covered: string[];
  readonly #image: Stage;
  readonly #folder: string;
  /** The volumes that do not hold the project. */
  readonly #volumes: readonly string[];
  readonly #moved = new Set<string>();

  /** `folder` stands for the working directory. */
  constructor({ volumes, copy }: Service, image: Stage, folder: string) {
    this.#image = image;
    this.#folder = folder;
    const isData = (path: string): boolean =>
      !isWithin(path, image.workdir) && !path.endsWith("/node_modules");
    this.#volumes = volumes.map(({ path }) => path).filter(isData);
    for (const path of [...this.#volumes, ...image.folders.filter(isData)])
      if (isWithin(image.workdir, path)) this.#create(path);
    const isElsewhere = (path: string): boolean =>
      isWithin(image.workdir, path) && isData(path) && this.#own(path) !== copy[path];
    const mounted = Object.keys(copy).filter(isElsewhere);
    const folders = [
      ...this.#volumes.filter(isElsewhere),
      ...mounted.filter((path) => !isFile(copy[path] ?? "")),
    ];
    this.covered = [...new Set(folders.map((path) => this.#own(path)))];
    // Settings are mounted as single files, or as folders that cannot be written.
    for (const path of mounted.filter((each) => !this.#volumes.includes(each)))
      for (const name of ["", ...namesIn(copy[path] ?? "")]) {
        const text = textOf(resolve(copy[path] ?? "", name));
        if (text !== undefined) this.files.set(resolve(this.#own(path), name), text);
      }
  }

  /** A program or a script, which the image may have at another path than the project. */
  program(word: string): string {
    const { workdir } = this.#image;
    const isOnPath = !/[./]/.test(word);
    const places = isOnPath ? ["/usr/local/bin", "/usr/bin", "/bin"] : [workdir];
    const copied = this.#image.copies.filter(([inside]) => !isOnPath || inside.endsWith(`/${word}`));
    const [local] = places.flatMap(
      (place) => localPathIn({ copies: copied }, posix.resolve(place, word)) ?? [],
    );
    if (local !== undefined && (isFile(local) || !/^\/(usr|s?bin)\//.test(word)))
      return this.#relative(local);
    return word.replace(/^(\/usr(\/local)?)?\/bin\//, "");
  }

  /** `before` is the name of the variable, or the word before the argument. */
  inText(text: string, before: string): string {
    return text.replace(ABSOLUTE, (path, offset: number) => {
      const { workdir, folders } = this.#image;
      const volume = [...this.#volumes, ...folders].find(
        (each) => !isWithin(each, workdir) && isWithin(each, path),
      );
      const local = localPathIn(this.#image, path);
      if (local !== undefined && isFile(local) && !this.#volumes.includes(volume ?? ""))
        return this.#relative(local);
      const isFolder = OF_FOLDER.test(text.slice(0, offset) || before);
      if (volume !== undefined) this.#create(volume);
      else if (workdir !== "/" && isWithin(workdir, path)) return this.#relative(local ?? this.#own(path));
      else if (!isFolder) return path;
      return this.#relative(this.#own(path)) + (path.endsWith("/") ? "/" : "");
    });
  }

  /** The volumes that the program can know only by a path in its own code. */
  unmoved(): string[] {
    return this.#volumes.filter((path) => !this.#moved.has(path));
  }

  #create(path: string): void {
    this.#moved.add(path);
    this.files.set(resolve(this.#own(path), ".keep"), "");
  }

  #own(path: string): string {
    const { workdir } = this.#image;
    const [top, ...rest] = path.split("/").filter(Boolean);
    return isWithin(workdir, path)
      ? resolve(this.#folder, posix.relative(workdir, path))
      : resolve(this.#folder, `.volume-${top}`, ...rest);
  }

  /** A node may work in a copy of the project, where an absolute path would lead to the original. */
  #relative(local: string): string {
    return `./${slashed(relative(this.#folder, local))}`;
  }
}
