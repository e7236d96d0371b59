/** A cluster of real members, and what can be done to it. */
import { execFile } from "node:child_process";
import fs from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import type {
  Abilities,
  Ability,
  Clocks,
  Cluster,
  DiskFault,
  Disks,
  Lag,
  LinkHandle,
  Links,
  Members,
  Power,
  Recovery,
} from "../../core/cluster.ts";
import type { Json, Nanos, NodeId } from "../../core/history/op.ts";
import type { Plan } from "../../core/plan.ts";
import type { NodeEnd } from "../../core/result.ts";
import { MILLISECOND, SECOND } from "../../core/runtime/runtime.ts";
import type { ServedDisks } from "../fuse/disks.ts";
import { ProcessClocks } from "./clocks.ts";
import type { Machines, Member, Outage } from "./machines.ts";
import { environmentOf } from "./mark.ts";
import type { RealRuntime } from "./runtime.ts";
import type { Control, MemberSpec, Membership, System } from "./system.ts";

/** How long the tester's own requests wait for an answer. */
const OWN_TIMEOUT: Nanos = 2 * SECOND;
/** The same for a question that many members are asked, some of whom may be gone. */
const GLANCE: Nanos = SECOND;
const PROBE_PAUSE: Nanos = 100 * MILLISECOND;
/** Until a new cluster has to serve. Machines that test are slow. */
const BOOT_LIMIT: Nanos = 120 * SECOND;
/** Election timeouts that a removed member is left running. */
const FAREWELL = 3;
/** Until a learner has to be up and in sync. */
const PROMOTION_LIMIT: Nanos = 30 * SECOND;
/** Until a member has written its store anew. */
const DEFRAGMENTATION_LIMIT: Nanos = 30 * SECOND;
/** What a disk did to a member that then gives up. */
const DISK_ERRORS: readonly string[] = ["errors", "full", "syncErrors"];
/** What a fault is told that aimed at a node of the core. */
const SPARED = "spared: it belongs to the core that has to recover";
/** Characters of a log line that are worth repeating. */
const QUOTED = 300;

/** A place in the cluster, and who has it. */
interface Seat {
  readonly member: Member;
  /** What it has logged so far, in all its lives. */
  readonly log: string;
  spec: MemberSpec;
  /** Its removal was asked for, and may happen or have happened. */
  leaving: boolean;
  /** Added without a vote, and not known to have got one. */
  learning: boolean;
  /** Whoever comes next is a new member, with an empty disk. */
  vacant: boolean;
  /** Nobody hears anything from a machine without power. */
  silence: LinkHandle | undefined;
  /** Whether the member can have felt that its disk was spoilt: until that is healed, or until it gets another disk. */
  disk: "sound" | "spoilt" | "rotten";
  readonly lives: Life[];
}

/** From one start of a member to the next. */
interface Life {
  /** Where its part of the log begins. */
  readonly logged: number;
  /** It may have given up for good reason: its disk was not sound, it was taken out, or it found none of the others. */
  excused: boolean;
}

export interface ClusterOptions<Api> {
  readonly plan: Plan;
  readonly nodes: readonly NodeId[];
  readonly system: System<Api>;
  readonly machines: Machines;
  readonly runtime: RealRuntime;
  /** Why something cannot be done here; undefined if it can. */
  readonly lacks: (ability: Ability) => string | undefined;
  /** Where each member's log goes, as NODE.log. */
  readonly logs: string;
}

export class RealCluster<Api> implements Cluster<Api> {
  readonly nodes: readonly NodeId[];
  readonly can: Abilities;
  readonly nodeEnds: NodeEnd[] = [];
  readonly #options: ClusterOptions<Api>;
  readonly #seats = new Map<NodeId, Seat>();
  readonly #clocks: ProcessClocks;
  /** Nodes that no fault may touch: those that have to recover. */
  readonly #core = new Set<NodeId>();
  /** All faults of links there have been. To heal one twice does nothing. */
  readonly #spoils: LinkHandle[] = [];
  /** Isolates the core from the others. */
  #moat: LinkHandle | undefined;
  #stopped = false;

