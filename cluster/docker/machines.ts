/** Containers as machines: the services of a layout in a network of the run's own. */

import fs from "node:fs";
import { join, posix } from "node:path";
import type Docker from "dockerode";
import type { Ability } from "../../core/cluster.ts";
import type { NodeId } from "../../core/history/op.ts";
import { nodesOf } from "../../core/plan/services.ts";
import type { Plan } from "../../core/plan.ts";
import { asTask } from "../../core/runner/tasks.ts";
import { altered, type Omission } from "../../core/scope.ts";
import { UsageError } from "../../core/usage-error.ts";
import type { ServedDisks } from "../fuse/disks.ts";
import { mayRunNode } from "../real/clock/preloaded.ts";
import { removeInBackground } from "../real/host/leftovers.ts";
import { until } from "../real/host/process-set.ts";
import type { RunResources } from "../real/host/resources.ts";
import type { Machines, Member, MemberOptions, Storage } from "../real/machines.ts";
import { FirewallLinks } from "../real/network/firewall-links.ts";
import { diskSettings } from "../real/storage/disk-settings.ts";
import { mountDisks } from "../real/storage/storage.ts";
import type { MemberSpec } from "../services/launch.ts";
import { type Launch, launchOf } from "../services/launch.ts";
import { hasOrder } from "../services/layout.ts";
import { portsOf, servicesOf } from "../services/services.ts";
import { within } from "../within.ts";
import { ContainerClocks } from "./clock/clocks.ts";
import { ContainerMember } from "./containers/member.ts";
import { projectCopy } from "./containers/project.ts";
import { ServiceContainer } from "./containers/service-container.ts";
import { Startup } from "./containers/startup.ts";
import { DATA, mountsOf, volumesOf } from "./containers/volumes.ts";
import { connect } from "./daemon/engine.ts";
import { HelperWatch, type Loss, lossInWords } from "./daemon/helper-watch.ts";
import { nameOf } from "./daemon/labels.ts";
import { removeAbandoned, removeRun } from "./daemon/removal.ts";
import type { Daemon } from "./daemon/survey.ts";
import type { ContainerSystem } from "./definition.ts";
import { foreignProgram } from "./images/executables.ts";
import { helperImage } from "./images/helper-image.ts";
import { built, type Inspected, present } from "./images/obtain.ts";
import { askVersion } from "./images/version.ts";
import { commandsOfNodes, sampleSpec, serviceOf } from "./layout.ts";
import { leaseNetwork, type NetworkLease } from "./network/lease.ts";
import type { RunNetwork } from "./network/network.ts";
import type { Layout, Service } from "./service.ts";

/** How long the event of a kill may come after the end that it has caused. */
export const LAG_MS = 1_000;

export interface Order {
  readonly plan: Plan;
  readonly system: ContainerSystem;
  readonly layout: Layout;
  readonly daemon: Daemon;
  readonly needs: ReadonlySet<Ability>;
  readonly resources: RunResources;
  /** Where the logs of helpers go. */
  readonly logs: string;
}

