import { Cores } from "./cores.ts";
import { exploreNear } from "./near.ts";

/** What the recheck of a finding needs of campaigns. It comes with the session, since campaigns import findings. */
export interface Rechecking {
  readonly Cores: typeof Cores;
  readonly exploreNear: typeof exploreNear;
}

export const rechecking: Rechecking = { Cores, exploreNear };
