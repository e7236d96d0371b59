import { readFileSync } from "node:fs";
import { createServer } from "node:http";
// Any package would do: it shows that the hosts get the project's dependencies.
import { quote } from "shlex";
import { apply } from "./registers.mjs";

const { leader, address, takeOver } = JSON.parse(readFileSync("settings.json", "utf8"));

createServer(async ({ url }, response) => {
  if (address === leader) return response.end(apply(url));
  try {
    const forwarded = await fetch(`http://${leader}:8474${url}`, { signal: AbortSignal.timeout(1_000) });
    return response.end(await forwarded.text());
  } catch {
    // The planted split brain: a node that does not reach the leader acts as one.
    return takeOver ? response.end(apply(url)) : response.destroy();
  }
}).listen(8474, address, () => console.log(`serving as user ${quote(String(process.getuid()))}`));

if (process.argv[2] === "fragile")
  process.on("SIGTERM", () => {
    throw new Error("closed twice");
  });
