/**
 * The reaper of an attached run: a process of its own, which runs all of the user's commands. It therefore knows what is
 * in force whenever the tester ends or dies, and then heals that and removes the run's namespace.
 */
import { setTimeout as sleep } from "node:timers/promises";
import { stripVTControlCharacters } from "node:util";
import { isKept } from "../real/host/mark.ts";
import type { Attached } from "./attachment.ts";
import { type Claim, claims, clusterOf, removeClaim, writeClaim } from "./claims.ts";
import { CLEANUP, type Command, filled, lineOf } from "./commands.ts";
import type { Tenancy } from "./definition.ts";
import { execute } from "./execute.ts";
import { removeOwn } from "./kubernetes/leftovers.ts";
import { reaching } from "./kubernetes/reach.ts";
import { Redactor } from "./secrets.ts";
import { type Address, endpointOf } from "./targets.ts";

interface Charge {
  readonly attached: Attached;
  /** The name of the system's tenancy. */
  readonly tenancy: string | undefined;
  readonly mark: string;
  readonly isExclusive: boolean;
}

/** A command, and what messages call it: "kill n2". */
export interface Labelled {
  readonly label: string;
  readonly command: Command;
}

/**
 * Consecutive orders of one `group` run at the same time, except that those for one `node` keep their order. Any other
 * order waits for all orders before it.
 */
interface Grouped {
  readonly group?: string | undefined;
  readonly node?: string | undefined;
}

export type Order = Grouped & Task;

type Task =
  /** The reply comes when no other run blocks this one. */
  | { readonly kind: "begin"; readonly charge: Charge }
  /** Clients may write from now on. */
  | { readonly kind: "use" }
  | { readonly kind: "inject"; readonly fault: Labelled; readonly heal: Labelled | undefined }
  | { readonly kind: "heal"; readonly label: string }
  | { readonly kind: "confirm"; readonly check: Labelled }
  /** These nodes may be no members now. */
  | { readonly kind: "absent"; readonly nodes: readonly string[] }
  | { readonly kind: "end" };

/** What has failed, in sentences that may be stored. */
export type Reply = readonly string[];

const RETRY_MS = 500;
const HEAL_ATTEMPTS = 3;
const REQUEST_MS = 5_000;
/** How long an interrupted tester is kept waiting for the removal. */
const INTERRUPTED_MS = 10_000;
const SHOWN_LINES = 5;

/** The main function of the reaper's process. */
export function serveAsReaper(tenancies: readonly Tenancy[]): void {
  let reaper: Reaper | undefined;
  let turn: Promise<unknown> = Promise.resolve();
  /** The group of the last order, and when the orders of that group may start. */
  let last: { readonly group: string | undefined; readonly start: Promise<unknown> } | undefined;
  /** The last order of that group for each node. */
  const ofNodes = new Map<string | undefined, Promise<unknown>>();
  const inTurn = (step: () => Promise<unknown>): void => {
    turn = turn.then(step);
  };
  // Neither a closed terminal nor a driver's stray error may keep it from healing.
  process.on("uncaughtException", () => {});
  process.on("message", (order: Order) => {
    if (order.kind === "begin") reaper = new Reaper(order.charge, tenancies);
    const { group, node } = order;
    if (group === undefined || group !== last?.group) {
      last = { group, start: turn };
      ofNodes.clear();
    }
    const reply = (ofNodes.get(node) ?? last.start).then(() => reaper?.obey(order));
    ofNodes.set(node, reply);
    inTurn(async () => process.send?.((await reply) ?? [], undefined, undefined, () => {}));
  });
  process.on("SIGTERM", () => {
    reaper?.abandon();
    inTurn(async () => reaper?.settle());
  });
  process.on("disconnect", () => {
    reaper?.abandon();
    inTurn(async () => {
      await reaper?.end();
      process.exit();
    });
  });
}

class Reaper {
  readonly #attached: Attached;
  readonly #tenancy: Tenancy | undefined;
  readonly #claim: Claim;
  readonly #redactor: Redactor;
  /** The heal of each active fault, by label. */
  readonly #heals = new Map<string, Labelled>();
  readonly #said = new Set<string>();
  #absent: readonly string[] = [];
  #isUsed = false;
  #isAbandoned = false;
  #hasEnded = false;

  constructor({ attached, tenancy, mark, isExclusive }: Charge, tenancies: readonly Tenancy[]) {
    const { prefix, secrets } = attached;
    this.#attached = attached;
    this.#tenancy = tenancies.find(({ name }) => name === tenancy);
    const cluster = clusterOf(attached);
    this.#claim = { mark, prefix, cluster, isExclusive, reaper: process.pid, tester: process.ppid };
    this.#redactor = new Redactor(secrets);
  }

