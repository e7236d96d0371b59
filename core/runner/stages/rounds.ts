/** Plays some stages as often as the plan's `roundsPerBoot` says, in one history, until a check between two rounds fails. */
import type { OngoingRun } from "../ongoing-run.ts";
import { type StageFactory, sequence } from "../stage.ts";

export function rounds(stages: readonly StageFactory[]): StageFactory {
  return (run) => {
    const round = sequence(run, stages);
    const { roundsPerBoot = 1 } = run.test.plan;
    return {
      ...round,
      limit: round.limit + (roundsPerBoot - 1) * (round.limit + run.grace),
      async play() {
        for (;;) {
          if ((await round.play()) === "stop") return "stop";
          if (!(await isAnotherDue(run))) return "continue";
          const validity = run.nextRound();
          if (validity === "invalid") return "continue";
          run.earlierRounds.push(validity);
          run.announce("load");
        }
      },
    };
  };
}

async function isAnotherDue(run: OngoingRun): Promise<boolean> {
  const { roundsPerBoot } = run.test.plan;
  // The last round looks at the state too, so that no round depends on how many follow it.
  if (roundsPerBoot === undefined || run.isLastRound || (await run.looksWrong())) return false;
  return run.earlierRounds.length + 1 < roundsPerBoot && !run.sink.isEnough?.();
}
