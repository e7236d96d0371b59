/** The tester's side of the agents: one on each machine that runs a pod under test. */
import fs from "node:fs";
import { UsageError } from "../../../core/usage-error.ts";
import { digestOf } from "../../digest.ts";
import { program } from "../../installation.ts";
import { Channel } from "../../real/channel.ts";
import { Connections } from "../../real/network/tunnel/connections.ts";
import type { AgentCalls } from "./agent/protocol.ts";
import { AGENT, agentPod, FINALIZER, RELAY, remedyFor, runJob } from "./agent-job.ts";
import { LastingKubectl } from "./kubectl.ts";
import { hasRival, rivalError } from "./leftovers.ts";
import type { Pod, Pods } from "./pods.ts";
import type { AgentSetting, StatefulSet } from "./stateful-set.ts";
import { whyLost } from "./suspension.ts";

export interface Agent {
  readonly channel: Channel<AgentCalls>;
  readonly connections: Connections;
  readonly hasClocks: boolean;
  readonly relay: LastingKubectl;
}

export interface Mission {
  readonly set: StatefulSet;
  readonly setting: AgentSetting;
  readonly mark: string;
  readonly patienceMs: number;
}

export class Agents {
  /** Why the first agent has failed during the run. */
  failure: string | undefined;
  /** Resolves when an agent has failed. */
  readonly failed: Promise<undefined>;
  readonly #mission: Mission;
  readonly #pods: Pods;
  readonly #agents = new Map<string, Promise<Agent>>();
  /** The machines whose agents have begun to work. */
  readonly #started = new Set<string>();
  #fail = (_why: string): void => {};
  #isClosed = false;

  constructor(mission: Mission, pods: Pods) {
    this.#mission = mission;
    this.#pods = pods;
    this.failed = new Promise((resolve) => {
      this.#fail = (why) => {
        this.failure ??= why;
        resolve(undefined);
      };
    });
  }

  /** Whether the pod's machine has an agent that has started. */
  covers({ machine = "" }: Pod): boolean {
    return this.#started.has(machine);
  }

  /** The agent on the machine of a scheduled pod. It is started if there is none. Rejects with UsageError. */
  of({ machine = "" }: Pod): Promise<Agent> {
    if (!this.#agents.has(machine)) {
      if (this.#isClosed) return Promise.reject(new UsageError("the run has ended"));
      // The API refuses a second Job of this name, so two runs that start together cannot both begin.
      const agent = this.#start(machine, `${AGENT}-${digestOf(this.#mission.set.uid + machine, 12)}`);
      this.#agents.set(machine, agent);
      void agent
        .then(
          ({ channel }) => whyLost(machine, channel.lost),
          ({ message }: Error) => message,
        )
        .then((why) => this.#isClosed || this.#fail(why));
    }
    return this.#agents.get(machine) as Promise<Agent>;
  }

  /**
   * Returns what could not be healed. A lost agent may have been killed, so a new one heals what that one has left, unless
   * the agent of a later run does that.
   */
  async close(): Promise<string[]> {
    const { set, setting, mark } = this.#mission;
    this.#isClosed = true;
    const close = async ([machine, started]: readonly [string, Promise<Agent>]): Promise<
      readonly string[]
    > => {
      const agent = await started.catch(() => undefined);
      if (agent === undefined) return [];
      return end(agent)
        .catch(async () => ((await hasRival(set, setting, mark)) ? [] : end(await this.#start(machine))))
        .catch(({ message }: Error) => [`faults may still be in force on machine ${machine}: ${message}`]);
    };
    return (await Promise.all([...this.#agents].map(close))).flat();
  }

  async #start(machine: string, job?: string): Promise<Agent> {
    const { set, setting, mark, patienceMs } = this.#mission;
    const refuse = (reason: string): never => {
      throw new UsageError(
        `kubernetes: the agent cannot work on machine ${machine}: ${reason}; ${remedyFor(reason, setting)}`,
      );
    };
    const name = await runJob(set, setting, mark, agentPod(setting, machine), patienceMs, job).catch(
      ({ message }: Error) => {
        if (job !== undefined && /already exists/.test(message)) throw rivalError(set, setting, job);
        return refuse(message);
      },
    );
    const relay = new LastingKubectl(setting, ["exec", "--stdin", name, "--", "node", "-e", RELAY]);
    const { stdin, stdout } = relay.child;
    stdin.write(`${fs.readFileSync(program("cluster/attached/kubernetes/agent/main"), "base64")}\n`);
    const channel = new Channel<AgentCalls>(stdout, stdin);
    const connections = new Connections(channel.stream());
    const own = set.pods.flatMap((each) => {
      const pod = this.#pods.get(each);
      return pod?.machine === machine && pod.running && !pod.isDeleted
        ? { name: each, uid: pod.uid, container: pod.running }
        : [];
    });
    try {
      const hasClocks = await channel.call("open", set.namespace, FINALIZER + mark, own);
      this.#started.add(machine);
      return { channel, hasClocks, relay, connections };
    } catch (error) {
      const wasHeard = channel.isOpen;
      const message = await hangUp({ channel, relay });
      return refuse((wasHeard ? "" : message) || (error as Error).message);
    }
  }
}

async function end(agent: Agent): Promise<readonly string[]> {
  return agent.channel.call("close").finally(() => hangUp(agent));
}

function hangUp({ channel, relay }: Pick<Agent, "channel" | "relay">): Promise<string> {
  channel.close("the run has ended");
  relay.child.kill();
  return relay.close();
}
