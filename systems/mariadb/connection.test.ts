import { once } from "node:events";
import { createServer } from "node:net";
import { setTimeout } from "node:timers/promises";
import { expect, it, onTestFinished } from "vitest";
import { connect } from "./connection.ts";

/** The first packet of a server that has every capability, and so TLS. */
function greeting() {
  const body = Buffer.concat([
    Buffer.from("\x0a10.11.0-MariaDB\0"),
    Buffer.alloc(4 + 8 + 1),
    Buffer.from([0xff, 0xff, 45, 2, 0, 0xff, 0xff, 21]),
    Buffer.alloc(10 + 13),
    Buffer.from("mysql_native_password\0"),
  ]);
  return Buffer.concat([Buffer.from([body.length, 0, 0, 0]), body]);
}

it.each(["resetAndDestroy", "end"])(
  "only rejects after the server's %s during the start of TLS",
  async (end) => {
    const server = createServer((socket) => {
      socket.on("error", () => {}).once("data", () => socket[end]());
      socket.write(greeting());
    });
    await once(server.listen(0, "127.0.0.1"), "listening");
    const uncaught = [];
    process.setUncaughtExceptionCaptureCallback((error) => uncaught.push(error));
    onTestFinished(() => {
      process.setUncaughtExceptionCaptureCallback(null);
      server.close();
    });
    const tls = { rejectUnauthorized: false };
    const endpoint = { address: "127.0.0.1", port: server.address().port, path: "/shop", tls };
    await expect(connect(endpoint, 60_000)).rejects.toThrow(/ECONNRESET|EPIPE|closed/);
    await setTimeout(10);
    expect(uncaught).toEqual([]);
  },
);