  constructor(options: ClusterOptions<Api>) {
    this.#options = options;
    this.nodes = options.nodes;
    const { machines } = options;
    const peers = this.nodes.map((name) => ({ name, address: machines.address(name) }));
    for (const peer of peers) {
      const { name } = peer;
      const spec = {
        ...peer,
        directory: machines.directory(name),
        cluster: peers,
        founding: true,
      };
      const log = join(options.logs, `${name}.log`);
      const member = machines.member(name, { log, ended: (how) => this.#ended(name, how) });
      this.#seats.set(name, {
        member,
        log,
        spec,
        leaving: false,
        learning: false,
        vacant: false,
        silence: undefined,
        disk: "sound",
        lives: [],
      });
    }
    this.#clocks = new ProcessClocks(options.runtime, (node) => this.#seat(node).member.pid);
    this.can = this.#abilities();
  }

  /** Starts every member, and waits until all serve. Rejects if one ends instead, or it takes too long. */
  async boot(): Promise<void> {
    await Promise.all(this.nodes.map((node) => this.#start(node)));
    const deadline = this.#now() + BOOT_LIMIT;
    await Promise.all(
      this.nodes.map(async (node) => {
        while (!(await this.#serves(node))) {
          const [end] = this.nodeEnds;
          if (end !== undefined) throw new Error(`${end.node} did not come up: ${end.reason}`);
          if (this.#now() > deadline)
            throw new Error(
              `${node} does not serve after ${BOOT_LIMIT / SECOND} s: ${this.#lastWords(node)}`,
            );
          await this.#sleep(PROBE_PAUSE);
        }
      }),
    );
  }

  api(node: NodeId): Api {
    return this.#options.system.api(this.#reach(node), Math.round(this.#options.plan.timeout * SECOND));
  }

  /** Busy members answer late, and an election takes its time: faults that look for a leader shall find one. */
  async leaders(): Promise<readonly NodeId[]> {
    const { system, plan } = this.#options;
    const deadline = this.#now() + system.electionTimeout(plan);
    for (;;) {
      const leading = await this.#leading();
      if (leading.length > 0 || this.#running().length === 0 || this.#now() > deadline) return leading;
      await this.#sleep(PROBE_PAUSE);
    }
  }

  /** Who says now that it leads, newest term first. */
  async #leading(): Promise<readonly NodeId[]> {
    const terms = await Promise.all(
      this.#running().map(async (node) => {
        const term = await this.#with(node, GLANCE, (control) => control.leads()).catch(() => undefined);
        return { node, term };
      }),
    );
    const leading = terms.filter(({ term }) => term !== undefined);
    return leading.sort((a, b) => (b.term ?? 0) - (a.term ?? 0)).map(({ node }) => node);
  }

  async ready(nodes: readonly NodeId[]): Promise<void> {
    await Promise.all(
      nodes.map(async (node) => {
        while (!(await this.#serves(node))) await this.#sleep(PROBE_PAUSE);
      }),
    );
  }

  /** Ends the members for good, and the time of whoever would go on with them. */
  async stop(): Promise<void> {
    this.#stopped = true;
    this.#options.runtime.stop();
    this.#clocks.close();
    await Promise.all([...this.#seats.values()].map(({ member }) => member.kill()));
  }

  /** Copies the members' data into a directory. They have to be dead. */
  async keepData(directory: string): Promise<void> {
    for (const node of this.nodes) await this.#options.machines.storage(node).keep(join(directory, node));
  }

  /** Every line that a member has logged in lives that need no excuse. */
  *logged(): Generator<{ readonly node: NodeId; readonly line: string }> {
    for (const node of this.nodes) {
      const { lives } = this.#seat(node);
      for (const [i, { logged, excused }] of lives.entries())
        if (!excused)
          for (const line of this.#linesOf(node, logged, lives[i + 1]?.logged)) yield { node, line };
    }
  }

  #now(): Nanos {
    return this.#options.runtime.clock.monotonic();
  }

  #sleep(delay: Nanos): Promise<void> {
    return new Promise((resolve) => {
      this.#options.runtime.timer(delay, resolve);
    });
  }

  #seat(node: NodeId): Seat {
    const seat = this.#seats.get(node);
    if (seat === undefined) throw new Error(`no node is called ${node}`);
    return seat;
  }

  #address(node: NodeId): string {
    return this.#seat(node).spec.address;
  }

  /** The same for the tester. */
  #reach(node: NodeId): string {
    return this.#options.machines.reach?.(node) ?? this.#address(node);
  }

  #running(): NodeId[] {
    return this.nodes.filter((node) => this.#seat(node).member.state === "running");
  }

  async #start(node: NodeId): Promise<Json> {
    const seat = this.#seat(node);
    await seat.silence?.heal();
    seat.silence = undefined;
    if (this.#stopped) throw new Error("the cluster has been stopped");
    this.#options.runtime.tell(node, "start", {});
    if (seat.member.state === "dead")
      seat.lives.push({
        logged: fs.statSync(seat.log, { throwIfNoEntry: false })?.size ?? 0,
        excused: seat.disk !== "sound" || seat.leaving,
      });
    const started = await seat.member.start(seat.spec);
    await this.#clocks.started(node);
    return started;
  }

  #ended(node: NodeId, how: number | string): void {
    const { system } = this.#options;
    const reason = `ended by itself (${how}): ${this.#lastWords(node)}`;
    const life = this.#seat(node).lives.at(-1);
    if (life !== undefined && this.#linesOf(node, life.logged).some((line) => system.abandoned?.(line)))
      life.excused = true;
    const kind = how === 0 || life?.excused === true ? "exit" : "crash";
    this.nodeEnds.push({ node, time: this.#now(), kind, reason });
  }

  /** What is wrong by the member's own log, or else the last it said. */
  #lastWords(node: NodeId): string {
    const lines = this.#linesOf(node);
    const found = lines.map((line) => this.#options.system.finding(line)).filter((one) => one !== undefined);
    return (found.at(-1) ?? lines.at(-1) ?? "it logged nothing").slice(0, QUOTED);
  }

  #linesOf(node: NodeId, from = 0, to?: number): string[] {
    const { log } = this.#seat(node);
    if (!fs.existsSync(log)) return [];
    return fs
      .readFileSync(log)
      .toString("utf8", from, to)
      .split("\n")
      .filter((line) => line !== "");
  }

  async #with<T>(node: NodeId, timeout: Nanos, ask: (control: Control) => Promise<T>): Promise<T> {
    const control = this.#options.system.control(this.#reach(node), timeout);
    try {
      return await ask(control);
    } finally {
      control.close();
    }
  }

  #serves(node: NodeId): Promise<boolean> {
    return this.#with(node, OWN_TIMEOUT, (control) => control.probe()).then(
      () => true,
      () => false,
    );
  }

