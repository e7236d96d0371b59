import { once } from "node:events";
import { createServer } from "node:https";
import { afterAll, beforeAll, expect, it } from "vitest";
import { respondsAt } from "../../cluster/services/probes.ts";
import { testCertificate } from "../../cluster/services/tls/certificates.ts";
import { linesOf } from "../generic/watch/lines.ts";
import { httpClient } from "./client.ts";

const ann = testCertificate("ann");
const server = createServer({ ...testCertificate("server"), requestCert: true }, ({ socket }, response) =>
  response.end(socket.getPeerCertificate().subject.CN),
);
beforeAll(() => once(server.listen(0, "127.0.0.1"), "listening"));
afterAll(() => void server.close());

function contextOf(tls) {
  const { address, port } = server.address();
  const services = { api: { url: `https://${address}:${port}`, nodes: [{ address }], tls } };
  const runtime = { timer: () => ({ cancel() {} }), clock: { monotonic: () => 0 } };
  return { address, port, service: "api", services, runtime };
}

it("gives the service's certificate to paths, URLs, probes and watches", async () => {
  const context = contextOf(ann);
  expect(await httpClient(context).get("/")).toBe("ann");
  expect(await httpClient(context).get(context.services.api.url)).toBe("ann");
  await respondsAt("/")(context);
  const lines = [];
  for await (const line of linesOf(context, "/", new AbortController().signal, new Set())) lines.push(line);
  expect(lines).toEqual(["ann"]);
});

it("sends nothing to a server of another authority, and accepts any without one", async () => {
  await expect(httpClient(contextOf({ ...ann, ca: ann.cert })).post("/")).rejects.toMatchObject({
    definite: true,
  });
  expect(await httpClient(contextOf({ ...ann, ca: "" })).get("/")).toBe("ann");
});

it("refuses an https URL of a service without tls", async () => {
  const context = contextOf(undefined);
  await expect(httpClient(context).get(context.services.api.url)).rejects.toThrow(/give its service tls/);
});
