import { spawn } from "node:child_process";
import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { describe, expect, it, onTestFinished } from "vitest";
import type { ClientContext } from "../../core/system.ts";
import { programClient } from "./client.ts";

/** Deadlines pass when the test says so. */
const timers = new Set<() => void>();
const timer = (_: number, body: () => void) => timers.add(body) && { cancel: () => timers.delete(body) };
const context = {
  ...{ node: "n1", nodes: ["n1"], address: "127.0.0.1", addressOf: () => "127.0.0.1" },
  ...{ timeout: 5e9, timeoutMs: 5000, options: {}, plan: { bug: "" }, runtime: { timer } },
} as unknown as ClientContext;

/** A shell script that answers `open`, reads one more request, and goes on with `rest`. */
async function open(rest: string) {
  const script = `read opened; echo '{"id":1,"result":null}'; read request; ${rest}`;
  const client = await programClient("register", { command: ["sh", "-c", script] })(context);
  onTestFinished(() => void client.close?.());
  return client;
}

/** A shell command that runs until it is killed. Its connection shows when that is, on any operating system. */
async function lasting() {
  const server = createServer();
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void server.close());
  const started = once(server, "connection");
  return {
    command: `"${process.execPath}" -e 'net.connect(${(server.address() as AddressInfo).port}, "127.0.0.1")'`,
    started,
    ended: started.then(([socket]) => once(socket, "close")).then(() => true),
  };
}

describe("a client program", () => {
  it("gets its node and each call as a line", async () => {
    const client = await open('echo "{\\"id\\":2,\\"result\\":[$opened,$request]}"');
    expect(await client.write("r0", 3)).toMatchObject([
      { id: 1, method: "open", args: [{ client: "register", node: "n1", address: "127.0.0.1" }] },
      { id: 2, method: "write", args: ["r0", 3] },
    ]);
  });

  it.each([
    [`echo '{"id":2,"error":"lost"}'`, "Error", /^lost$/],
    [`echo '{"id":2,"error":"no","definite":true}'`, "DefiniteError", /^no$/],
    ["echo hello", "ClientError", /printed `hello` in response to read/],
    [`echo '{"id":1,"result":3}'`, "ClientError", /instead of \{"id":2/],
    [`echo '{"id":2,"type":"fail","result":null}'`, "ClientError", /printed `\{"id":2,"type"/],
    [
      `"${process.execPath}" -e 'setTimeout(() => {}, 1e6)' & echo KeyError >&2; exit 3`,
      "ClientError",
      /status 3 during read; its stderr ends: KeyError$/,
    ],
  ])("that does %s", async (rest, name, message) => {
    const client = await open(rest);
    await expect(client.read("r0")).rejects.toMatchObject({ name, message: expect.stringMatching(message) });
  });

  it("that does not exist is named", async () => {
    const opening = programClient("set", { command: ["no-such-program"] })(context);
    await expect(opening).rejects.toThrow(/status 127 during open.*no-such-program.*not found/);
  });

  it("that hangs is killed with its children", async () => {
    const child = await lasting();
    const client = await open(`${child.command} & wait`);
    const hanging = client.read("r0");
    await child.started;
    for (const expire of timers) expire();
    await expect(hanging).rejects.toThrow(/did not answer read within 4.8 s/);
    expect(await child.ended).toBe(true);
  });

  it("ends with a tester that gets SIGKILL", async () => {
    const built = new URL("../../dist/workloads/program-client/child.js", import.meta.url);
    const [child, program] = [await lasting(), await lasting()];
    const command = ["sh", "-c", `${child.command} & exec ${program.command}`];
    const tester = `const { startChild } = await import("${built}");
      startChild({ command: ${JSON.stringify(command)}, env: {} }, { line: console.log });`;
    const running = spawn(process.execPath, ["--input-type=module", "-e", tester]);
    await Promise.all([child.started, program.started]);
    running.kill("SIGKILL");
    expect([await child.ended, await program.ended]).toEqual([true, true]);
  });
});
