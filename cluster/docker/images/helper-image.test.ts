import { once } from "node:events";
import http from "node:http";
import type { AddressInfo } from "node:net";
import Docker from "dockerode";
import { expect, it, onTestFinished, vi } from "vitest";
import { helperImage } from "./helper-image.ts";

it("is pulled and built without any command", async () => {
  const images = new Set<string>();
  const daemon = http.createServer((request, response) => {
    const { pathname, searchParams: query } = new URL(request.url as string, "http://daemon");
    if (pathname === "/images/create") images.add(`${query.get("fromImage")}:${query.get("tag")}`);
    if (pathname === "/build") images.add(query.get("t") as string);
    const [, Id] = /^\/images\/(.+)\/json$/.exec(pathname) ?? [];
    response.statusCode = Id === undefined || images.has(Id) ? 200 : 404;
    request.resume().on("end", () => response.end(`${JSON.stringify({ Id })}\n`));
  });
  await once(daemon.listen(0, "127.0.0.1"), "listening");
  vi.stubEnv("PATH", "");
  onTestFinished(() => {
    daemon.close();
    vi.unstubAllEnvs();
  });
  const docker = new Docker({ host: "127.0.0.1", port: (daemon.address() as AddressInfo).port });
  const { Id } = await helperImage(docker, undefined);
  expect([...images]).toEqual(["node:26-slim", Id]);
});
