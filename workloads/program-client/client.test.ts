import { spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { describe, expect, it, onTestFinished, vi } from "vitest";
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

function isRunning(pid: number): boolean {
  try {
    return !/\) Z /.test(readFileSync(`/proc/${pid}/stat`, "utf8"));
  } catch {
    return false;
  }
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
      "sleep 60 & echo KeyError >&2; exit 3",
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
    const client = await open('sleep 60 & echo "{\\"id\\":2,\\"result\\":$!}"; wait');
    const child = (await client.read("r0")) as number;
    const hanging = client.read("r0");
    for (const expire of timers) expire();
    await expect(hanging).rejects.toThrow(/did not answer read within 4.8 s/);
    await vi.waitFor(() => expect(isRunning(child)).toBe(false), 10_000);
  });

  it("ends with a tester that gets SIGKILL", async () => {
    const built = new URL("../../dist/workloads/program-client/child.js", import.meta.url);
    const tester = `const { startChild } = await import("${built}");
      startChild({ command: ["sh", "-c", "sleep 60 & echo $$ $!; wait"], env: {} }, { line: console.log });`;
    const running = spawn(process.execPath, ["--input-type=module", "-e", tester]);
    const pids = String(await once(running.stdout, "data"))
      .trim()
      .split(" ")
      .map(Number);
    expect(pids.map(isRunning)).toEqual([true, true]);
    running.kill("SIGKILL");
    await vi.waitFor(() => expect(pids.map(isRunning)).toEqual([false, false]), 10_000);
  });
});
