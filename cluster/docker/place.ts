/** Containers of a Docker daemon, in real time. */
import { spawnSync } from "node:child_process";
import { join } from "node:path";
import type { Ability } from "../../core/cluster.ts";
import type { Place } from "../../core/place.ts";
import { type Plan, UsageError } from "../../core/plan.ts";
import { lacksFuse } from "../fuse/mounts.ts";
import { program } from "../installation.ts";
import { lacksClocks } from "../real/clocks.ts";
import { lacksDetour } from "../real/packet-tunnel.ts";
import { Custody } from "../real/resources.ts";
import { bootReal, requireReal } from "../real/stage.ts";
import type { System } from "../real/system.ts";
import { type Survey, survey } from "./engine.ts";
import { DockerMachines } from "./machines.ts";

const REAPER = "cluster/docker/reaper";

/** The place where members are containers of the daemon that DOCKER_HOST names, or this machine's. */
export function dockerPlace<Api>(systems: readonly System<Api>[]): Place<Api> {
  const systemOf = (plan: Plan): System<Api> =>
    systems.find(({ name }) => name === plan.system) as System<Api>;
  return {
    name: "docker",
    summary:
      "a container per member, in real time: a network and a volume of its own, nothing repeats exactly",
    systems: systems.map(({ name }) => name),
    abilities(plan) {
      requireReal(plan);
      const system = systemOf(plan);
      system.check(plan);
      system.packed(plan);
      const daemon = ask();
      if (daemon.lacks !== undefined) throw new UsageError(`place docker: ${daemon.lacks}`);
      const machine = MACHINE.filter((ability) => lacks(ability, daemon) === undefined);
      return new Set<Ability>(["processes", "links", "recovery", ...machine, ...system.can]);
    },
    lacks: (ability) => lacks(ability, ask()),
    async boot(plan, watching, needs = new Set()) {
      const system = systemOf(plan);
      const custody = new Custody(REAPER);
      const remains = watching.remains ?? join(custody.directory, "remains");
      const machines = await DockerMachines.create(plan, system, custody, needs);
      const daemon = await survey();
      return bootReal(plan, system, machines, (ability) => lacks(ability, daemon), remains);
    },
  };
}

/** What the tester does to a machine itself, and may not be able to. */
const MACHINE: readonly Ability[] = ["packets", "clocks", "disks", "power"];

function lacks(ability: Ability, { elsewhere }: Survey): string | undefined {
  if (!MACHINE.includes(ability)) return undefined;
  if (elsewhere !== undefined)
    return `the Docker daemon is on another machine: run faultline on ${elsewhere}`;
  if (ability === "packets") return lacksDetour();
  if (ability === "disks" || ability === "power") return lacksFuse();
  return process.getuid?.() === 0
    ? lacksClocks()
    : "the clock of a container can be moved by root only: run it with sudo";
}

/** Why there is no daemon for members; undefined if there is one. Asks anew each time. */
export function lacksDocker(): string | undefined {
  return ask().lacks;
}

function ask(): Survey {
  const { stdout } = spawnSync(process.execPath, [program("cluster/docker/probe")], { encoding: "utf8" });
  return JSON.parse(stdout) as Survey;
}
