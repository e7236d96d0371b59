/**
 * Stops a run at a moment, and runs a command on one of its nodes. The run does not go on afterwards. Clients and faults
 * stand still meanwhile, so the command sees that moment, and a partition holds.
 */
import type { Nanos, NodeId } from "../../../../core/history/op.ts";
import type { Place, Stage } from "../../../../core/place.ts";
import { MILLISECOND, seconds } from "../../../../core/runtime/runtime.ts";
import { UsageError } from "../../../../core/usage-error.ts";
import type { WorldWatching } from "../../divergence.ts";
import type { Machines } from "../../machines.ts";
import { type Outcome, runCommand, type ShellCommand } from "./command.ts";

export interface Visit extends ShellCommand {
  /** The command starts after the events of this time. */
  readonly time: Nanos;
  /** Is called at that time. It throws if the command must not run. */
  arrived(): void;
}

/** Ends the run of a visit. */
export class Visited extends Error {
  readonly outcome: Outcome;

  constructor(outcome: Outcome) {
    super("the command has ended");
    this.outcome = outcome;
  }
}

/** Reports show times to the millisecond, so their last may lie after the end. */
const ROUNDING: Nanos = MILLISECOND;

/** The same simulated place. Its runs reject: with `Visited`, or else with UsageError. */
export function visitedPlace<Api>(place: Place<Api>, visit: Visit): Place<Api> {
  return {
    ...place,
    async boot(plan, watching, needs) {
      let machines: Machines | undefined;
      const watched: WorldWatching = {
        ...watching,
        machines(booted) {
          machines = booted;
        },
      };
      const stage = await place.boot(plan, watched, needs);
      if (machines !== undefined) return interrupted(stage, machines, visit);
      await stage.close(false);
      throw new UsageError(
        `system ${plan.system} has a simulation of its own, in which no command can run; read the logs in its report`,
      );
    },
  };
}

function interrupted<Api>(stage: Stage<Api>, machines: Machines, visit: Visit): Stage<Api> {
  const { world } = machines;
  const drive = stage.drive.bind(stage);
  const pastTheEnd = (): UsageError =>
    new UsageError(
      `the run ends at ${seconds(world.now)}, before ${seconds(visit.time)}; give an earlier time`,
    );
  stage.drive = async (work, limit) => {
    let hasArrived = false;
    const visited = new Promise<void>((_, reject) => {
      const end = (error: unknown): void => {
        world.touch();
        reject(error);
      };
      const fire = (): void => {
        hasArrived = true;
        world.freezeTester();
        try {
          visit.arrived();
          requireUp(machines, visit.node, seconds(visit.time));
          runCommand(machines, visit, (outcome) => end(new Visited(outcome)), end);
        } catch (error) {
          end(error);
        }
      };
      world.at(visit.time + 1, world.lane(0, 0), { kind: "visit", fire });
      work.then(() => world.now + ROUNDING < visit.time && end(pastTheEnd()), end);
    });
    const reason = await drive(visited, limit + 2 * visit.timeout);
    throw hasArrived ? new UsageError(`the command did not end: ${reason}`) : pastTheEnd();
  };
  return stage;
}

function requireUp(machines: Machines, node: NodeId, when: string): void {
  if (machines.state(node) !== "dead") return;
  const others = machines.nodes.filter((other) => machines.state(other) !== "dead");
  const what = machines.host(node).incarnations > 0 ? "is down" : "has not started";
  throw new UsageError(
    `${node} ${what} at ${when}; give another time${others.length > 0 ? `, or a node that is up: ${others.join(", ")}` : ""}`,
  );
}
