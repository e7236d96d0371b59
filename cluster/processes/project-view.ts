/** Lets a node read its project's files by relative paths, without changing them. */
import fs from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { UsageError } from "../../core/usage-error.ts";
import { mountsIn } from "../fuse/mounts.ts";
import { hasCapabilities, lacksCommands } from "../installation.ts";
import { isCopiedBeside, type ProjectEntry, projectEntries, someOf } from "../real/project/copy.ts";
import type { Launch } from "../services/launch.ts";
import type { Project } from "../services/start/project.ts";
import { quoted } from "../shell.ts";
import { createDirectory, syncDirectory } from "./directory.ts";
import type { Host } from "./host.ts";
import { holdNamespaces } from "./ipc.ts";
import { withoutWritesIn } from "./landlock.ts";
import { copyProject, moveAmongNeighbours } from "./project-copy.ts";

type Commands = readonly (readonly string[])[];

export interface View {
  /** Where the node sees the project. */
  readonly folder: string;
  /** The node's copy, if it has one. */
  readonly copy?: string;
  /** The words before a command that has this view. */
  readonly enter: readonly string[];
  close(): void;
}

interface Copy {
  readonly path: string;
  /** The inode of the node's directory, which a restore replaces. */
  readonly madeFor: number;
  readonly bulk: readonly ProjectEntry[];
  readonly canMount: boolean;
}

export interface ViewOptions {
  readonly host: Host;
  /** The beginning of paths for its own use. */
  readonly scratch: string;
  /** The node's disk takes faults, and so cannot be a layer of an overlay. */
  readonly volatile: boolean;
  remark(text: string): void;
}

/** The best that this machine allows: an overlay, a copy that is mounted at the project's path, or a copy elsewhere. */
export class ProjectViews {
  readonly #options: ViewOptions;
  readonly #project: Project;
  readonly #isAdmin = hasCapabilities();
  #copy: Copy | undefined;

  constructor(project: Project, options: ViewOptions) {
    this.#project = project;
    this.#options = options;
  }

