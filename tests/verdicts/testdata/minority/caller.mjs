// Keeps calling its dependency, with pauses that double up to two minutes. If DRIVER is "impatient", it gives up after 100 s.
import { createServer } from "node:http";
import { setTimeout as sleep } from "node:timers/promises";

let isConnected = false;
createServer((_, response) => response.end(String(isConnected))).listen(8080);
for (let pause = 1_000, failingSince = Date.now(); ; await sleep(pause)) {
  const options = { method: "POST", signal: AbortSignal.timeout(1_000) };
  isConnected = await fetch(process.env.OUT, options).then((response) => response.text().then(() => true), () => false);
  if (isConnected) failingSince = Date.now();
  else if (process.env.DRIVER === "impatient" && Date.now() - failingSince > 100_000) break;
  pause = isConnected ? 1_000 : Math.min(2 * pause, 120_000);
}
