// The folder of this file gives the law its larger numbers of cases.
import "../fault-names.simulated.test.ts";