  async obey(order: Order): Promise<Reply> {
    if (this.#isAbandoned) return ["the run was interrupted"];
    if (order.kind === "inject") return this.#inject(order.fault, order.heal);
    if (order.kind === "heal") return this.#heal(order.label);
    if (order.kind === "confirm") return [(await this.#run(order.check)) ?? []].flat();
    if (order.kind === "end") return this.end();
    if (order.kind === "begin") await this.#awaitTurn();
    else if (order.kind === "absent") this.#absent = order.nodes;
    else this.#isUsed = true;
    return [];
  }

  /** Ignores all further orders. */
  abandon(): void {
    this.#isAbandoned = true;
  }

  /** For a tester that waits to exit. Its clients may still write or hold locks, so `end` follows when it is gone. */
  async settle(): Promise<void> {
    if (this.#hasEnded) return;
    await this.#healAll();
    if (this.#isUsed) await this.#remove(this.#claim, INTERRUPTED_MS);
    writeClaim({ ...this.#claim, tester: undefined });
  }

  async end(): Promise<Reply> {
    if (this.#hasEnded) return [];
    this.#hasEnded = true;
    const failures = await this.#healAll();
    failures.push(...this.#absent.map((node) => `${node} may still be removed; add it to the cluster again`));
    if (!this.#isUsed) removeClaim(this.#claim);
    const abandoned = this.#others().filter(({ mark }) => !isKept(mark));
    for (const claim of this.#isUsed ? [this.#claim, ...abandoned] : []) {
      const failure = await this.#remove(claim, claim === this.#claim ? this.#attached.patienceMs : 0);
      if (failure === undefined) removeClaim(claim);
      else
        failures.push(`${claim.prefix}${claim.mark} was not removed (${failure}); the next run tries again`);
    }
    if (this.#isAbandoned) for (const failure of failures) this.#say(failure);
    return failures;
  }

  #others(): Claim[] {
    return claims().filter(
      ({ cluster, mark }) => cluster === this.#claim.cluster && mark !== this.#claim.mark,
    );
  }

  async #awaitTurn(): Promise<void> {
    for (let attempt = 0; !this.#isAbandoned; attempt++) {
      writeClaim(this.#claim);
      const rivals = this.#others().filter(({ isExclusive }) => isExclusive || this.#claim.isExclusive);
      if (!rivals.some(({ mark }) => isKept(mark))) return;
      removeClaim(this.#claim);
      if (attempt === 5) this.#say("waiting for another run on this machine, which uses the same endpoints");
      await sleep(RETRY_MS * (1 + Math.random()));
    }
  }

  async #inject(fault: Labelled, heal: Labelled | undefined): Promise<Reply> {
    const failure = await this.#run(fault);
    if (failure === undefined && heal !== undefined) this.#heals.set(fault.label, heal);
    // The failed command may have had a partial effect, so it is healed. If it had none, the heal may fail too.
    else if (heal !== undefined) await execute(heal.command, this.#attached.patienceMs);
    return failure === undefined ? [] : [failure];
  }

  async #heal(label: string): Promise<Reply> {
    const heal = this.#heals.get(label);
    const failure = heal && (await this.#run(heal));
    if (failure !== undefined) return [failure];
    this.#heals.delete(label);
    return [];
  }

  async #healAll(): Promise<string[]> {
    for (let attempt = 0; attempt < HEAL_ATTEMPTS && this.#heals.size > 0; attempt++) {
      if (attempt > 0) await sleep(RETRY_MS);
      for (const label of [...this.#heals.keys()].reverse())
        if ((await this.#heal(label)).length === 0 && this.#isAbandoned) this.#say(`healed ${label}`);
    }
    const { kubernetes: set } = this.#attached;
    return [
      ...[...this.#heals].map(([label, heal]) => `${label} is still in force, since ${heal.label} fails`),
      ...(set?.agent === undefined ? [] : await removeOwn(set, set.agent, this.#claim.mark)),
    ];
  }

  /** Undefined once the namespace is gone, else the last reason why it is not. */
  async #remove({ prefix, mark }: Claim, patienceMs: number): Promise<string | undefined> {
    const { targets, commands, kubernetes } = this.#attached;
    const [namespace, cleanup, tenancy] = [prefix + mark, commands[CLEANUP], this.#tenancy];
    const remove = async (fronts: readonly Address[] = []): Promise<void> =>
      tenancy?.remove(
        targets.map((target, i) => endpointOf(target, namespace, fronts[i])),
        REQUEST_MS,
      );
    for (const deadline = Date.now() + patienceMs; ; await sleep(RETRY_MS)) {
      try {
        await (kubernetes && tenancy ? reaching(kubernetes, remove) : remove());
        break;
      } catch (error) {
        if (Date.now() >= deadline) return this.#redactor.text((error as Error).message);
      }
    }
    return cleanup && this.#run({ label: CLEANUP, command: filled(cleanup, namespace) });
  }

  /** A command's text and output may hold undeclared secrets, so only the terminal gets them. */
  async #run({ label, command }: Labelled): Promise<string | undefined> {
    const failure = await execute(command, this.#attached.patienceMs);
    if (failure === undefined) return undefined;
    const sentence = `the command ${label} ${failure.how}`;
    const lines = this.#redactor.text(failure.output).split("\n").filter(Boolean).slice(-SHOWN_LINES);
    this.#say([`${sentence}: ${this.#redactor.text(lineOf(command))}`, ...lines].join("\n  "));
    return sentence;
  }

  #say(text: string): void {
    const printable = stripVTControlCharacters(text).replace(/[^\P{C}\n]/gu, " ");
    const clear = process.stderr.isTTY ? "\r\x1b[J" : "";
    if (!this.#said.has(text)) process.stderr.write(`${clear}faultline: ${printable}\n`);
    this.#said.add(text);
  }
}
