import { once } from "node:events";
import net from "node:net";
import { expect, it, onTestFinished } from "vitest";
import { reset } from "./reset.ts";

async function dial() {
  const server = net.createServer({ allowHalfOpen: true }).listen(0, "127.0.0.1");
  onTestFinished(() => void server.close());
  await once(server, "listening");
  const peer = once(server, "connection").then(([socket]) => socket.on("error", () => {}));
  return { socket: net.connect(server.address().port, "127.0.0.1"), peer };
}

it("resets an open connection", async () => {
  const { socket, peer } = await dial();
  const [far] = await Promise.all([peer, once(socket, "connect")]);
  reset(socket);
  expect(await once(far.resume(), "error")).toMatchObject([{ code: "ECONNRESET" }]);
});

it("closes a socket that is ended before it has connected", async () => {
  const { socket } = await dial();
  reset(socket.end("last"));
  expect(await once(socket, "close")).toEqual([false]);
});

it("closes a socket amid its shutdown", async () => {
  const { socket } = await dial();
  await once(socket, "connect");
  socket.end();
  await new Promise(process.nextTick);
  reset(socket);
  expect(await once(socket, "close")).toEqual([false]);
});
