/** The simulator for all kinds of services: those written for it, guests, Linux programs, and servers in lock-step. */
import type { Backend } from "../../../core/backend.ts";
import type { Place } from "../../../core/place.ts";
import { nodesOf } from "../../../core/plan/services.ts";
import { type ClientContext, optionsOf } from "../../../core/system.ts";
import { RAFT_EVENTS } from "../../../protocols/raft/roles.ts";
import { abilitiesOf } from "../../services/admin/abilities.ts";
import { eventsOf, undeclared } from "../../services/admin/provided.ts";
import { launchOf } from "../../services/launch.ts";
import { servicesOf } from "../../services/services.ts";
import { checkVersions } from "../../services/versions.ts";
import { simulatedBackend, simulatedPlace } from "../backend.ts";
import { checkLockstep, LOCKSTEP_LACKS } from "../lockstep/check.ts";
import {
  canSimulate,
  canStall,
  hasGuestEvents,
  hasOnlyNodePrograms,
  isOperated,
  kindOf,
  launchesOf,
  NO_STALLS,
  type System,
  specOf,
  whyNotSimulated,
  withLimits,
} from "./launch.ts";

export const simulatorWithGuests: Backend<System> = {
  ...simulatedBackend,
  runs: (system) => simulatedBackend.runs(system) || canSimulate(system),
  obstacles: (system) => system.services && whyNotSimulated(system),
  // These ran as processes before they could be simulated, and their plans must keep their meaning.
  isOptional: (system) =>
    !simulatedBackend.runs(system) && (system.services === undefined || !hasOnlyNodePrograms(system)),
  place: (system, connect) =>
    simulatedBackend.runs(system) ? simulatedBackend.place(system, connect) : guestPlace(system, connect),
};

function guestPlace<Api>(system: System, connect: (context: ClientContext) => Api): Place<Api> {
  // What faults can do does not depend on what the nodes run.
  const quorum = system.quorum === "majority" ? { quorum: (size: number) => size } : {};
  const idle = simulatedPlace(
    { ...system, simulation: { ...system.simulation, ...quorum } },
    connect,
    (plan) =>
      servicesOf(system, plan).map((service) => ({
        ...service,
        definition: { name: system.name, node() {} },
        plan,
      })),
  );
  const own = system.services && system.simulation?.events?.map(({ name }) => name);
  const events = [...new Set([...(own ?? eventsOf(system)), ...(system.protocol ? RAFT_EVENTS : [])])];
  return {
    ...idle,
    ...(events.length > 0 && { events }),
    lacks(ability) {
      if (ability === "events" && events.length === 0) return "the system has to declare logs.events";
      if (ability === "stalls") return NO_STALLS;
      if (ability === "recovery") return 'the system has to say quorum: "majority"';
      const [name] = Object.entries(system.services ?? {}).find(([, { admin }]) => admin?.backup) ?? [];
      return ability === "backups" && name
        ? `a stand-in has no backups; add --set linuxPrograms=${name}`
        : (undeclared(ability) ?? LOCKSTEP_LACKS[ability]);
    },
    services: (plan) => servicesOf(system, plan).map((service) => withLimits(system, plan, service)),
    abilities(plan) {
      const launches = launchesOf(system, plan);
      const isAdministered = isOperated(system, launches);
      if (isAdministered || system.services !== undefined)
        checkVersions(system, plan, "processes", nodesOf(plan), (node, upgraded) =>
          launchOf(system, plan, "processes", { ...specOf(plan, node), upgraded }),
        );
      // Only a Linux program can run the commands of a backup inside its node.
      const hasGuests = [...launches.values()].some(({ isLinux }) => !isLinux);
      const admin = isAdministered
        ? abilitiesOf(system, plan).filter(
            (ability) => ability !== "recovery" && !(hasGuests && ability === "backups"),
          )
        : servicesOf(system, plan).flatMap(({ abilities = [] }) => abilities);
      const servers = servicesOf(system, plan).filter((service) => kindOf(service) === "lockstep");
      for (const { definition, plan: own } of servers)
        checkLockstep(definition, optionsOf(definition, own), own);
      const lacking = system.services === undefined && servers.length > 0 ? LOCKSTEP_LACKS : {};
      const logged = hasGuestEvents(system, launches) ? (["events"] as const) : [];
      const stalls = [...launches.values()].some(canStall) ? (["stalls"] as const) : [];
      return new Set(
        [...idle.abilities(plan), ...admin, ...logged, ...stalls].filter((ability) => !(ability in lacking)),
      );
    },
    async boot(plan, watching, needs) {
      // Loaded late: most runs have no guests.
      await import("../libraries.ts");
      const { guestSystem } = await import("./system.ts");
      const { host, services } = await guestSystem(system, plan, watching, needs);
      return await simulatedPlace(host, connect, () => services).boot(plan, watching, needs);
    },
  };
}
