import { once } from "node:events";
import fs from "node:fs";
import http from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import Docker from "dockerode";
import { afterAll, expect, it, onTestFinished, vi } from "vitest";
import { endpoint } from "../daemon/endpoint.ts";
import { loginFor } from "./credentials.ts";
import { present } from "./obtain.ts";

const home = fs.mkdtempSync(join(tmpdir(), "faultline-login-"));
afterAll(() => fs.rmSync(home, { recursive: true }));
const env = { HOME: home, DOCKER_CONFIG: home, PATH: home };
const configure = (config: object) => fs.writeFileSync(join(home, "config.json"), JSON.stringify(config));
const helper = (name: string, user: string) =>
  fs.writeFileSync(
    join(home, `docker-credential-${name}`),
    `#!/bin/sh\nread server\necho '{"Username":"${user}","Secret":"for '$server'"}'`,
    { mode: 0o755 },
  );

it("gives each registry its own credentials, and no other's", () => {
  configure({
    auths: {
      "https://index.docker.io/v1/": { auth: btoa("ann:a:b") },
      "r.test:5000": { identitytoken: "t" },
    },
  });
  expect(loginFor("team/db:1", env).credentials).toMatchObject({ username: "ann", password: "a:b" });
  expect(loginFor("r.test:5000/db", env).credentials).toEqual({
    serveraddress: "r.test:5000",
    identitytoken: "t",
  });
  expect(loginFor("r.test/db", env)).toEqual({});
});

it("asks a registry's helper before the store", () => {
  helper("store", "ann");
  helper("cloud", "<token>");
  configure({ credsStore: "store", credHelpers: { "a.test": "cloud", "c.test": "gone" } });
  expect(loginFor("a.test/db", env).credentials).toMatchObject({ identitytoken: "for a.test" });
  expect(loginFor("b.test/db", env).credentials).toMatchObject({ username: "ann", password: "for b.test" });
  expect(loginFor("c.test/db", env)).toEqual({ trouble: "docker-credential-gone cannot be run (ENOENT)" });
});

it("pulls with them, and says what to do without", async () => {
  let pulled = false;
  const daemon = http.createServer(({ method, headers }, response) => {
    const given = Buffer.from(String(headers["x-registry-auth"]), "base64url").toString();
    if (method === "POST") pulled = given.includes('"password":"secret"');
    response.statusCode = pulled ? 200 : method === "POST" ? 500 : 404;
    response.end(JSON.stringify(pulled ? { Id: "1" } : { message: "unauthorized" }));
  });
  await once(daemon.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => {
    daemon.close();
    vi.unstubAllEnvs();
  });
  for (const name of ["REGISTRY_AUTH_FILE", "XDG_RUNTIME_DIR", "XDG_CONFIG_HOME", "DOCKER_HOST"])
    vi.stubEnv(name, "");
  for (const [name, value] of Object.entries(env)) vi.stubEnv(name, value);
  const docker = new Docker({ host: "127.0.0.1", port: (daemon.address() as AddressInfo).port });
  configure({});
  await expect(present(docker, "r.test/db")).rejects.toThrow(/unauthorized.*docker login r\.test$/);
  configure({ auths: { "r.test": { auth: btoa("ann:secret") } } });
  expect(await present(docker, "r.test/db")).toEqual({ Id: "1" });
});

it("finds Podman's socket, and refuses a context that is not there", () => {
  configure({});
  const podman = (path: string) => path === "/runtime/podman/podman.sock";
  expect(endpoint({ ...env, XDG_RUNTIME_DIR: "/runtime" }, podman)).toBe(
    "unix:///runtime/podman/podman.sock",
  );
  expect(() => endpoint({ ...env, DOCKER_CONTEXT: "gone" }, podman)).toThrow(/context gone does not exist/);
});
