/** What the comparisons without a property find in the simulator, they find on real processes too. */

import { it } from "vitest";
import { NODE } from "../../src/cli/testing/command-line.ts";
import { projectsOf } from "./testing/cases.ts";
import { END_STATES } from "./testing/end-states.ts";

const open = projectsOf("etcd-services");

// They run side by side, since each mostly waits.
it.concurrent.each(Object.entries(END_STATES))("%s", (_, each) =>
  open().check({ ...each, args: `${each.args} --place processes`, node: NODE }),
);
