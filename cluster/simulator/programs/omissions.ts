/** What a plan or a definition asks for, and the simulator cannot do for a service because of the way it runs. */
import type { Ability } from "../../../core/cluster.ts";
import type { Plan } from "../../../core/plan.ts";
import type { Omission } from "../../../core/scope.ts";
import { playOf } from "../../../core/script/play.ts";
import { servicesOf } from "../../services/services.ts";
import { USER } from "../linux/kernel/abi.ts";
import { kindOf, type launchesOf, type System } from "./launch.ts";

/** The names of the user that Linux programs run as. */
const NOBODY = new RegExp(`^(?:nobody|${USER})(?::(?:nobody|nogroup|${USER}))?$`);
const ON_DISK = { power: "power loss", disks: "disk faults" } as const;

export function omissionsOf(
  system: System,
  plan: Plan,
  needs: ReadonlySet<Ability>,
  launches: ReturnType<typeof launchesOf>,
): Omission[] {
  // A target or a script says which services the faults are meant for.
  const isAimed = plan.target !== undefined || playOf(plan).kind === "steps";
  return servicesOf(system, plan).flatMap((service): Omission[] => {
    const { name, nodes, lacks } = service;
    if (kindOf(service) === "lockstep")
      return (["power", "disks"] as const)
        .filter((ability) => !isAimed && needs.has(ability) && lacks?.[ability] === undefined)
        .map((ability) => ({
          what: `${ON_DISK[ability]} in ${name}`,
          why: "a server in lock-step has no simulated disk",
          remedy: `Add --set linuxPrograms=${name}.`,
        }));
    const launch = nodes
      .map((node) => launches.get(node))
      .find((each) => each?.user !== undefined && !(each.isLinux && NOBODY.test(each.user)));
    if (launch === undefined) return [];
    const why = launch.isLinux
      ? `a simulated Linux program always runs as user ${USER}`
      : "a guest always runs as user 1000";
    return [{ what: `the field user of ${name}`, why }];
  });
}
