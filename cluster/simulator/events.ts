/** The events of nodes, as faults get them. */
import type { Events } from "../../core/cluster.ts";
import type { Machines } from "./machines.ts";

/** `events` for faults, which must not end a guest amid the call that writes the line or the message. */
export function afterTheCall(events: Events, { runtime, world }: Machines): Events {
  return {
    ...(events.kinds && { kinds: events.kinds }),
    subscribe(kinds, listener) {
      let isWanted = true;
      const unsubscribe = events.subscribe(kinds, (event) =>
        runtime.timer(0, () => {
          if (isWanted) listener(event);
          world.touch();
        }),
      );
      return () => {
        isWanted = false;
        unsubscribe();
      };
    },
  };
}

/** The events of both. A kind that `own` declares comes only from there. */
export function joined(own: Events | undefined, more: Events): Events {
  if (own === undefined) return more;
  const isAdded = (kind: string): boolean => !own.kinds?.includes(kind);
  return {
    kinds: [...(own.kinds ?? []), ...(more.kinds ?? []).filter(isAdded)],
    subscribe(kinds, listener) {
      const ends = [own.subscribe(kinds, listener), more.subscribe(kinds.filter(isAdded), listener)];
      return () => {
        for (const end of ends) end();
      };
    },
  };
}
