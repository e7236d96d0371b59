/**
 * The container of a service, and its volumes. It is made once and started again after each kill, as `docker restart`
 * would: what a node wrote outside its volumes is still there.
 */

import { posix } from "node:path";
import type Docker from "dockerode";
import { SDK_FILE, sdkEnvironment } from "../../../core/result/assertions/antithesis.ts";
import type { Omission } from "../../../core/scope.ts";
import { noteSetting } from "../../../core/secrets/secrets.ts";
import { JOURNAL_FILE, JOURNAL_VARIABLE } from "../../../protocols/raft/journal/file.ts";
import { AssertionFile, SEAL } from "../../real/assertion-file.ts";
import { withPreload } from "../../real/clock/preloaded.ts";
import type { Launch } from "../../services/launch.ts";
import { CLOCK_MOUNT } from "../clock/protocol.ts";
import { type Entry, entriesOf, type Owner, put, ROOT, readText, sizeOf } from "../daemon/archive.ts";
import { unlessMissing } from "../daemon/engine.ts";
import { labelsOf, nameOf } from "../daemon/labels.ts";
import { removeContainer } from "../daemon/removal.ts";
import type { Daemon } from "../daemon/survey.ts";
import type { Inspected } from "../images/obtain.ts";
import type { Service } from "../service.ts";
import { withCpusAsQuota } from "./cpu.ts";
import { watchOutsideWrites } from "./outside-writes.ts";
import { ownerOf } from "./owner.ts";
import type { ProjectCopy } from "./project.ts";
import { bindOf, copyOut, isOnDisk, type Mount, makeDurable, makeMount } from "./volumes.ts";

export interface Parts {
  readonly docker: Docker;
  readonly daemon: Daemon;
  readonly mark: string;
  readonly service: Service;
  readonly image: Inspected;
  readonly networkMode: string;
  /** The first is the data directory. */
  readonly mounts: readonly Mount[];
  /** It takes the place of the service's `copy`. */
  readonly project: ProjectCopy | undefined;
  /** The node's directory: the data directory, or one in it that the program makes itself. */
  readonly directory: string;
  /** Where its disk is mounted on this machine, if it has one. */
  readonly disk: string | undefined;
  /** The volume of its clock, if it has one. */
  readonly clock: string | undefined;
}

/** Where a program writes its assertions and its journal: outside the volumes, so that no disk fault reaches them. */
const OUTPUT = "/.faultline-assertions";
const FILE = `${OUTPUT}/${SDK_FILE}`;
const JOURNAL = `${OUTPUT}/${JOURNAL_FILE}`;
/** The least pause between two reads of them. */
const FOLLOW_MS = 250;

/** Runs a container to its end, and gives whether it succeeded. */
export type RunStep = (container: Docker.Container) => Promise<boolean>;

