import { search } from "./search.ts";

/** What the recheck of a finding needs of campaigns. It comes with the session, since campaigns import findings. */
export interface Rechecking {
  readonly search: typeof search;
}

export const rechecking: Rechecking = { search };
