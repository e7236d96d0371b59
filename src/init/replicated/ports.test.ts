import { once } from "node:events";
import { createServer } from "node:net";
import { expect, it, onTestFinished } from "vitest";
import { openPorts } from "./ports.ts";

it.each([
  ["HTTP", "Welcome"],
  ["plain TCP", "You are trying to access MongoDB over HTTP"],
])("takes a port for %s if its page says: %s", async (protocol, page) => {
  const server = createServer((socket) =>
    socket.once("data", () => socket.end(`HTTP/1.0 200 OK\r\n\r\n${page}`)),
  );
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void server.close());
  const { port } = server.address();
  const context = { nodes: ["n1"], runtime: { timer: (_, fire) => fire() }, addressOf: () => "127.0.0.1" };
  expect(await openPorts(context, { listening: () => [{ port }] }, true)).toEqual([[{ port, protocol }]]);
});
