/** Bytes between guests that no conversation decodes, in a few words. */
import { summaryOf } from "../../../core/cluster/traffic/text.ts";
import type { SimulationSettings } from "../definition.ts";
import type { Segment } from "../network/socket.ts";

/** A system's own `describe` gets the bytes. */
export function describeBytes(
  message: unknown,
  protocol: string,
  own: SimulationSettings["describe"],
): string {
  const { data } = message as Segment;
  return typeof data === "string" ? data : (own?.(data, protocol) ?? summaryOf(data));
}
