/** The activity of simulated nodes. Nothing is observed while nothing listens. */
import { mayInject } from "../../core/cluster/activity.ts";
import type { SystemCall, SystemCalls } from "../../core/cluster.ts";
import type { Machines } from "./machines.ts";
import { kindOfMessage } from "./message-log.ts";

export function activityOf(machines: Machines): SystemCalls {
  return {
    subscribe(listener) {
      const { nodes, links, world, hooks, newLogLines } = machines;
      const wake = (call: SystemCall): void => {
        listener(call);
        world.touch();
      };
      const report = mayInject(listener) ? wake : listener;
      if (report === listener && hooks.systemCalls && !links.traffic.isDecoding) machines.decodeTraffic();
      // The system calls of guests include their syncs and sends, whose bytes have no kind.
      const ends = hooks.systemCalls
        ? [hooks.systemCalls.subscribe(report), newLogLines.subscribe(report)]
        : [
            links.onMessage(({ to, message, protocol, deliveredAt }) => {
              if (deliveredAt !== undefined && nodes.includes(to))
                report({ node: to, name: "receive", target: kindOfMessage(message, protocol) });
            }),
            ...nodes.map((node) =>
              machines.disk(node).onDurable((target) => report({ node, name: "fsync", target })),
            ),
          ];
      // Only a script names a kind of call, and a search would hit each message twice.
      if (machines.plan.scriptSteps !== undefined)
        ends.push(
          links.traffic.subscribe(({ from, to, operation: target, isRoutine, onReply }) => {
            if (isRoutine) return;
            onReply(() => report({ node: to, name: "reply", target }));
            report({ node: from, name: "request", target });
          }),
        );
      return () => {
        for (const end of ends) end();
      };
    },
  };
}
