/** Exits with 0 if dist/ was built from the source as it is, so that tests need not wait for another build. */
import { staleness } from "../src/store/stale-build.ts";

process.exitCode = staleness(".") === undefined ? 0 : 1;
