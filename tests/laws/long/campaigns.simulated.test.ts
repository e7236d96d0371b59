// The folder of this file gives the law its larger numbers of cases.
import "../campaigns.simulated.test.ts";
