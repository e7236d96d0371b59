/** Finds the errors that a definition throws without waiting, in real time. */
import { thrownAtOnce } from "../services/mistakes.ts";

/** Notes the error of an attempt that fails before the event loop has turned, and so before any reply. */
export async function noticingHaste(attempt: () => Promise<unknown>): Promise<void> {
  let hasWaited = false;
  queueMicrotask(() =>
    process.nextTick(() => {
      hasWaited = true;
    }),
  );
  try {
    await attempt();
  } catch (error) {
    throw hasWaited ? error : thrownAtOnce(error);
  }
}
