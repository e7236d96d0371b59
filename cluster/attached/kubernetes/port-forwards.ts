/** Reaches pods without an agent. A `kubectl port-forward` ends with its pod, so the next connection starts another. */
import { once } from "node:events";
import net from "node:net";
import { LastingKubectl } from "./kubectl.ts";
import type { Pod } from "./pods.ts";
import type { StatefulSet } from "./stateful-set.ts";

interface Forward {
  readonly command: LastingKubectl;
  /** The container that it leads to. */
  readonly container: string | undefined;
  readonly port: Promise<number>;
}

export class PortForwards {
  /** The last message of each pod's latest forward that has ended by itself. */
  readonly failures = new Map<string, string>();
  readonly #set: StatefulSet;
  readonly #forwards = new Map<string, Forward>();
  #isClosed = false;

  constructor(set: StatefulSet) {
    this.#set = set;
  }

  async dial(pod: Pod): Promise<net.Socket> {
    if (this.#isClosed) throw new Error("the run has ended");
    const known = this.#forwards.get(pod.name);
    const { port } = known !== undefined && known.container === pod.running ? known : this.#start(pod);
    const socket = net.connect({ host: "127.0.0.1", port: await port, noDelay: true, allowHalfOpen: true });
    await once(socket, "connect");
    return socket;
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await Promise.all([...this.#forwards.values()].map(({ command }) => command.close()));
  }

  #start({ name, running }: Pod): Forward {
    void this.#forwards.get(name)?.command.close();
    const words = ["port-forward", `pod/${name}`, `:${this.#set.port}`, "--address=127.0.0.1"];
    let command!: LastingKubectl;
    const port = new Promise<number>((resolve, reject) => {
      command = new LastingKubectl(this.#set, words, (line) => {
        const [, local] = /^Forwarding from 127\.0\.0\.1:(\d+)/.exec(line) ?? [];
        if (local !== undefined) resolve(Number(local));
      });
      // The last message of kubectl is the same for every error in the pod.
      let refusal: string | undefined;
      command.child.stderr.on("data", (bytes: Buffer) => {
        if (bytes.includes("connect: connection refused"))
          refusal = "the pod's localhost refused the connection";
      });
      void command.ended.then((message) => {
        const why = refusal ?? message;
        reject(new Error(`kubectl port-forward ended: ${why}`));
        if (this.#forwards.get(name)?.command !== command) return;
        this.#forwards.delete(name);
        this.failures.set(name, `kubectl port-forward ended: ${why}`);
      });
    });
    const forward = { command, container: running, port };
    this.#forwards.set(name, forward);
    return forward;
  }
}
