/** Runs the laws on commands, campaigns and stored files with their larger numbers of cases. */
import { describeLaws } from "./testing/long.ts";

describeLaws("others");
