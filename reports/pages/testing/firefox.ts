/** Debian's Firefox, driven through WebDriver BiDi. Playwright needs commands that this Firefox lacks. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { onTestFinished } from "vitest";

interface Tab {
  goto(url: string): Promise<unknown>;
  /** The expression must give a string, a number or a boolean. */
  evaluate(expression: string): Promise<unknown>;
  /** The errors that scripts have thrown. */
  readonly errors: readonly string[];
}

/** The browser ends with the test. */
export async function firefoxTab(): Promise<Tab> {
  const profile = mkdtempSync(join(tmpdir(), "faultline-firefox-"));
  // Otherwise Firefox would ask its maker's servers for updates.
  writeFileSync(join(profile, "user.js"), 'user_pref("network.dns.disabled", true);');
  const flags = ["--headless", "--profile", profile, "--remote-debugging-port", "0"];
  const firefox = spawn("firefox-esr", flags, { env: { ...process.env, HOME: profile }, stdio: "pipe" });
  await once(firefox, "spawn");
  const exit = once(firefox, "exit");
  onTestFinished(async () => {
    firefox.kill();
    await exit;
    rmSync(profile, { recursive: true, maxRetries: 5 });
  });
  let address: string | undefined;
  for await (const line of createInterface(firefox.stderr)) {
    address = /ws:\S+/.exec(line)?.[0];
    if (address !== undefined) break;
  }
  firefox.stderr.resume();
  const socket = new WebSocket(`${address}/session`);
  await once(socket, "open");

  const [replies, errors] = [new EventTarget(), [] as string[]];
  socket.onmessage = ({ data }) => {
    const detail = JSON.parse(data);
    if (detail.params?.type === "javascript") errors.push(detail.params.text);
    replies.dispatchEvent(new CustomEvent(String(detail.id), { detail }));
  };
  let id = 0;
  const send = async (method: string, params: object) => {
    socket.send(JSON.stringify({ id: ++id, method, params }));
    const [{ detail }] = await once(replies, String(id));
    const problem = detail.message ?? detail.result.exceptionDetails?.text;
    if (problem !== undefined) throw new Error(`${method}: ${problem}`);
    return detail.result;
  };
  await send("session.new", { capabilities: {} });
  await send("session.subscribe", { events: ["log.entryAdded"] });
  const { context } = await send("browsingContext.create", { type: "tab" });
  return {
    goto: (url) => send("browsingContext.navigate", { context, url, wait: "complete" }),
    evaluate: async (expression) =>
      (await send("script.evaluate", { expression, target: { context }, awaitPromise: true })).result.value,
    errors,
  };
}
