/** The entry point of an executor's worker threads and processes. */
import { enableCompileCache } from "../../cluster/compile-cache.ts";

enableCompileCache();
const { work } = await import("./trial-task.ts");

export default work;
