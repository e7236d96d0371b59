/** Runs the laws on checkers and faults with their larger numbers of cases. */
import { describeLaws } from "./testing/long.ts";

describeLaws("checkers and faults");
