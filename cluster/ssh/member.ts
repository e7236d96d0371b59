/** A node on a host, as the tester sees it. Its log arrives here as it is written. */
import fs from "node:fs";
import type { Json, NodeId } from "../../core/history/op.ts";
import { unlessDiskFull } from "../full-disk.ts";
import type { Member, MemberOptions } from "../real/machines.ts";
import type { Launch, MemberSpec } from "../services/launch.ts";
import type { Translation } from "./files.ts";
import type { Host } from "./hosts.ts";

export class RemoteMember implements Member {
  /** As the host has last reported it. */
  state: Member["state"] = "dead";
  readonly pid = undefined;
  readonly #node: NodeId;
  readonly #host: Host;
  readonly #translation: Translation;
  readonly #options: MemberOptions & { launch(spec: MemberSpec): Launch };

  constructor(
    node: NodeId,
    host: Host,
    translation: Translation,
    options: MemberOptions & { launch(spec: MemberSpec): Launch },
  ) {
    this.#node = node;
    this.#host = host;
    this.#translation = translation;
    this.#options = options;
  }

  log(bytes: Buffer): void {
    unlessDiskFull(() => fs.appendFileSync(this.#options.log, bytes));
  }

  ended(how: number | string): void {
    this.state = "dead";
    this.#options.ended(how);
  }

  async start(spec: MemberSpec): Promise<Json> {
    const launch = this.#translation.launch(this.#options.launch(spec));
    if (this.state === "dead") this.state = "running";
    return this.#host.channel.call("start", spec, launch);
  }

  exec(command: readonly string[], timeoutMs: number): Promise<void> {
    return this.#host.channel.call("exec", this.#node, this.#translation.command(command), timeoutMs);
  }

  assertions(): Promise<string> {
    return this.#host.channel.call("assertions", this.#node);
  }

  journal(): Promise<string> {
    return this.#host.channel.call("journal", this.#node);
  }

  /** A host that is lost kills its nodes itself. */
  kill(): Promise<Json> {
    const { channel } = this.#host;
    return channel.call("signal", this.#node, "kill").catch((error: unknown) => {
      if (channel.isOpen) throw error;
      return "its host is lost";
    });
  }

  stop(): Promise<Json> {
    return this.#host.channel.call("signal", this.#node, "stop");
  }

  pause(): Promise<Json> {
    return this.#host.channel.call("signal", this.#node, "pause");
  }

  resume(): Promise<Json> {
    return this.#host.channel.call("signal", this.#node, "resume");
  }
}
