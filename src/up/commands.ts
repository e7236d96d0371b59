/** The commands for a cluster that is up. Its own terminal and its socket both pass their words to `Commands`. */
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { NodeLog } from "../../cluster/real/nodes/node-log.ts";
import type { Json } from "../../core/history/op.ts";
import { nearNames } from "../../core/plan/names.ts";
import { type HeldCluster, SERVICE_WAIT } from "../../core/runner/held.ts";
import { seconds } from "../../core/runtime/runtime.ts";
import type { Step } from "../../core/script/steps.ts";
import { UsageError } from "../../core/usage-error.ts";
import { faultsFor, type Registry, systemOf } from "../registry.ts";
import { parseSettings } from "../settings/text.ts";
import { faultOf, faultsOf } from "./cluster.ts";
import { evidenceLines, labelled, stateLines, statusLines } from "./lines.ts";
import { USAGE } from "./usage.ts";

const LOG_LINES = 20;
const FOLLOW_MS = 200;
const VERBS = ["fault", "heal", "status", "logs", "down", "help"];

/** Whoever has given a command. The signal ends the following of a log. */
export interface Caller {
  print(line: string): void;
  readonly signal: AbortSignal;
}

export class Commands {
  readonly #held: HeldCluster;
  readonly #registry: Registry;
  readonly #down: () => void;
  /** Faults and heals wait for each other, like the steps of a script. */
  #last: Promise<unknown> = Promise.resolve();

  constructor(held: HeldCluster, registry: Registry, down: () => void) {
    [this.#held, this.#registry, this.#down] = [held, registry, down];
  }

  /** Rejects with UsageError if the command is wrong, or has failed. */
  async perform([verb = "help", ...words]: readonly string[], caller: Caller): Promise<void> {
    const print = (lines: readonly string[]): void => lines.forEach(caller.print);
    const atMost = (count: number, given = words): void => {
      if (given.length > count)
        throw new UsageError(`${verb}: ${given[count]} is one word too many; see help`);
    };
    if (verb === "heal") {
      atMost(1);
      return this.#inTurn(() => this.#heal(words[0] ?? "all", print));
    }
    if (verb === "logs") {
      const names = words.filter((word) => word !== "--follow");
      atMost(1, names);
      return this.#logs(names[0], names.length < words.length, caller);
    }
    if (verb === "fault" || !VERBS.includes(verb)) {
      const step = this.#stepOf(verb === "fault" ? words : [verb, ...words]);
      return this.#inTurn(() => this.#inject(step, print));
    }
    atMost(0);
    if (verb === "down") return this.#down();
    if (verb === "status") return print(await statusLines(this.#held));
    print([...USAGE, ...labelled("Faults", faultsOf(this.#held, this.#registry).join(", "))]);
  }

  #inTurn(action: () => Promise<void>): Promise<void> {
    const done = this.#last.then(action);
    this.#last = done.catch(() => {});
    return done;
  }

  #stepOf([fault = "", ...words]: readonly string[]): Step {
    const [held, registry] = [this.#held, this.#registry];
    if (faultsFor(systemOf(held.plan, registry), registry).every(({ name }) => name !== fault)) {
      const faults = faultsOf(held, registry);
      const near = nearNames(fault, [...VERBS, ...faults]);
      const choices = `the commands are ${VERBS.join(", ")}, and the faults are ${faults.join(", ")}`;
      throw new UsageError(
        `${fault === "" ? "name a fault" : `no command or fault is called ${fault}`}; ${near.length > 0 ? `did you mean ${near.join(" or ")}?` : choices}`,
      );
    }
    const [target, other] = words.filter((word) => !word.includes("="));
    if (other !== undefined)
      throw new UsageError(
        `${fault} takes one target; join nodes by commas, as in ${fault} ${target},${other}`,
      );
    const value = words.flatMap((word) => {
      const [, field, text = ""] = /^(.*?)=(.*)$/s.exec(word) ?? [];
      return field === undefined ? [] : [[field, parseSettings(text, field, `${text} is not a value`)]];
    });
    return {
      fault,
      ...(target !== undefined && { target }),
      ...(value.length > 0 && { value: Object.fromEntries(value) as Json }),
    };
  }

  async #inject(step: Step, print: (lines: readonly string[]) => void): Promise<void> {
    const held = this.#held;
    const span = await held.inject(faultOf(step, held, this.#registry), step);
    print(evidenceLines("Injected", span, span.did, held.nodes));
    await held.awaitLeader();
    print(await stateLines(held));
  }

  async #heal(name: string, print: (lines: readonly string[]) => void): Promise<void> {
    const held = this.#held;
    const names = [...new Set(held.faultsInForce.map(({ fault }) => fault))];
    if (name !== "all" && !names.includes(name))
      throw new UsageError(
        `heal: no fault ${name} is in force; ${names.length > 0 ? `name ${names.join(" or ")}, or none` : "there is nothing to heal"}`,
      );
    const healed = await held.heal(name);
    print(healed.flatMap((span) => evidenceLines("Healed", span, span.healed, held.nodes)));
    if (healed.length === 0) print(labelled("Healed", "nothing, since no fault was in force"));
    const time = await held.timeToServe();
    if (time === undefined) await held.awaitLeader();
    else
      print(
        labelled(
          "Serving",
          time === null
            ? `not all nodes within ${seconds(SERVICE_WAIT, 0)}`
            : `all nodes, after ${seconds(time, 1)}`,
        ),
      );
    print(await stateLines(held));
  }

  async #logs(node: string | undefined, follows: boolean, { print, signal }: Caller): Promise<void> {
    const { nodes, exposed } = this.#held;
    if (node === undefined || !nodes.includes(node))
      throw new UsageError(
        `logs: ${node === undefined ? "name a node" : `no node is called ${node}`}; there are ${nodes.join(", ")}`,
      );
    const log = new NodeLog(join(exposed.logs, `${node}.log`));
    for (const line of log.newLines().slice(-LOG_LINES)) print(line);
    while (follows && !signal.aborted) {
      for (const line of log.newLines()) print(line);
      await delay(FOLLOW_MS);
    }
  }
}
