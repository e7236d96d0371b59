/**
 * The listed scripts that need no simulator, joined so that several share one boot.
 *
 * A cluster is reused only within one history. A second history would begin with the keys, leases and users of the first,
 * and a write that had timed out in the first could still take effect. Its checkers would take both for violations. Within
 * one history, the checkers know all of that, and also see damage that shows only during a later script.
 */
import { whyBeyondLimits } from "../../../../core/script/limits.ts";
import type { Step } from "../../../../core/script/steps.ts";
import {
  LEADER_WITH_OLD_CLOCK,
  plainRounds,
  type Round,
  roundsOfNode,
  roundsOfRequests,
} from "../../../search/scripts/rounds.ts";
import { ScriptWriter } from "../../../search/scripts/writer.ts";
import { effectsOf, stepsOf, subjectOf } from "../../explore/scripts/plans.ts";
import type { Space } from "../../space/space.ts";

/** More scripts would save little of a boot's cost, and would make a failing run longer. */
const SCRIPTS_PER_BOOT = 3;

/** The steps of each boot, the likeliest first. A workload without single calls has none, since dense trials do the same for it. */
export function joinedScripts(space: Space, workload: string, nodes: number, hasLeader: boolean): Step[][] {
  const { system, fixed } = space;
  const failsOver = nodes > 2 && system.quorum === "majority";
  const style = { nodes, hasLeader, failsOver, readsFollowers: true, hasEnding: failsOver };
  const subject = subjectOf(workload, style, space);
  if (subject.operations.single === undefined) return [];
  const writer = new ScriptWriter(style);
  const { faults, requests } = subject;
  const rounds: Round[] = [
    ...plainRounds(faults),
    LEADER_WITH_OLD_CLOCK,
    ...(hasLeader ? [] : roundsOfNode(`n${nodes}`)),
    ...requests.flatMap((request) => roundsOfRequests(faults).map((round) => ({ ...round, request }))),
  ];
  const hasElections = failsOver && hasLeader;
  const allowed = [
    ...rounds.map((round) => writer.ofRound(round)),
    ...(hasElections ? [writer.withoutMajority()] : []),
    writer.withOneStaleNode(),
  ]
    .map((steps) => stepsOf({ steps }, subject, space))
    .filter((steps) => effectsOf(steps).every((fault) => faults.includes(fault)))
    .filter((steps) => whyBeyondLimits(steps, { ...fixed, nodes }) === undefined);
  return Array.from({ length: Math.ceil(allowed.length / SCRIPTS_PER_BOOT) }, (_, boot) =>
    allowed
      .slice(boot * SCRIPTS_PER_BOOT, (boot + 1) * SCRIPTS_PER_BOOT)
      .flatMap((steps, i) => (i === 0 ? steps : [{ heal: "all" }, ...steps])),
  );
}
