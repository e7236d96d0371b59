/**
 * The planted bugs: who tests the tester? Each is a one-line mutation of the built-in store, modelled on a real bug,
 * switched on by name for one run and free when off. The table says what must catch it.
 */

import type { EquivalentMutant, PlantedBug } from "./bug.ts";
import { clientBugs } from "./client.ts";
import { conformanceBugs } from "./conformance.ts";
import { coordinationBugs } from "./coordination.ts";
import { equivalentMutants } from "./equivalent.ts";
import { progressBugs } from "./progress.ts";
import { consensusBugs } from "./raft.ts";
import { type ServerBug, serverBugs } from "./server.ts";
import { storageBugs } from "./storage.ts";
import { storeBugs } from "./store.ts";

export { equivalentMutants } from "./equivalent.ts";

export const plantedBugs: readonly PlantedBug[] = [
  ...consensusBugs,
  ...storageBugs,
  ...storeBugs,
  ...conformanceBugs,
  ...coordinationBugs,
  ...clientBugs,
  ...progressBugs,
];

/** All that a plan can switch on. */
export const mutants: readonly (PlantedBug | EquivalentMutant | ServerBug)[] = [
  ...plantedBugs,
  ...equivalentMutants,
  ...serverBugs,
];
