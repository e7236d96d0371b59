/**
 * Plans, suites and scenarios. Users write these by hand, so their format stays 1, and these functions apply only to
 * the copies that Faultline has stored.
 */
import { type Fields, within } from "./fields.ts";

/** Hunts of 0.3.0 began some runs at a copy of the nodes' files. Without that restart, a pass would prove nothing. */
const LOST_RESTART = "it began with a restart of all nodes after setup, which Faultline no longer makes";

function withoutSnapshots({ setupSnapshot: _, beginsAtSnapshot: __, ...settings }: Fields): Fields {
  return settings;
}

/** A plan whose run cannot be made any more says why in the field `unplayable`. See stored-plan.ts. */
export function currentPlan(plan: Fields): Fields {
  return { ...withoutSnapshots(plan), ...(plan.beginsAtSnapshot === true && { unplayable: LOST_RESTART }) };
}

/** `compareSince` chose the reference of a night, and so means nothing once that night is over. */
export function currentSuite({ compareSince: _, ...suite }: Fields): Fields {
  return within(suite, {
    base: withoutSnapshots,
    matrices: (matrix) => within(matrix, { base: withoutSnapshots, vary: withoutSnapshots }),
  });
}

/** The scenarios that 0.5.0 saved have this comment. They lack `varyTimings`, although their rates were measured with it. */
export function currentScenario(scenario: Fields, text: string): Fields {
  return /^# Saved from the finding F-/m.test(text) ? { varyTimings: true, ...scenario } : scenario;
}
