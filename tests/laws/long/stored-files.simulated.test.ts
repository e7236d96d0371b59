// The folder of this file gives the law its larger numbers of cases.
import "../stored-files.simulated.test.ts";
