// The folder of this file gives the law its larger numbers of cases.
import "../nights.simulated.test.ts";
