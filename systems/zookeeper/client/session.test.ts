/** The client against a server that follows a script: whatever it sends, only requests fail. */
import { once } from "node:events";
import net from "node:net";
import { expect, it, onTestFinished } from "vitest";
import { int, long, sized, text } from "./jute.ts";
import { connect } from "./session.ts";

const granted = (timeoutMs) => sized(int(0), int(timeoutMs), long(7n), sized(Buffer.alloc(16)));
const response = (xid, code, ...body) => sized(int(xid), long(1n), int(code), ...body);
const znode = (data, version) => [text(data), long(1n), long(2n), Buffer.alloc(16), int(version)];
const notification = response(-1, 0, int(3), int(3), text("/a"));

/** Each step is the answer to one request: bytes, or a function of the socket. */
async function serve(steps, requestTimeoutMs = 60_000, credentials = undefined) {
  const sockets = [];
  const server = net.createServer((socket) => {
    sockets.push(socket.on("error", () => {}));
    socket.on("data", (request) => {
      const step = steps.shift();
      if (Buffer.isBuffer(step)) socket.write(step);
      else step?.(socket, request);
    });
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => {
    for (const socket of sockets) socket.destroy();
    server.close();
  });
  return connect(
    {
      address: "127.0.0.1",
      port: server.address().port,
      requestTimeoutMs,
      sessionTimeoutMs: 600_000,
    },
    credentials,
  );
}

it("counts the notifications before a response, and not those behind it, however the bytes are split", async () => {
  const bytes = Buffer.concat([notification, response(1, 0, ...znode("x", 5)), notification]);
  const split = (socket) =>
    socket.write(bytes.subarray(0, 2), () => setTimeout(() => socket.write(bytes.subarray(2)), 5));
  const session = await serve([granted(600_000), split]);
  expect(await session.get("/a")).toEqual({ data: "x", zxid: 2, version: 5, notifications: 1 });
});

it.each([
  ["a short response", response(1, 0, int(99)), /malformed/],
  ["another request's response", response(2, 0), /out of order/],
  ["an empty frame", sized(), /malformed/],
  ["a closed connection", (socket) => socket.end(), /closed/],
])("leaves the outcome unknown after %s, and sends nothing more", async (_, step, message) => {
  const session = await serve([granted(600_000), step]);
  const error = await session.get("/a").catch((thrown) => thrown);
  expect(error.message).toMatch(message);
  expect(error.definite).toBeUndefined();
  await expect(session.set("/a", "x")).rejects.toMatchObject({ message: "not connected", definite: true });
});

it.each([
  [-103, "BADVERSION", true],
  [-4, "CONNECTIONLOSS", false],
  [-999, "error -999", false],
])("reads the error %i as %s", async (code, message, definite) => {
  const session = await serve([granted(600_000), response(1, code)]);
  await expect(session.set("/a", "x")).rejects.toMatchObject({ message, definite });
  expect(session.isOpen).toBe(true);
});

it("tells a server the last zxid that a resumed session has seen", async () => {
  const seen = [];
  const greet = (socket, request) => seen.push(request.readBigInt64BE(8)) && socket.write(granted(600_000));
  const session = await serve([greet, response(1, 0, text("/a"))]);
  await session.create("/a", "");
  await serve([greet], 60_000, session.credentials);
  expect(seen).toEqual([0n, 1n]);
});

it("reports an expired session, and a silent server", async () => {
  await expect(serve([granted(0)])).rejects.toThrow("SESSIONEXPIRED");
  await expect(serve([], 20)).rejects.toThrow("timed out");
});
