/** Tells an agent that has failed from one that has left because Faultline itself stood still. */
import { PATIENCE } from "../../real/channel.ts";

const PATIENCE_MS = PATIENCE * 1_000;

/** Resolves when `lost` does, which gives the reason of the channel to the agent. */
export async function whyLost(machine: string, lost: Promise<string>): Promise<string> {
  // The wall clock also counts the sleep of a laptop.
  let last = Date.now();
  let gap = { ms: 0, until: -Infinity };
  const look = (): void => {
    const now = Date.now();
    if (now - last >= PATIENCE_MS) gap = { ms: now - last, until: now };
    last = now;
  };
  const timer = setInterval(look, 1_000).unref();
  const reason = await lost;
  clearInterval(timer);
  look();
  // A connection that has died meanwhile is given up only after the channel's patience.
  return last - gap.until > 2 * PATIENCE_MS
    ? `the agent on machine ${machine} was lost, since ${reason}`
    : `Faultline itself was suspended for about ${Math.round(gap.ms / 1_000)} s, and its agents heal their faults and leave after ${PATIENCE} s of silence`;
}
