/** The steps before a run on an attached cluster, and their errors. */
import type { Nanos, NodeId } from "../../core/history/op.ts";
import { SetupAssertion } from "../../core/result/assertions/stray.ts";
import { SECOND } from "../../core/runtime/runtime.ts";
import { UsageError } from "../../core/usage-error.ts";
import { noticingHaste } from "../real/haste.ts";
import type { RealRuntime } from "../real/runtime.ts";
import type { Setups } from "../services/boot.ts";
import { described, Mistakes } from "../services/mistakes.ts";
import { retried } from "./cluster.ts";
import { refusalIn, shakeHands, type Unreachable } from "./handshake.ts";
import { adviceAtStart, obstacleAt } from "./obstacles.ts";
import { CONNECT_MS } from "./reachability.ts";
import type { Redactor } from "./secrets.ts";
import { type Address, shown, type Target } from "./targets.ts";

/** How long each step is tried. The cluster is meant to be up. */
const START: Nanos = 3 * SECOND;

interface Parts {
  readonly runtime: RealRuntime;
  readonly redactor: Redactor;
  readonly setups: Setups;
  /** The endpoints that are examined if a step fails. */
  readonly targets: ReadonlyMap<NodeId, Target>;
  /** The endpoints whose clients do not say why a handshake has failed, and where their connections go. */
  readonly ofGrpc: ReadonlyMap<NodeId, readonly [Target, Address]>;
  /** The error for a step that fails, if the backend knows the cause. */
  whyUnreached(): string | undefined;
}

/** `what` begins the error of a step that fails. A step with a `node` needs only the endpoint of that node. */
type Step = (what: string, attempt: () => Promise<void>, node?: NodeId) => Promise<void>;

/** A step is retried, unless it shows a mistake of the definition. It rejects with UsageError or SetupAssertion. */
export function startSteps({ runtime, redactor, setups, targets, ofGrpc, whyUnreached }: Parts): Step {
  const mistakes = new Mistakes(true);
  return async (what, attempt, node) => {
    let mistake: string | undefined;
    const tried = (): Promise<void> =>
      noticingHaste(attempt).catch((error: unknown) => {
        mistake = mistakes.in(error, what, runtime.clock.monotonic(), 0);
        if (mistake === undefined) throw error;
      });
    try {
      await retried(runtime, tried, START);
    } catch (error) {
      const violation = setups.violation();
      if (violation !== undefined) throw new SetupAssertion(redactor.text(violation.message));
      const reason = reasonOf(error);
      const needed = <Value>(all: ReadonlyMap<NodeId, Value>): Value[] =>
        [...all].filter(([each]) => (node ?? each) === each).map(([, value]) => value);
      // A handshake that fails may end a tunnel, so the state of the tunnels is taken first.
      const unreached = whyUnreached();
      const refusal = await firstRefusal(needed(ofGrpc));
      // A certificate proves that the server was reached. Any other refusal may be that of a tunnel.
      const unreachable = refusal?.certificate
        ? refusal.error
        : (unreached ?? (await firstUnreachable(needed(targets), reason)) ?? refusal?.error);
      throw new UsageError(redactor.text(unreachable ?? `${what}: ${reason}`));
    }
    if (mistake !== undefined) throw new UsageError(redactor.text(`${what}: ${mistake}`));
  };
}

/** A tunnel accepts connections even if it leads nowhere, so any step may fail for an endpoint that cannot be reached. */
async function firstUnreachable(targets: readonly Target[], reason: string): Promise<string | undefined> {
  const errors = targets.map(async (target) => {
    const obstacle = await obstacleAt(target, CONNECT_MS);
    return obstacle && `${shown(target)} cannot be reached: ${reason}. ${adviceAtStart(obstacle)}`;
  });
  return (await Promise.all(errors)).find((error) => error !== undefined);
}

async function firstRefusal(
  endpoints: readonly (readonly [Target, Address])[],
): Promise<(Unreachable & { readonly error: string }) | undefined> {
  const refusals = endpoints.map(async ([target, address]) => {
    const failure = await shakeHands(target, address, CONNECT_MS);
    const refusal = failure && refusalIn(failure, target);
    return (
      refusal && {
        ...refusal,
        error: `${shown(target)} cannot be used: ${refusal.problem}; ${refusal.remedy}`,
      }
    );
  });
  return (await Promise.all(refusals)).find((refusal) => refusal !== undefined);
}

/** Node reports a name with several addresses as an error without a message. */
export function reasonOf(error: unknown): string {
  return described(error instanceof AggregateError ? error.errors[0] : error);
}
