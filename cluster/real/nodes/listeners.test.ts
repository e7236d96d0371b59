import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { expect, it, onTestFinished } from "vitest";
import { openPortsOf } from "./listeners.ts";

it("finds the ports of a process, and not those of its neighbours", async () => {
  const server = createServer().listen(0, "127.0.0.1");
  onTestFinished(() => void server.close());
  await once(server, "listening");
  const own = { port: (server.address() as AddressInfo).port, isOnlyOnLocalhost: true };
  expect((openPortsOf([process.pid]) ?? []).filter(({ port }) => port === own.port)).toEqual(
    process.platform === "linux" ? [own] : [],
  );
  expect(openPortsOf([process.ppid]) ?? []).not.toContainEqual(own);
});