export class ServiceContainer {
  #parts: Parts;
  #made: { readonly container: Docker.Container; readonly options: string } | undefined;
  #outsideWrites: ((isStore: boolean) => Promise<Omission[]>) | undefined;
  /** What the containers before this one have written to their journals. Undefined unless the node writes one. */
  #earlierJournal: string | undefined;
  #mounted = false;
  #initialised = false;
  #owner: Owner = ROOT;
  readonly #assertions = new AssertionFile(async () =>
    this.#made ? assertionsIn(this.#made.container) : "",
  );

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  get parts(): Parts {
    return this.#parts;
  }

  /** The name of the container. */
  get name(): string {
    return `${nameOf(this.parts.mark)}-${this.parts.service.name}`;
  }

  /** The name of the container in which a step of the program's `init` runs. */
  get stepName(): string {
    return `${this.name}.init`;
  }

  /** The next container is another version of the service, on the same volumes. The present one must have ended. */
  async become(service: Service, image: Inspected): Promise<void> {
    if (service === this.parts.service) return;
    await this.#discard();
    this.#parts = { ...this.parts, service, image };
  }

  /** The container to start; undefined if a step of the program's `init` did not succeed. */
  async prepare(launch: Launch, run: RunStep): Promise<Docker.Container | undefined> {
    const options = this.#options(launch);
    if (launch.writesJournal) this.#earlierJournal ??= "";
    // A node that joins the cluster as a new member is started with other words.
    if (this.#made?.options !== JSON.stringify(options)) {
      await this.#discard();
      const container = await this.#create({ ...options, name: this.name });
      this.#made = { container, options: JSON.stringify(options) };
      this.#assertions.sealed();
    }
    const { container } = this.#made;
    if (this.#initialised) return container;
    await this.#put(container, options, filesOf(launch, this.parts.directory));
    for (const command of launch.init) {
      const step = await this.#create({
        ...options,
        name: this.stepName,
        Entrypoint: command.slice(0, 1),
        Cmd: command.slice(1),
      });
      if (await this.#runStep(step, run)) continue;
      await this.wipe();
      return undefined;
    }
    const { disk, mounts, service } = this.parts;
    if (disk !== undefined) {
      await makeDurable(disk);
      const mountPoints = [...mounts.map(({ path }) => path), CLOCK_MOUNT];
      const spared = [
        ...mounts.flatMap(({ path, shared }) => (shared ? path : [])),
        ...Object.keys(service.settings.HostConfig?.Tmpfs ?? {}),
      ];
      this.#outsideWrites = await watchOutsideWrites(service.name, container, disk, mountPoints, spared);
    }
    this.#initialised = true;
    return container;
  }

  /** The files of the present container that faults of disks and power do not reach. */
  async unreachedData(isStore: boolean): Promise<Omission[]> {
    return this.#outsideWrites?.(isStore) ?? [];
  }

  /** Removes the container and the volumes that it has to itself. Whoever owns its disk wipes that. */
  async wipe(): Promise<void> {
    const { docker, mounts } = this.parts;
    await this.#discard();
    for (const mount of mounts)
      if (!mount.shared && !isOnDisk(mount)) await unlessMissing(docker.getVolume(mount.source).remove());
    this.#mounted = false;
    this.#initialised = false;
  }

  /** Puts a directory of this machine in the place of the node's. */
  async replace(source: string): Promise<void> {
    const options = JSON.parse(this.#made?.options ?? "null") ?? this.#options(NO_PROGRAM);
    await this.wipe();
    const container = await this.#create(options);
    try {
      await this.#put(container, options, entriesOf(source, this.parts.directory));
    } finally {
      await container.remove({ force: true, v: true });
    }
    if (this.parts.disk !== undefined) await makeDurable(this.parts.disk);
    this.#initialised = true;
  }

  async keep(target: string): Promise<void> {
    if (this.#made !== undefined) await copyOut(this.#made.container, this.parts.directory, target);
  }

  /** The daemon opens a container's volumes for each read, which would interfere with the faults of a disk. */
  followAssertions(): void {
    if (this.parts.disk === undefined) this.#assertions.follow(FOLLOW_MS);
  }

  stopFollowingAssertions(): void {
    this.#assertions.stopFollowing();
  }

  /** What was written since the last call. */
  assertions(): Promise<string> {
    this.#assertions.stopFollowing();
    return this.#assertions.take();
  }

  async journal(): Promise<string> {
    const [earlier = "", made] = [this.#earlierJournal, this.#made];
    const own = made && (await readText(made.container, JOURNAL));
    // The container may have been replaced during the read.
    return made === this.#made ? earlier + (own ?? "") : this.journal();
  }

  /** A step has a container of its own, and so a file of assertions of its own. */
  async #runStep(step: Docker.Container, run: RunStep): Promise<boolean> {
    const file = new AssertionFile(() => assertionsIn(step));
    file.sealed();
    try {
      const hasSucceeded = await run(step);
      await this.#assertions.afterStep(await file.take());
      return hasSucceeded;
    } finally {
      await step.remove({ force: true, v: true });
    }
  }

  async #discard(): Promise<void> {
    await this.#assertions.close();
    if (this.#earlierJournal !== undefined) this.#earlierJournal = await this.journal();
    const made = this.#made;
    this.#made = undefined;
    if (made !== undefined) await unlessMissing(removeContainer(made.container));
    this.#outsideWrites = undefined;
  }

  async #create(options: Docker.ContainerCreateOptions): Promise<Docker.Container> {
    const { docker, mark, mounts, service, image, project } = this.parts;
    const fresh = !this.#mounted;
    const distinct = new Map(mounts.map((mount) => [mount.source, mount]));
    if (fresh) for (const mount of distinct.values()) await makeMount(docker, mark, mount);
    this.#mounted = true;
    const container = await docker.createContainer(options);
    this.#owner = await ownerOf(container, options.User ?? image.Config.User ?? "");
    // A new volume is root's, unless the image has a directory there.
    const roots =
      fresh && this.#owner !== ROOT
        ? mounts.map(({ path, shared }) => ({ path, mode: shared ? 0o777 : 0o700 }))
        : [];
    const inVolume = (path: string): boolean => mounts.some((mount) => mount.path === path);
    const copies = Object.entries(service.copy).filter(([path]) => fresh || !inVolume(path));
    await this.#put(container, options, [
      ...roots,
      { path: OUTPUT, mode: 0o777 },
      { path: FILE, mode: 0o666, content: Buffer.from(SEAL) },
      ...(project?.outside() ?? copies.flatMap(([path, source]) => entriesOf(source, path))),
      ...((fresh && project?.inside()) || []),
      ...(service.files ?? []),
    ]);
    return container;
  }

  /** The daemon refuses to write to a read-only container, so its volumes are filled through a twin that never runs. */
  async #put(
    container: Docker.Container,
    options: Docker.ContainerCreateOptions,
    entries: readonly Entry[],
  ): Promise<void> {
    if (!options.HostConfig?.ReadonlyRootfs || entries.length === 0)
      return put(container, entries, this.#owner);
    const Binds = this.parts.mounts.map((mount) => bindOf(mount));
    const HostConfig = { ...options.HostConfig, ReadonlyRootfs: false, Binds, VolumesFrom: [container.id] };
    const twin = await this.parts.docker.createContainer({ ...options, name: undefined, HostConfig });
    try {
      await put(twin, entries, this.#owner);
    } finally {
      await twin.remove({ force: true });
    }
  }

  #options(launch: Launch): Docker.ContainerCreateOptions {
    const { daemon, mark, service, image, networkMode, mounts, directory, project, clock } = this.parts;
    const { settings } = service;
    const { Entrypoint: entrypoint, Cmd: command, WorkingDir: workdir } = image.Config;
    // The daemons differ in what an empty entrypoint means, so the whole command is put together here.
    const words = [
      ...[settings.Entrypoint ?? entrypoint ?? []].flat(),
      ...(launch.commands[0] ??
        settings.Cmd ??
        (settings.Entrypoint === undefined ? command : undefined) ??
        []),
    ];
    for (const [name = "", value = ""] of (settings.Env ?? []).map((each) => each.split(/=(.*)/s)))
      noteSetting(name, value);
    const needsDirectory = launch.init.length + Object.keys(launch.files).length > 0;
    const inDirectory =
      launch.createDirectory &&
      (needsDirectory || (launch.commands.length > 0 && ["", "/"].includes(workdir ?? "")));
    const env = [
      ...Object.entries(sdkEnvironment(OUTPUT)).map((entry) => entry.join("=")),
      ...(launch.writesJournal ? [`${JOURNAL_VARIABLE}=${JOURNAL}`] : []),
      ...(settings.Env ?? []),
      ...Object.entries(launch.env).map(([name, value]) => `${name}=${value}`),
    ];
    const binds = clock === undefined ? mounts : [...mounts, { source: clock, path: CLOCK_MOUNT }];
    const isReadOnly = settings.HostConfig?.ReadonlyRootfs === true;
    // A service without volumes gets a data directory, to which its own command could not write under Compose.
    const hasVolumes = service.volumes.length + Object.keys(image.Config.Volumes ?? {}).length > 0;
    const locked = isReadOnly && !hasVolumes && launch.commands.length === 0 ? mounts[0]?.path : undefined;
    return {
      ...settings,
      ...(isReadOnly && { Volumes: { [OUTPUT]: {} } }),
      Image: image.Id,
      Labels: labelsOf(mark, "service"),
      // Docker takes it from the container that has the network, and refuses it here.
      Hostname: daemon.engine === "Podman" ? service.hostname : undefined,
      Entrypoint: words.slice(0, 1),
      Cmd: words.slice(1),
      Env: clock === undefined ? env : withClock(env, image, words),
      User: launch.user ?? settings.User,
      WorkingDir: settings.WorkingDir ?? project?.folder ?? (inDirectory ? directory : undefined),
      StopSignal: launch.stopSignal === "SIGTERM" ? settings.StopSignal : launch.stopSignal,
      Healthcheck: { Test: ["NONE"] },
      HostConfig: {
        ...withCpusAsQuota(settings.HostConfig),
        NetworkMode: networkMode,
        Binds: binds.map((mount) => bindOf(mount, mount.path === locked)),
      },
    };
  }
}

