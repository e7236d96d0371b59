import { once } from "node:events";
import net from "node:net";
import { expect, it, onTestFinished } from "vitest";
import { adviceAtStart, adviceOnLoss, obstacleAt } from "./obstacles.ts";

it.each([
  ["holds the connection", () => {}, undefined],
  ["greets and closes", (socket) => socket.end("too many clients"), undefined],
  ["closes", (socket) => socket.end(), "dropped"],
  ["resets", (socket) => socket.resetAndDestroy(), "dropped"],
])("finds the obstacle of a server that %s", async (_, serve, kind) => {
  const server = net.createServer((socket) => serve(socket.on("error", () => {})));
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void server.close());
  expect((await obstacleAt({ host: "127.0.0.1", port: server.address().port }, 20_000))?.kind).toBe(kind);
});

it.each([
  [
    "db-0.db.prod.svc.cluster.local",
    { kind: "unresolved" },
    /only inside its Kubernetes cluster.*statefulSet/,
  ],
  ["db-0.db.prod.svc", { kind: "unresolved" }, /only inside its Kubernetes cluster/],
  ["db.example", { kind: "unresolved" }, /spelling/],
  ["10.244.1.7", { kind: "unanswered" }, /private address.*statefulSet/],
  ["db.example", { kind: "unrouted", address: "172.20.0.3" }, /^172\.20\.0\.3 is a private address/],
  ["fd00::7", { kind: "unrouted" }, /private address/],
  ["192.0.2.1", { kind: "unanswered" }, /firewall blocks port 2379/],
  ["10.244.1.7", { kind: "refused" }, /localhost only/],
  ["localhost", { kind: "refused", address: "::1" }, /or the tunnel/],
])("gives advice that suits %s and %j", (host, obstacle, advice) => {
  expect(adviceAtStart({ host, port: 2379 }, obstacle)).toMatch(advice);
});

it("says that a name has moved only if it has", () => {
  const adviceAfter = (former) =>
    adviceOnLoss({ host: "db.example", port: 1 }, { kind: "refused", address: "10.0.0.2" }, former);
  expect(adviceAfter("10.0.0.1")).toMatch(/10\.0\.0\.1 at the start.*now resolves to 10\.0\.0\.2/);
  expect(adviceAfter("10.0.0.2")).toMatch(/new address/);
});