  /** The view for one life of the node. */
  async open(launch: Launch, directory: string, isNew: boolean): Promise<View> {
    const [{ folder }, { scratch, volatile, remark }] = [this.#project, this.#options];
    // An overlay keeps the owners of files, so another user could not write to them.
    const needsCopy = volatile || (launch.user !== undefined && this.#isAdmin);
    const overlay = needsCopy || this.#copy ? undefined : await this.#overlay(directory, []);
    if (overlay !== undefined) return overlay;
    if (isNew || this.#copy?.madeFor !== (await fs.stat(directory)).ino)
      this.#copy = await this.#newCopy(launch, directory);
    const { path: copy, bulk, canMount } = this.#copy;
    const uncopied = namesOf(bulk);
    if (!canMount) {
      const enter = withoutWritesIn(folder, dirname(scratch));
      if (enter === undefined)
        throw new UsageError(
          "it could change the project's real files, since this machine allows neither mounts nor Landlock (Linux 5.19); allow user namespaces, or use --place docker",
        );
      remark(
        `Nodes cannot write ${uncopied && `within ${uncopied}, or `}to the project by an absolute path, since Faultline may mount nothing here.`,
      );
      return { folder: copy, copy, enter, close() {} };
    }
    const binds = bulk.map(({ path }) => bind(join(folder, path), join(copy, path)));
    const filled = needsCopy && (await this.#overlay(`${scratch}-upper`, [...binds, bind(copy, folder)]));
    if (filled) return { ...filled, copy };
    const locks = bulk.map(({ path }) => readOnly(join(copy, path)));
    const view = await this.#mount([...binds, ...locks, bind(copy, folder)]);
    if (view === undefined) throw new Error(`its copy of ${folder} cannot be mounted`);
    if (uncopied) remark(`Nodes cannot write within ${uncopied}, since overlayfs cannot cover the project.`);
    return { ...view, copy };
  }

  async #newCopy(launch: Launch, directory: string): Promise<Copy> {
    const [{ folder }, { scratch, volatile }] = [this.#project, this.#options];
    const trial = await this.#mount([bind(folder, folder), readOnly(folder)]);
    trial?.close();
    const canMount = trial !== undefined;
    const home = isCopiedBeside(launch, directory) ? `${directory}-project` : directory;
    if (home !== directory) await createDirectory(home, {});
    const hasLinks = !canMount && !volatile;
    const path = hasLinks ? await moveAmongNeighbours(home, folder, scratch) : home;
    const entries = projectEntries(this.#project, volatile ? "faulty" : "plain");
    await copyProject(folder, entries, path, hasLinks);
    if (volatile) await syncDirectory(path);
    const { ino: madeFor } = await fs.stat(directory);
    return { path, madeFor, bulk: entries.filter(({ isBulk }) => isBulk), canMount };
  }

  /** Covers the project with an overlay, and then runs the `further` commands. */
  async #overlay(upper: string, further: Commands): Promise<View | undefined> {
    const { folder, hidden } = this.#project;
    // An overlay does not show what is mounted within its layers.
    if (mountsIn(folder).length > 0) return undefined;
    // A namespace of users knows only the tester's user and group.
    const { uid, gid } = await fs.stat(folder);
    if (!this.#isAdmin && (uid !== process.getuid?.() || gid !== process.getgid?.())) return undefined;
    // Without `volatile`, each unmount would sync the whole file system.
    const options = `lowerdir=hide:project,upperdir=upper,workdir=work,index=off,volatile${this.#isAdmin ? "" : ",userxattr"}`;
    return this.#mount([
      ["cd", await fs.mkdtemp(this.#options.scratch)],
      ["mkdir", "-p", "work", "hide", upper, ...hidden.map((entry) => dirname(`hide/${entry}`))],
      // The kernel leaves a directory in `work` that its owner could not remove.
      ["trap", "chmod -R u+rwx work", "EXIT"],
      ["ln", "-s", folder, "project"],
      ["ln", "-s", upper, "upper"],
      ...hidden.map((entry) => ["mknod", `hide/${entry}`, "c", "0", "0"]),
      ["mount", "-n", "-t", "overlay", "-o", options, "overlay", folder],
      ...further,
    ]);
  }

  #mount(commands: Commands): Promise<View | undefined> {
    return mountedView(this.#options.host, this.#project.folder, commands);
  }
}

/** Runs the commands in a new namespace of mounts. Undefined if that is not allowed, or one fails. */
async function mountedView(host: Host, folder: string, commands: Commands): Promise<View | undefined> {
  const isAdmin = hasCapabilities();
  // Root may have to become the program's user, whom a namespace of users does not know.
  if ((!isAdmin && process.getuid?.() === 0) || lacksCommands("unshare", "nsenter", "mount"))
    return undefined;
  const script = `(${commands.map(quoted).join(" && ")}) && echo && read _`;
  const asUser = isAdmin ? [] : ["--map-current-user", "--keep-caps"];
  const unshare = ["unshare", ...asUser, "--mount", "--propagation", "slave", "/bin/sh", "-c", script];
  const holder = await holdNamespaces(host.mark, host.inside(unshare));
  const user = isAdmin ? [] : ["--user", "--preserve-credentials"];
  return (
    holder && {
      folder,
      enter: ["nsenter", "--target", String(holder.pid), ...user, "--mount", "--"],
      close: () => void holder.stdin?.destroy(),
    }
  );
}

function bind(from: string, to: string): string[] {
  return ["mount", "-n", "--rbind", from, to];
}

function readOnly(path: string): string[] {
  return ["mount", "-n", "-o", "remount,bind,ro", path];
}

function namesOf(bulk: readonly ProjectEntry[]): string {
  return someOf(bulk.map(({ path }) => (basename(path) === "node_modules" ? "node_modules" : path)));
}
