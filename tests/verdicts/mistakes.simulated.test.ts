/** The stored cases of everyday mistakes. */
import { projectsOf } from "./testing/cases.ts";
import { EVERYDAY } from "./testing/planted/everyday.ts";
import { testReplays } from "./testing/searches.ts";

const open = projectsOf("mistakes");

testReplays(open, EVERYDAY);