export class DockerMachines implements Machines {
  links?: FirewallLinks;
  clients?: FirewallLinks;
  outage?: FirewallLinks;
  clocks?: ContainerClocks;
  disks: ServedDisks | undefined;
  /** Resolves to a sentence when a helper is lost, somebody else acts on a node, or neither can be seen any more. */
  readonly lost: Promise<string>;
  /** That sentence, once there is one. */
  loss: string | undefined;
  #announce = (_loss: string): void => {};
  readonly #order: Order;
  readonly #containers = new Map<string, ServiceContainer>();
  readonly #members = new Map<NodeId, ContainerMember>();
  readonly #startup = new Startup((what) => {
    if (this.#booting) this.#endBoot?.();
    else
      this.#end(
        `the helper ${what}; see its log, and give it a \`restart\` policy or leave it out of compose.helpers`,
      );
  });
  /** Watches the nodes, and the helpers of a Compose file. */
  readonly #watch = new HelperWatch();
  #images = new Map<Service, Inspected>();
  /** What the `versionCommand` of a service's image has printed. */
  #versions = new Map<Service, string>();
  #network!: RunNetwork;
  #lease: NetworkLease | undefined;
  #endBoot: (() => void) | undefined;
  #booting = true;

  constructor(order: Order) {
    this.#order = order;
    this.lost = new Promise((resolve) => {
      this.#announce = resolve;
    });
  }

  /** The caller must call `close`, even if this rejects. */
  async open(): Promise<void> {
    const { plan, layout, needs, logs } = this.#order;
    const docker = await connect();
    await removeAbandoned(docker);
    void this.#watch.lost.then((loss) => this.#end(this.#inWords(loss)));
    await this.#watch.open(docker);
    if (this.#watch.hasLost) throw new UsageError(this.#inWords(await this.#watch.lost));
    const services = [...layout.nodes, ...layout.helpers];
    const helper = await asTask("preparing the helper image", () =>
      helperImage(docker, plan.docker.baseImage),
    );
    const clocks = needs.has("clocks") ? this.#openClocks(docker, helper.Id) : undefined;
    // The clocks' helper starts beside the network, and `close` must come after both.
    const isSettled = Promise.allSettled([clocks]);
    await this.#openNetwork(docker, helper, services).finally(() => isSettled);
    await clocks;
    for (const service of services)
      this.#containers.set(
        service.name,
        this.#container(docker, service, this.#images.get(service) as Inspected),
      );
    fs.mkdirSync(logs, { recursive: true });
    for (const { name } of layout.nodes)
      for (const container of this.#containersOf(name))
        this.#watch.guard(container, (action) => this.#members.get(name)?.actions.claim(action) === true);
    for (const { name } of layout.helpers) {
      this.#watch.guard(this.#get(name).name);
      this.#startup.addHelper(this.#get(name), logs);
    }
  }

  /** Also obtains the images and mounts the disks, whose errors should come before the wait for the network. */
  async #openNetwork(docker: Docker, helper: Inspected, services: readonly Service[]): Promise<void> {
    const { plan, system, layout, daemon, needs, resources } = this.#order;
    this.#images = await imagesOf(docker, [...services, ...(layout.upgraded ?? [])], helper);
    this.#versions = await versionsOf(docker, resources.mark, this.#images);
    this.#requireRunnable(daemon.architecture);
    // A version that the program refuses must not show only when its node is down already.
    for (const { name } of layout.upgraded ?? []) this.#launch({ ...sampleSpec(plan, name), upgraded: true });
    this.disks = await mountDisks(diskSettings(plan, system, needs), nodesOf(plan), resources);
    const cannot = await asTask("creating the network of the containers", async () => {
      const ports = [...new Set([...portsOf(servicesOf(system, plan)), ...layout.ports])];
      this.#lease = await leaseNetwork({
        docker,
        engine: daemon.engine,
        mark: this.mark,
        image: helper.Id,
        services,
        ports,
      });
      this.#network = this.#lease.network;
      this.#network.onLoss((loss) => this.#end(lossInWords(loss)));
      return this.#network.prepareFaults(needs.has("packets") || needs.has("connections"));
    });
    const wanted = (...abilities: Ability[]): boolean => abilities.some((ability) => needs.has(ability));
    const why =
      (wanted("links", "power") ? cannot.links : undefined) ??
      (wanted("packets", "connections") ? cannot.packets : undefined);
    if (why !== undefined) throw new UsageError(`backend docker: ${why}`);
    if (wanted("packets", "connections"))
      await asTask("preparing the packet faults", () => this.#network.detour.prepare());
    if (cannot.links === undefined) {
      const links = new FirewallLinks(this.#network);
      this.links = this.clients = links;
      if (needs.has("power")) this.outage = links;
    }
  }

  /** Why the boot has failed, if a helper is the cause. */
  get failure(): UsageError | undefined {
    return this.#startup.failure;
  }

  /** From now on, the failure of a helper is a loss, and no mistake in the set-up. */
  booted(): void {
    this.#booting = false;
  }

  /** Waits for the daemon's events about the run so far. A stream that stays silent is a loss. */
  async catchUp(hasCrash: boolean): Promise<void> {
    if (hasCrash) await within(LAG_MS, this.lost);
    const isReported = (): boolean => [...this.#members.values()].every(({ actions }) => actions.isReported);
    if (!(await until(() => this.loss !== undefined || isReported())))
      this.#end(lossInWords({ blindness: "has not shown the start of a node" }));
  }

  get mark(): string {
    return this.#order.resources.mark;
  }

  get scratch(): string {
    return this.#order.resources.directory;
  }

  address(node: NodeId): string {
    return this.#network.address(node);
  }

  reach(node: NodeId): string {
    return this.#network.reach(node);
  }

  reachFrom(words: readonly string[]): Promise<readonly string[]> {
    return this.#network.reroute(words);
  }

  directory(node: NodeId): string {
    return this.#get(node).parts.directory;
  }

  imageVersion(spec: MemberSpec): string | undefined {
    return this.#versions.get(this.#service(spec));
  }

  member(node: NodeId, options: MemberOptions): Member {
    const container = this.#get(node);
    let isOnlyProcess = false;
    const prepare = async (spec: MemberSpec): Promise<Launch> => {
      const service = this.#service(spec);
      await container.become(service, this.#images.get(service) as Inspected);
      const launch = this.#launch(spec);
      isOnlyProcess = launch.isOnlyProcess === true;
      return launch;
    };
    const member = new ContainerMember(container, options);
    this.#members.set(node, member);
    const [startup, { plan, system }] = [this.#startup, this.#order];
    const startsInTurn = plan.services !== undefined || hasOrder(servicesOf(system, plan)[0]?.layout?.());
    startup.track(container, member);
    // A boot ends with the first node that does.
    this.#endBoot ??= () => this.#booting && options.ended("a service failed");
    return {
      get state() {
        return member.state;
      },
      get pid() {
        return member.pid;
      },
      pids: () => member.pids(),
      usage: () => member.usage(),
      async start(spec) {
        const evidence = await startup.start(node, async () => member.start(await prepare(spec)));
        if (!isOnlyProcess) container.followAssertions();
        // Named services, and nodes that join others, start one after the other, so none can wait for all.
        if (!startsInTurn) await startup.complete(node);
        return evidence;
      },
      exec: (command, timeoutMs) => member.exec(command, timeoutMs),
      assertions: () => container.assertions(),
      journal: () => container.journal(),
      kill: (tookEffect) => member.kill(tookEffect),
      stop: () => member.stop(),
      pause: () => member.pause(),
      resume: () => member.resume(),
      limitCpu: (share) => member.limitCpu(share),
      enforcedCpu: () => member.enforcedCpu,
    };
  }

  storage(node: NodeId): Storage {
    const container = this.#get(node);
    const { disks } = this;
    return {
      async wipe() {
        await container.wipe();
        await disks?.wipe(node);
      },
      async replace(directory) {
        await disks?.wipe(node);
        await container.replace(directory);
      },
      keep: (directory) => disks?.copy(node, node, directory) ?? container.keep(directory),
    };
  }

  omissions(): Omission[] {
    return [...this.#members].flatMap(([node, { unlimitedMoments }]) =>
      [...unlimitedMoments].map((moment) =>
        altered(
          `the CPU limit of ${node} during a ${moment}`,
          `The container runtime cannot keep a CPU limit during a ${moment}, so a node ran at full speed for some tenths of a second.`,
        ),
      ),
    );
  }

  async unreachedData(node: NodeId): Promise<Omission[]> {
    return this.#get(node).unreachedData(this.#order.plan.services === undefined);
  }

  advice(): string[] {
    return [...this.#startup.waiting.values()];
  }

  async close(): Promise<void> {
    const [lease, isHealed] = [this.#lease, this.links?.close() === true];
    this.#lease = undefined;
    this.clocks?.close();
    this.#watch.close();
    for (const node of this.#members.keys()) this.#get(node).stopFollowingAssertions();
    await this.#startup.close();
    await lease?.release(isHealed && !this.#booting);
    await removeInBackground(this.mark, () => this.#remove());
  }

  async #remove(): Promise<void> {
    // The reaper would have to load the daemon's client first. But it must unmount disks before containers can end.
    const isRemoved = this.disks === undefined && (await removeRun(this.mark).catch(() => false));
    await this.#order.resources.close(isRemoved);
  }

  /** Throws UsageError if no node's clock can be moved. */
  async #openClocks(docker: Docker, image: string): Promise<void> {
    const { system, plan } = this.#order;
    this.clocks = new ContainerClocks({
      docker,
      mark: this.mark,
      image,
      nodes: nodesOf(plan),
      isRunning: (node) => this.#members.get(node)?.state === "running",
    });
    void this.clocks.lost.then((loss) => this.#end(lossInWords(loss)));
    const why = await this.clocks.open();
    if (why !== undefined && !commandsOfNodes(system, plan).some(mayRunNode))
      throw new UsageError(`backend docker cannot move the clocks of ${system.name}: ${why}`);
  }

  #containersOf(node: NodeId): string[] {
    const { name, stepName } = this.#get(node);
    return [name, stepName];
  }

  /** The sentence for a loss among the nodes and the helpers of a Compose file. */
  #inWords(loss: Loss): string {
    if ("blindness" in loss) return lossInWords(loss);
    const { container, action } = loss;
    const node = this.#order.layout.nodes.find(({ name }) => this.#containersOf(name).includes(container));
    if (node === undefined) return lossInWords(loss, "the");
    const what =
      action === "pause" ? "paused" : action === "start" ? "started" : "killed, stopped or restarted";
    return `the container ${container} of ${node.name} was ${what}, and not by a fault; let nothing else act on it, and run the test again`;
  }

  #end(loss: string): void {
    this.loss ??= loss;
    this.#announce(this.loss);
  }

  #get(name: string): ServiceContainer {
    return this.#containers.get(name) as ServiceContainer;
  }

  #service({ name, upgraded }: MemberSpec): Service {
    return serviceOf(this.#order.layout, name, upgraded);
  }

  #launch(spec: MemberSpec): Launch {
    const { system, plan } = this.#order;
    return launchOf(system, plan, "docker", { ...spec, imageVersion: this.imageVersion(spec) });
  }

  /** Throws UsageError if a container cannot run a program that it would get. `architecture` is the daemon's. */
  #requireRunnable(architecture: string): void {
    const { system, layout, plan } = this.#order;
    for (const [service, { Architecture, Config }] of this.#images) {
      const { name, settings } = service;
      const launch = layout.helpers.includes(service)
        ? undefined
        : this.#launch({ ...sampleSpec(plan, name), upgraded: !layout.nodes.includes(service) });
      const commands = [
        settings.Entrypoint ?? Config.Entrypoint,
        launch?.commands[0] ?? settings.Cmd ?? Config.Cmd,
      ];
      const folder = launch?.project?.folder;
      const contents = {
        copy: folder === undefined ? service.copy : { [folder]: folder },
        programs: [commands.flatMap((words) => words ?? []), ...(launch?.init ?? [])].flatMap(
          (words) => words[0] ?? [],
        ),
        workdir: settings.WorkingDir ?? folder ?? Config.WorkingDir ?? "/",
      };
      const problem = foreignProgram(contents, [Architecture, architecture]);
      if (problem === undefined) continue;
      const setting = Object(system.options).shape?.image ? `: --set ${system.name}.image=IMAGE` : "";
      throw new UsageError(`${problem}; build it for that, or use an image that has it${setting}`);
    }
  }

  #container(docker: Docker, service: Service, image: Inspected): ServiceContainer {
    const { system, layout, plan, daemon } = this.#order;
    const { name } = service;
    const isNode = layout.nodes.includes(service);
    const sample = isNode ? launchOf(system, plan, "docker", sampleSpec(plan, name)) : undefined;
    const nested = sample?.createDirectory === false;
    const root = isNode ? this.disks?.path(name) : undefined;
    const disk = root === undefined ? undefined : { root, data: nested ? root : join(root, name) };
    const others = [...layout.nodes, ...layout.helpers].filter((other) => other !== service);
    const mounts = mountsOf(this.mark, name, volumesOf(service, image), others, disk);
    // Else the faults would hit a disk that nobody writes to.
    const declared = service.volumes.length + Object.keys(image.Config.Volumes ?? {}).length > 0;
    if (root !== undefined && mounts.length > 0 && mounts.every(({ shared }) => shared)) {
      const sharers = others.filter(({ volumes }) =>
        volumes.some(({ name }) => name !== undefined && service.volumes.some((own) => own.name === name)),
      );
      const names = [...new Set(sharers.map(({ hostname }) => hostname))].join(", ");
      throw new UsageError(
        `faults of disks and power reach only volumes that no other container mounts, but ${service.hostname} shares ${mounts.map(({ path }) => path).join(", ")} with ${names}; remove that mount from ${names} (a run needs no job for chown, since it gives each new volume to the service's user)`,
      );
    }
    if (root !== undefined && (mounts.length === 0 || (!declared && sample?.commands.length === 0)))
      throw new UsageError(
        `faults of disks and power need to know where ${service.hostname} keeps its data: ${system.compose === undefined ? "set image.dataDirectory" : "give the service a volume of its own"}`,
      );
    const own = `${nameOf(this.mark)}-${name}`;
    const [data = { path: DATA, source: `${own}-0`, shared: false }] = mounts;
    const directory = posix.join(data.path, nested ? name : "");
    const networkMode = this.#network.modeOf(name);
    const project = sample && projectCopy(sample, data, own);
    return new ServiceContainer({
      docker,
      daemon,
      mark: this.mark,
      service,
      image,
      networkMode,
      mounts: [...mounts, ...(project?.mounts ?? [])],
      project,
      directory,
      disk: root,
      clock: isNode ? this.clocks?.volumeOf(name) : undefined,
    });
  }
}

