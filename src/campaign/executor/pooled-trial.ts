/** A trial on a thread of a pool, as the pool's owner sees it. */
import { MessageChannel, receiveMessageOnPort } from "node:worker_threads";
import type Tinypool from "tinypool";
import type { Sources } from "../../project/load.ts";
import { awaitTrial, GivenUp, PATIENCE_MS } from "./patience.ts";
import { type Assignment, type Completion, type Line, type News, rethrow } from "./threads.ts";

const UNCHECKED =
  "a run did not stop when it was cut short, so its history was not checked; look for an endless loop in the system or its client";

/** Passes the cut on to the thread, and waits for the trial's verdict. Rejects as `awaitTrial` does. */
export async function runInPool(
  pool: Tinypool,
  assignment: Assignment & { readonly sources: Sources },
  { cutoff, report }: Line,
): Promise<Completion> {
  let state: keyof typeof PATIENCE_MS = "starting";
  const { port1, port2: port } = new MessageChannel();
  const hear = (news: News): void => {
    if (typeof news === "string" && state !== "holding") state = news;
    report(news);
  };
  port1.on("message", hear).unref();
  const stopListening = cutoff.onCut((cause) => port1.postMessage(cause));
  const ending = new AbortController();
  // Tinypool's declarations take the wrong overload of `postMessage` for this list.
  const transferList = [port] as never;
  const start = (): Promise<Completion> =>
    pool.run({ ...assignment, port }, { transferList, signal: ending.signal }).catch(rethrow);
  try {
    return await awaitTrial(start, cutoff, () => PATIENCE_MS[state]);
  } catch (error) {
    if (!(error instanceof GivenUp)) throw error;
    if (state !== "starting") report({ warning: UNCHECKED });
    ending.abort();
    throw error;
  } finally {
    stopListening();
    // The result takes another way than the news, and may have overtaken them.
    for (let late = receiveMessageOnPort(port1); late; late = receiveMessageOnPort(port1)) hear(late.message);
    port1.close();
  }
}
