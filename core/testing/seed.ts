/** Runs before each file of unit tests. A property that names no seed gets this one. */
import * as fc from "fast-check";

fc.configureGlobal({ seed: 1 });