async function versionsOf(
  docker: Docker,
  mark: string,
  images: ReadonlyMap<Service, Inspected>,
): Promise<Map<Service, string>> {
  const known = new Map<string, string>();
  const versions = new Map<Service, string>();
  for (const [service, image] of images) {
    const { versionCommand } = service.image;
    if (versionCommand === undefined) continue;
    const version = known.get(image.Id) ?? (await askVersion(docker, mark, image, versionCommand));
    known.set(image.Id, version);
    versions.set(service, version);
  }
  return versions;
}

/** One after the other: most services have the same. */
async function imagesOf(
  docker: Docker,
  services: readonly Service[],
  helper: Inspected,
): Promise<Map<Service, Inspected>> {
  const known = new Map<string, Inspected>();
  const images = new Map<Service, Inspected>();
  for (const service of services) {
    // A service may use the image that another builds.
    const builder = services.find(
      ({ image }) => image.build && image.name && image.name === service.image.name,
    );
    const { name, build = builder?.image.build, platform = builder?.image.platform } = service.image;
    const key = JSON.stringify([build ?? name, platform]);
    let image = known.get(key);
    if (build !== undefined) image ??= await built(docker, build, platform);
    else if (name !== undefined) image ??= await present(docker, name, platform);
    known.set(key, image ?? helper);
    images.set(service, image ?? helper);
  }
  return images;
}