  /** Asks members in turn, leaders first, until one answers. Rejects with the last refusal. */
  async #ask<T>(ask: (control: Control) => Promise<T>, except?: NodeId): Promise<T> {
    const leading = await this.#leading();
    const others = this.#running().filter((node) => !leading.includes(node));
    let refusal: unknown = new Error("no node is running");
    for (const node of [...leading, ...others]) {
      if (node === except) continue;
      try {
        return await this.#with(node, OWN_TIMEOUT, ask);
      } catch (error) {
        refusal = error;
      }
    }
    throw refusal;
  }

  /** Damages a node, unless it belongs to a core that must be left in peace. */
  async #strike(node: NodeId, what: string, damage: (member: Member) => Promise<Json>): Promise<Json> {
    if (this.#core.has(node)) return SPARED;
    this.#options.runtime.tell(node, what, {});
    return damage(this.#seat(node).member);
  }

  #abilities(): Abilities {
    const { system, machines } = this.#options;
    return {
      processes: {
        kill: (node) => this.#strike(node, "kill", (member) => member.kill()),
        stop: (node) => this.#strike(node, "stop", (member) => member.stop()),
        start: async (node) => {
          await this.#seat(node).member.resume();
          return this.#start(node);
        },
        pause: (node) => this.#strike(node, "pause", (member) => member.pause()),
        resume: (node) => this.#seat(node).member.resume(),
        state: (node) => this.#seat(node).member.state,
      },
      ...(machines.links === undefined ? {} : { links: this.#links(machines.links) }),
      ...(this.#options.lacks("packets") === undefined ? { packets: true } : {}),
      ...(machines.disks === undefined ? {} : { disks: this.#disks(machines.disks) }),
      ...(machines.outage === undefined || machines.disks === undefined
        ? {}
        : { power: this.#power(machines.outage, machines.disks) }),
      ...(this.#options.lacks("clocks") === undefined ? { clocks: this.#sparingClocks() } : {}),
      ...(system.can.includes("members") ? { members: this.#members() } : {}),
      ...(system.can.includes("admin")
        ? {
            admin: {
              compact: (keep) => this.#ask((control) => present(control.compact).call(control, keep)),
            },
          }
        : {}),
      ...(system.can.includes("maintenance")
        ? {
            maintenance: {
              defragment: (node) =>
                this.#with(node, DEFRAGMENTATION_LIMIT, (control) =>
                  present(control.defragment).call(control),
                ),
            },
          }
        : {}),
      ...(system.can.includes("logs") ? { logs: { lag: (node) => this.#lag(node) } } : {}),
      ...(system.can.includes("backups") ? { backups: { restore: () => this.#restore() } } : {}),
      recovery: this.#recovery(),
    };
  }

  #sparingClocks(): Clocks {
    const clocks = this.#clocks;
    return {
      jump: async (node, by) => (this.#core.has(node) ? SPARED : clocks.jump(node, by)),
      drift: async (node, rate) => (this.#core.has(node) ? SPARED : clocks.drift(node, rate)),
      reset: (node) => clocks.reset(node),
      offset: (node) => clocks.offset(node),
    };
  }

  #links(links: Links): Links {
    return {
      spoil: async (pairs, fault) => {
        const hit = pairs.filter(([from, to]) => !this.#core.has(from) || !this.#core.has(to));
        const spoil = await links.spoil(hit, fault);
        this.#spoils.push(spoil);
        return spoil;
      },
      reset: async (a, b) => (this.#core.has(a) && this.#core.has(b) ? SPARED : links.reset(a, b)),
      resetClients: async (node) => (this.#core.has(node) ? SPARED : links.resetClients(node)),
    };
  }

  #disks(disks: ServedDisks): Disks {
    return {
      spoil: (node, fault) =>
        this.#strike(node, "spoil disk", () => {
          this.#spoilt(this.#seat(node), fault);
          return disks.spoil(node, fault);
        }),
      heal: async (node) => {
        const effects = await disks.heal(node);
        await this.#diskHealed(node, effects);
        return effects;
      },
    };
  }

  #spoilt(seat: Seat, { kind }: DiskFault): void {
    // Nobody feels that a disk lies.
    if (kind === "lying-sync") return;
    if (seat.disk === "sound") seat.disk = "spoilt";
    if (kind === "bit-flip" || kind === "truncate") seat.disk = "rotten";
    this.#excuse(seat);
  }

  #excuse({ lives, member }: Seat): void {
    const life = lives.at(-1);
    if (life !== undefined && member.state !== "dead") life.excused = true;
  }

  /** A member that has met an error will end itself, perhaps seconds later: who starts it next must find it dead. */
  async #diskHealed(node: NodeId, effects: { readonly [effect: string]: number }): Promise<void> {
    const seat = this.#seat(node);
    if (seat.disk !== "spoilt") return;
    seat.disk = "sound";
    if (DISK_ERRORS.some((effect) => effect in effects)) await seat.member.kill();
  }

  #power(outage: Outage, disks: ServedDisks): Power {
    return {
      off: (node) =>
        this.#strike(node, "power off", async (member) => {
          const others = this.nodes.filter((other) => other !== node);
          const loss = await disks.powerFails(node);
          this.#seat(node).silence ??= await outage.silence(node, others);
          await disks.powerOff(node);
          const ended = await member.kill();
          await outage.hangUp(node);
          await disks.powerOn(node);
          return { ended, ...loss };
        }),
    };
  }

  #members(): Members {
    return {
      list: async () => {
        const members = await this.#list();
        const named = (learner: boolean) =>
          members.filter((member) => member.learner === learner).map(({ node }) => node);
        return { voters: named(false), learners: named(true) };
      },
      add: (node, learner) => this.#add(node, learner),
      remove: (node) => this.#remove(node),
      transferLeader: async (to) => {
        const known = (await this.#list()).find(({ node }) => node === to);
        if (known === undefined) throw new Error(`${to} is no member`);
        const [leader] = await this.leaders();
        if (leader === undefined) throw new Error("nobody leads");
        await this.#with(leader, OWN_TIMEOUT, (control) => membership(control).transferLeader(known.id));
        return { from: leader, to };
      },
    };
  }

  async #list(except?: NodeId) {
    const listed = await this.#ask((control) => membership(control).list(), except);
    return listed.map(({ id, address, learner }) => ({ id, learner, node: this.#nodeAt(address) }));
  }

  #nodeAt(address: string): NodeId {
    const found = this.nodes.find((node) => this.#address(node) === address);
    if (found === undefined) throw new Error(`a member at ${address} is none of ours`);
    return found;
  }

  async #remove(node: NodeId): Promise<Json> {
    const seat = this.#seat(node);
    const known = (await this.#list(node)).find((member) => member.node === node);
    seat.leaving = true;
    this.#excuse(seat);
    if (known !== undefined) await this.#ask((control) => membership(control).remove(known.id), node);
    seat.vacant = true;
    // One that has seen its own removal ends itself; others do not know, and disturb for a while.
    const { system, plan, runtime } = this.#options;
    runtime.timer(FAREWELL * system.electionTimeout(plan), () => {
      if (seat.vacant) void seat.member.kill();
    });
    return { member: known?.id ?? null };
  }

  /**
   * An earlier attempt may have gone through without an answer: the cluster's list decides. A removal that was asked
   * for may even come later, so it is brought to its end first; the new identity is beyond its reach.
   */
  async #add(node: NodeId, learner: boolean): Promise<Json> {
    const seat = this.#seat(node);
    const { address } = seat.spec;
    let members = await this.#list(node);
    if (seat.leaving && !seat.vacant) {
      await this.#remove(node);
      members = members.filter((member) => member.node !== node);
    }
    let known = members.find((member) => member.node === node);
    if (known === undefined) {
      seat.vacant = true;
      const id = await this.#ask((control) => membership(control).add(address, learner), node);
      known = { id, node, learner };
      seat.learning = learner;
      members = [...members, known];
    }
    if (seat.vacant) {
      await seat.member.kill();
      await this.#options.machines.storage(node).wipe();
      seat.disk = "sound";
      const cluster = members.map((member) => ({ name: member.node, address: this.#address(member.node) }));
      seat.spec = { ...seat.spec, cluster, founding: false };
      seat.vacant = false;
      seat.leaving = false;
    }
    await seat.member.resume();
    await this.#start(node);
    if (known.learner) await this.#promote(node, known.id);
    seat.learning = false;
    return { member: known.id };
  }

  #progress(node: NodeId): ReturnType<NonNullable<Control["progress"]>> {
    return this.#with(node, OWN_TIMEOUT, (control) => present(control.progress).call(control));
  }

  async #lag(node: NodeId): Promise<Lag> {
    const { system, plan } = this.#options;
    const [leader] = await this.leaders();
    if (leader === undefined) throw new Error("nobody leads");
    const [theirs, own] = await Promise.all([this.#progress(leader), this.#progress(node)]);
    const entries = Math.max(0, theirs.committed - own.committed);
    return { entries, dropped: Math.max(0, entries - present(system.keptEntries).call(system, plan)) };
  }

  async #restore(): Promise<Json> {
    if (this.#core.size > 0) return SPARED;
    const { machines, system, plan } = this.#options;
    const backups = present(system.backups).call(system, plan);
    const saved = join(machines.scratch, "saved");
    const alive = this.nodes.filter((node) => this.#seat(node).member.state !== "dead");
    let source: NodeId;
    try {
      source = await this.#leaveOne();
      await execute(backups.save(this.#reach(source), saved), machines.mark);
    } catch (error) {
      for (const node of alive) await this.#start(node);
      throw error;
    }
    const { size } = fs.statSync(saved);
    await this.#seat(source).member.kill();
    const cluster = this.nodes.map((name) => ({ name, address: this.#address(name) }));
    const restored = this.nodes.map(async (node) => {
      const seat = this.#seat(node);
      const fresh = join(machines.scratch, `restored-${node}`);
      seat.spec = { ...seat.spec, cluster, founding: true };
      await execute(backups.restore({ ...seat.spec, directory: fresh }, saved), machines.mark);
      await machines.disks?.endFaults(node);
      await machines.storage(node).replace(fresh);
      fs.rmSync(fresh, { recursive: true, force: true });
      seat.leaving = false;
      seat.learning = false;
      seat.vacant = false;
      seat.disk = "sound";
    });
    await Promise.all(restored);
    fs.rmSync(saved);
    await Promise.all(this.nodes.map((node) => this.#start(node)));
    return { source, bytes: size };
  }

  /**
   * Ends all members but one, whose state has all that was ever acknowledged. First those are ended without whom there
   * still is a quorum: after that nothing is agreed on without the leader. If it leads in the same term when the others
   * have ended, it has led all the while, and knows of everything.
   */
  async #leaveOne(): Promise<NodeId> {
    const voters = (await this.#list()).filter(({ learner }) => !learner).map(({ node }) => node);
    const [leader] = await this.leaders();
    if (leader === undefined) throw new Error("nobody leads");
    const followers = this.#running().filter((node) => node !== leader && voters.includes(node));
    const needed = followers.slice(0, Math.floor(voters.length / 2));
    const kill = (nodes: readonly NodeId[]) =>
      Promise.all(nodes.map((node) => this.#strike(node, "kill", (member) => member.kill())));
    await kill(this.nodes.filter((node) => node !== leader && !needed.includes(node)));
    const term = () => this.#with(leader, OWN_TIMEOUT, (control) => control.leads());
    const before = await term();
    await this.#with(leader, OWN_TIMEOUT, (control) => control.probe());
    await kill(needed);
    if (before === undefined || (await term()) !== before)
      throw new Error(`${leader} did not lead all the while`);
    for (;;) {
      const { committed, applied } = await this.#progress(leader);
      if (applied >= committed) return leader;
      await this.#sleep(PROBE_PAUSE);
    }
  }

  /** A learner has to catch up first. */
  async #promote(node: NodeId, id: string): Promise<void> {
    const deadline = this.#now() + PROMOTION_LIMIT;
    for (;;) {
      try {
        return await this.#ask((control) => membership(control).promote(id), node);
      } catch (error) {
        if (this.#now() > deadline) throw error;
        await this.#sleep(500 * MILLISECOND);
      }
    }
  }

  #recovery(): Recovery {
    const { system, plan } = this.#options;
    return {
      bound: 15 * system.electionTimeout(plan) + 30 * SECOND,
      healCore: async () => {
        const core = await this.#chooseCore();
        for (const node of core) this.#core.add(node);
        for (const spoil of this.#spoils) await spoil.heal();
        for (const node of core) {
          await this.#seat(node).member.resume();
          await this.#clocks.reset(node);
          await this.#diskHealed(node, (await this.#options.machines.disks?.endFaults(node)) ?? {});
          await this.#start(node);
        }
        const outside = this.nodes.filter((node) => !this.#core.has(node));
        const pairs = core.flatMap((a) => outside.flatMap((b) => [[a, b] as const, [b, a] as const]));
        this.#moat = await this.#options.machines.links?.spoil(pairs, { cut: true });
        return { core };
      },
      releaseCore: async () => {
        await this.#moat?.heal();
        this.#moat = undefined;
        this.#core.clear();
      },
    };
  }

  /**
   * A random majority. Last come members that may still be removed, as was asked for, and such that ended themselves:
   * starting them again may not help. Whoever was taken out has no vote, also where nobody is left to say who has one.
   */
  async #chooseCore(): Promise<NodeId[]> {
    const members = this.#options.system.can.includes("members") ? await this.#list().catch(() => []) : [];
    const voters = members.filter(({ learner }) => !learner).map(({ node }) => node);
    // Without a leader nobody lists them: a learner is left out all the same, as it could not elect one.
    const thoughtToVote = this.nodes.filter((node) => !this.#seat(node).learning);
    const candidates = (voters.length > 0 ? voters : thoughtToVote).filter(
      (node) => !this.#seat(node).vacant,
    );
    const shuffled = this.#options.runtime.random.fork("core").shuffle(candidates);
    const gaveUp = new Set(this.nodeEnds.map(({ node }) => node));
    const unfit = (node: NodeId) => gaveUp.has(node) || this.#seat(node).leaving;
    const ranked = [...shuffled.filter((node) => !unfit(node)), ...shuffled.filter(unfit)];
    // Of all nodes: a member whose addition is under way may count as a voter at any moment, and not be there yet.
    const core = new Set(ranked.slice(0, Math.floor(this.nodes.length / 2) + 1));
    return candidates.filter((node) => core.has(node));
  }
}

/** Runs a command of the run with this mark. Rejects with what it wrote to stderr if it fails. */
async function execute([command, ...words]: readonly string[], mark: string): Promise<void> {
  await promisify(execFile)(command as string, words, { env: environmentOf(mark) });
}

function membership(control: Control): Membership {
  return present(control.members);
}

/** A system that says it can do something has a control that does. */
function present<T>(ability: T | undefined): T {
  if (ability === undefined) throw new Error("the system's control lacks what the system says it can");
  return ability;
}
