/** The entry point of a check's worker threads. */
import { enableCompileCache } from "../../cluster/compile-cache.ts";

enableCompileCache();
const { settle } = await import("./settle-task.ts");

export default settle;
