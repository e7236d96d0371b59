/** The events that guests report in their logs or through their clients, in a run that does not administer them. */
import type { NodeId } from "../../../core/history/op.ts";
import { LoggedEvents } from "../../services/admin/events.ts";
import type { RealSystem } from "../../services/program.ts";
import type { Machines } from "../machines.ts";

/** Reading the lines takes no turn of the world, so a run in which no fault waits for them stays the same. */
export function eventsOfGuests(
  system: RealSystem,
  machines: Machines,
  nodes: readonly NodeId[],
): LoggedEvents {
  const { world, runtime } = machines;
  const events = new LoggedEvents(system, runtime, (node, kind, detail) =>
    machines.note({ time: world.now, node, kind, detail }),
  );
  if (system.services === undefined) events.subscribe(events.kinds, ({ kind }) => machines.reach(kind));
  machines.onEvent(({ node, kind, detail }) => {
    if (kind !== "log" || !nodes.includes(node)) return;
    const { logs } = machines.service(node).definition as RealSystem;
    if (logs !== undefined) events.logged(node, String(detail.line), logs);
  });
  return events;
}