/** Most programs never write to the file, and its size shows that far more cheaply than a read does. */
async function assertionsIn(container: Docker.Container): Promise<string> {
  return (await sizeOf(container, FILE)) === SEAL.length ? SEAL : ((await readText(container, FILE)) ?? "");
}

/** What a service runs that is no node. */
export const NO_PROGRAM: Launch = {
  commands: [],
  init: [],
  files: {},
  setup: [],
  env: {},
  stopSignal: "SIGTERM",
  createDirectory: true,
};

/** The variables of a node whose Node programs load their clock first. */
function withClock(env: readonly string[], image: Inspected, words: readonly string[]): string[] {
  const prefix = "NODE_OPTIONS=";
  const own = [...(image.Config.Env ?? []), ...env].findLast((each) => each.startsWith(prefix));
  const options = withPreload(CLOCK_MOUNT, own?.slice(prefix.length), words);
  return [...env.filter((each) => !each.startsWith(prefix)), prefix + options];
}

/** With their directories, or those would be root's. */
function filesOf({ files }: Launch, directory: string): Entry[] {
  const directories = new Set<string>();
  for (const name of Object.keys(files))
    for (let path = posix.dirname(name); path !== "."; path = posix.dirname(path)) directories.add(path);
  return [
    ...[...directories].sort().map((name) => ({ path: posix.join(directory, name), mode: 0o755 })),
    ...Object.entries(files).map(([name, text]) => ({
      path: posix.join(directory, name),
      mode: text.startsWith("#!") ? 0o755 : 0o644,
      content: Buffer.from(text),
    })),
  ];
}
