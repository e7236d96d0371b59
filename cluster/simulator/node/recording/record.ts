/** Attaches a recorder to the guests of a run that keeps its messages. */
import type { Watching } from "../../../../core/place.ts";
import type { RealSystem } from "../../../services/program.ts";
import { servicesOf } from "../../../services/services.ts";
import type { SimulatedSystem } from "../../definition.ts";
import type { Guests } from "../guests.ts";
import { GuestRecorder } from "./recorder.ts";

export function record(guests: Guests, system: RealSystem & SimulatedSystem, { callSites }: Watching): void {
  const { messages, plan, world } = guests.machines;
  if (messages === undefined) return;
  const services = servicesOf(system, plan);
  const recorder = new GuestRecorder({
    own: system.simulation ?? {},
    protobuf: [system, ...services.map(({ definition }) => definition)].flatMap(
      ({ simulation }) => simulation?.protobuf ?? [],
    ),
    wantsFields: plan.services !== undefined,
    followed: services.flatMap(({ nodes, standIn }) => (standIn === undefined ? nodes : [])),
    now: () => world.now,
  });
  messages.recorder = recorder;
  if (callSites === true) guests.recordCalls(recorder);
}
