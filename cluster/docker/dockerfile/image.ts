/** The model of an image: what a Dockerfile makes of its project, as far as that is known without running it. */
import { join, posix } from "node:path";
import { folderOf, type ImageFolder, withFolder } from "../../services/image/tree.ts";
import type { Variables } from "./syntax.ts";

export interface ImageModel {
  /** The name of the image that it is built on. */
  base: string;
  files: ImageFolder;
  workdir: string;
  env: Variables;
  entrypoint: readonly string[];
  command: readonly string[];
  shell: readonly string[];
  user: string | undefined;
  stopSignal: string | undefined;
  ports: readonly number[];
  /** The folders of this machine that its folders were filled from, by their paths in the image. */
  origins: ReadonlyMap<string, string>;
  /** What it, or a stage that it copies from, would have by a real build. */
  skipped: readonly Skipped[];
}

/** An instruction, or one command of a `RUN`, that the model leaves out. */
export interface Skipped {
  readonly text: string;
  readonly why: "unknown" | "install" | "build" | "missing" | "foreign";
  /** For a step that compiles the project, its command on this machine. */
  readonly local?: { readonly line: string; readonly folder: string };
}

/** The folders that every base image but `scratch` has. A file that is copied to one of them goes into it. */
const USUAL_FOLDERS =
  "/bin /etc /home /lib /opt /root /run /sbin /srv /tmp /usr/bin /usr/local/bin /usr/local/sbin /usr/sbin /var/lib /var/log";

export function baseImage(base: string): ImageModel {
  const folders = base === "scratch" ? [] : USUAL_FOLDERS.split(" ");
  return {
    base,
    files: folders.reduce((root, path) => withFolder(root, path), folderOf()),
    workdir: "/",
    env: { PATH: "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin" },
    entrypoint: [],
    command: [],
    shell: ["/bin/sh", "-c"],
    user: undefined,
    stopSignal: undefined,
    ports: [],
    origins: new Map(),
    skipped: [],
  };
}

/** Where a path of the image would be in the project, by the nearest folder that was filled from there. */
export function originOf(image: Pick<ImageModel, "origins">, path: string): string | undefined {
  const own = image.origins.get(path);
  if (own !== undefined || path === "/") return own;
  const parent = originOf(image, posix.dirname(path));
  return parent && join(parent, posix.basename(path));
}

/** The commands that compile the project on this machine, each with its folder. */
export function buildStepsOf({ skipped }: ImageModel): NonNullable<Skipped["local"]>[] {
  return skipped.flatMap(({ local }) => local ?? []);
}
