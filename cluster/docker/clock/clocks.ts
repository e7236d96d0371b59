/**
 * The clocks of containers. A helper container moves them, so the tester needs nothing but the daemon's API. It shares
 * a volume with each node, which is enough for Node programs. To patch others, it must see and trace their processes.
 */
import type { Duplex } from "node:stream";
import type Docker from "dockerode";
import type { Json, Nanos, NodeId } from "../../../core/history/op.ts";
import { Channel } from "../../real/channel.ts";
import type { NodeClocks } from "../../real/machines.ts";
import { reasonOf, statusOf } from "../daemon/engine.ts";
import { HelperWatch, type Loss } from "../daemon/helper-watch.ts";
import { labelsOf, nameOf } from "../daemon/labels.ts";
import { runScript } from "../network/scripts.ts";
import { ALL_CLOCKS, type ClockCalls } from "./protocol.ts";

const TRACING: Docker.HostConfig = {
  PidMode: "host",
  CapAdd: ["SYS_PTRACE"],
  SecurityOpt: ["apparmor=unconfined", "label=disable"],
};

/** Seconds of silence after which the helper counts as lost. Patching a process keeps it from its heartbeat. */
const PATIENCE = 60;

interface Order {
  readonly docker: Docker;
  readonly mark: string;
  /** The helper image. */
  readonly image: string;
  readonly nodes: readonly NodeId[];
  isRunning(node: NodeId): boolean;
}

export class ContainerClocks implements NodeClocks {
  readonly #watch = new HelperWatch();
  /** Resolves if the helper container is lost. */
  readonly lost: Promise<Loss> = this.#watch.lost;
  readonly #order: Order;
  #streams: Duplex | undefined;
  #channel!: Channel<ClockCalls>;
  #remarks: readonly string[] = [];

  constructor(order: Order) {
    this.#order = order;
  }

  volumeOf(node: NodeId): string {
    return `${nameOf(this.#order.mark)}.clock-${node}`;
  }

  /** Returns why only Node programs get a clock; undefined if all do. The caller must call `close`, even if this rejects. */
  async open(): Promise<string | undefined> {
    const { docker, mark, nodes } = this.#order;
    const volumes = Object.fromEntries(nodes.map((node) => [node, this.volumeOf(node)]));
    for (const Name of Object.values(volumes)) await docker.createVolume({ Name, Labels: labelsOf(mark) });
    let whyBlind: string | null = null;
    const { name, container } = await this.#start("clocks", TRACING).catch((error) => {
      if (statusOf(error) === undefined) throw error;
      whyBlind = `the daemon refuses a container with --pid host --cap-add SYS_PTRACE (${reasonOf(error)}): allow that`;
      return this.#start("node-clocks", {});
    });
    this.#streams = await runScript(docker, container, "cluster/docker/clock/main");
    this.#channel = new Channel(this.#streams, this.#streams);
    this.#channel.patience = PATIENCE;
    // The program shares the processes of the daemon's machine, so its streams may outlast its container.
    this.#watch.container(docker, name, container);
    void this.#channel.lost.then(() => this.#watch.lose(name));
    void this.lost.then(() => this.#channel.close(`the helper container ${name} was lost`));
    return (await this.#channel.call("open", volumes, whyBlind)) ?? undefined;
  }

  jump(node: NodeId, by: Nanos): Promise<Json> {
    return this.#act("jump", node, by);
  }

  drift(node: NodeId, rate: number): Promise<Json> {
    return this.#act("drift", node, rate);
  }

  reset(node: NodeId): Promise<Json> {
    return this.#act("reset", node);
  }

  async offset(node: NodeId): Promise<Nanos> {
    return Number(await this.#act("offset", node));
  }

  async started(node: NodeId): Promise<void> {
    await this.#act("started", node);
  }

  /** The daemon pauses by cgroup, which the helper's signals do not disturb. */
  exclusively<T>(_node: NodeId, work: () => Promise<T>): Promise<T> {
    return work();
  }

  remarks(): readonly string[] {
    return this.#remarks;
  }

  /** The reaper removes the container and the volumes. */
  close(): void {
    this.#watch.close();
    this.#channel?.close("the run is over");
    this.#streams?.destroy();
  }

  async #act(method: Parameters<ClockCalls["act"]>[0], node: NodeId, value = 0): Promise<Json> {
    const { result, remarks } = await this.#channel.call(
      "act",
      method,
      node,
      this.#order.isRunning(node),
      value,
    );
    this.#remarks = remarks;
    return result;
  }

  async #start(
    role: string,
    rights: Docker.HostConfig,
  ): Promise<{ name: string; container: Docker.Container }> {
    const { docker, mark, image, nodes } = this.#order;
    const Binds = nodes.map((node) => `${this.volumeOf(node)}:${ALL_CLOCKS}/${node}`);
    const name = `${nameOf(mark)}.${role}`;
    const container = await docker.createContainer({
      name,
      Image: image,
      Labels: labelsOf(mark, "service"),
      Entrypoint: ["sleep"],
      Cmd: ["infinity"],
      StopSignal: "SIGKILL",
      HostConfig: { ...rights, NetworkMode: "none", Binds },
    });
    await container.start();
    return { name, container };
  }
}
