import { once } from "node:events";
import net from "node:net";
import { expect, it, onTestFinished } from "vitest";
import { obstacleAt } from "./obstacles.ts";

it.each([
  ["holds the connection", () => {}, undefined],
  ["greets and closes", (socket) => socket.end("too many clients"), undefined],
  ["closes", (socket) => socket.end(), "dropped"],
  ["resets", (socket) => socket.resetAndDestroy(), "dropped"],
])("finds the obstacle of a server that %s", async (_, serve, kind) => {
  const server = net.createServer((socket) => serve(socket.on("error", () => {})));
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void server.close());
  expect(await obstacleAt({ host: "127.0.0.1", port: server.address().port }, 20_000)).toBe(kind);
});
