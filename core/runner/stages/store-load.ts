/** The random load of a replicated store. It begins again if the store was still electing its first leader. */
import type { OngoingRun } from "../ongoing-run.ts";
import type { RunStage, StageOutcome } from "../stage.ts";
import type { Store } from "../store/store.ts";
import { randomLoad } from "./random-load.ts";

export function storeLoad(run: OngoingRun): RunStage {
  const { recording } = run;
  const store = run.store as Store;
  const load = randomLoad(run, () => store.isStalled);
  const attempt = async (): Promise<StageOutcome> => {
    if (store.needsLeader) await store.awaitLeader();
    return load.play();
  };
  return {
    ...load,
    limit: 2 * load.limit + store.traits.formsWithin,
    async play() {
      const outcome = await attempt();
      if (outcome === "stop" || !store.isPremature) return outcome;
      for (const name of recording.injectors.started)
        await recording.nemesisDoes({ f: `heal-${name}`, value: null });
      await store.awaitFirstWrite();
      recording.moveClientsTo(0);
      return attempt();
    },
  };
}
