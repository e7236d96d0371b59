/** Builds and pulls with the commands of this machine's Docker, of today's Docker and of Podman. */
import { spawn } from "node:child_process";
import { createHash } from "node:crypto";
import { once } from "node:events";
import fs from "node:fs";
import http from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { buffer, text } from "node:stream/consumers";
import { gzipSync } from "node:zlib";
import type Docker from "dockerode";
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from "vitest";
import { folder } from "../../../src/project/testing/folder.ts";
import { built as dist, onPath } from "../../installation.ts";
import { allPids, readProc } from "../../proc.ts";
import { pack, readText } from "../daemon/archive.ts";
import { connect } from "../daemon/engine.ts";
import { DAEMONS, startDaemon } from "../testing/daemons.ts";
import { importImage, withLibraries } from "./local.ts";
import { built, present } from "./obtain.ts";

if (DAEMONS === undefined) console.warn("SKIPPED: builds and pulls, because DAEMONS is not set");

const BASE = "faultline-test:shell";
const LOGIN = btoa("ann:secret");

/** A registry that has one image under every name, and gives it only to `LOGIN`. */
async function startRegistry(): Promise<string> {
  const digest = (bytes: Buffer) => `sha256:${createHash("sha256").update(bytes).digest("hex")}`;
  const blobs = new Map<string, Buffer>();
  const blob = (type: string, bytes: Buffer) => {
    blobs.set(digest(bytes), bytes);
    return { mediaType: `application/vnd.docker.${type}`, size: bytes.length, digest: digest(bytes) };
  };
  const json = (data: object) => Buffer.from(JSON.stringify(data));
  const layer = await buffer(pack([{ path: "/pulled", mode: 0o644, content: Buffer.from("yes") }]));
  const rootfs = { type: "layers", diff_ids: [digest(layer)] };
  const mediaType = "application/vnd.docker.distribution.manifest.v2+json";
  const manifest = json({
    schemaVersion: 2,
    mediaType,
    config: blob("container.image.v1+json", json({ os: "linux", architecture: "amd64", config: {}, rootfs })),
    layers: [blob("image.rootfs.diff.tar.gzip", gzipSync(layer))],
  });
  const server = http.createServer(({ url = "", headers }, response) => {
    if (headers.authorization !== `Basic ${LOGIN}`)
      return response.writeHead(401, { "www-authenticate": 'Basic realm="test"' }).end();
    const body = blobs.get(url.split("/").at(-1) as string) ?? manifest;
    response.writeHead(200, { "content-type": mediaType, "content-length": body.length }).end(body);
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  afterAll(() => void server.close());
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

const registry = await startRegistry();
const commandLines = () => allPids().map((pid) => readProc(pid, "cmdline").replaceAll("\0", " "));

describe.skipIf(DAEMONS === undefined).each(["this machine's Docker", "Docker", "Podman"])("%s", (name) => {
  const { home } = folder();
  const context = join(home, "context");
  const command = name === "Podman" ? "podman" : "docker";
  let docker: Docker;

  function write(path: string, content: string): void {
    fs.mkdirSync(join(home, path, ".."), { recursive: true });
    fs.writeFileSync(join(home, path), content);
  }

  function configure(auths: object): void {
    const plugins = name === "Docker" ? [`${DAEMONS}/docker/usr/libexec/docker/cli-plugins`] : [];
    write("client/config.json", JSON.stringify({ auths, cliPluginsExtraDirs: plugins }));
  }

  function build(steps: string, more: object = {}, platform?: string) {
    write("context/Dockerfile", steps);
    return built(docker, { context, dockerfile: "Dockerfile", args: {}, ...more }, platform);
  }

  async function containerOf({ Id }: { Id: string }): Promise<Docker.Container> {
    const container = await docker.createContainer({ Image: Id, Cmd: ["sh"] });
    onTestFinished(() => container.remove());
    return container;
  }

  beforeAll(async () => {
    write(".config/containers/registries.conf", `[[registry]]\nlocation = "${registry}"\ninsecure = true`);
    write("context/.dockerignore", "Dockerfile\n.dockerignore");
    write("context/kept", "");
    configure({});
    const daemon = name === "Docker" || name === "Podman" ? await startDaemon(name, home) : undefined;
    if (daemon !== undefined) {
      vi.stubEnv("DOCKER_HOST", `unix://${daemon.socket}`);
      vi.stubEnv("PATH", daemon.PATH);
    }
    vi.stubEnv("DOCKER_CONFIG", join(home, "client"));
    // None of these may keep the image from the daemon, or from BuildKit.
    vi.stubEnv("DOCKER_BUILDKIT", "0");
    vi.stubEnv("BUILDX_BUILDER", "other");
    docker = await connect();
    const tools = ["sh", "sleep"].map((tool) => [`/bin/${tool}`, onPath(tool) as string] as const);
    await importImage(docker, BASE, withLibraries(new Map(tools)));
    return async () => {
      vi.unstubAllEnvs();
      await daemon?.stop();
    };
  });

  it("builds a target with its arguments, labels and health check, and the same image again", async () => {
    const steps = `FROM ${BASE} AS wanted\nARG WORDS\nRUN echo "$WORDS" > /out\nLABEL kind=test\nHEALTHCHECK CMD true\nFROM wanted\nRUN exit 1`;
    const more = { target: "wanted", args: { WORDS: 'a, "b"=c' } };
    const image = await build(steps, more);
    const container = await containerOf(image);
    expect(await readText(container, "/out")).toBe('a, "b"=c\n');
    expect((await container.inspect()).Config).toMatchObject({
      Labels: { kind: "test" },
      Healthcheck: { Test: ["CMD-SHELL", "true"] },
    });
    expect((await build(steps, more)).Id).toBe(image.Id);
  });

  it("builds with RUN --mount", async () => {
    const image = await build(`FROM ${BASE}\nRUN --mount=type=bind,target=/in echo /in/k* > /out`);
    expect(await readText(await containerOf(image), "/out")).toBe("/in/kept\n");
  });

  it("builds for a platform", async () => {
    expect(await build("FROM scratch\nCOPY kept /", {}, "linux/s390x")).toMatchObject({
      Architecture: "s390x",
    });
  });

  // Podman's command adds a Dockerfile from outside to the context.
  it.each(name === "Podman" ? ["Dockerfile"] : ["Dockerfile", "../outer.Dockerfile"])(
    "copies no %s that is outside or ignored",
    async (dockerfile) => {
      const steps = "FROM scratch\nCOPY . /x";
      write("outer.Dockerfile", steps);
      const container = await containerOf(await build(steps, { dockerfile }));
      expect((await text(await container.getArchive({ path: "/x" }))).match(/x\/[\w.]+/g)).toEqual([
        "x/kept",
      ]);
    },
  );

  it("reports the failing step and its output", async () => {
    await expect(build(`FROM ${BASE}\nRUN echo $((6 * 7))th && exit 3`)).rejects.toMatchObject({
      name: "UsageError",
      message: expect.stringMatching(/Dockerfile cannot be built:.*RUN echo.*42th.*(code:|status) 3/s),
    });
  });

  it("gives a secret to the build but not to a command line, and ends the command after SIGKILL", async () => {
    const secret = "987.654321";
    write("context/Dockerfile", `FROM ${BASE}\nARG PAUSE\nRUN sleep $PAUSE`);
    const script = `
      const { connect } = await import("${dist}cluster/docker/daemon/engine.js");
      const { built } = await import("${dist}cluster/docker/images/obtain.js");
      const args = { PAUSE: process.env.API_TOKEN };
      await built(await connect(), { context: "${context}", dockerfile: "Dockerfile", args });`;
    const env = { ...process.env, API_TOKEN: secret };
    const tester = spawn(process.execPath, ["-e", script], { env, stdio: "inherit" });
    onTestFinished(() => void tester.kill());
    const own = () => commandLines().filter((line) => line.includes(secret) || line.includes(context));
    await expect.poll(own, { interval: 200, timeout: 60_000 }).toContain(`sleep ${secret} `);
    expect(own().filter((line) => line.includes(secret))).toHaveLength(1);
    tester.kill("SIGKILL");
    // Podman's daemon lets the step of a cancelled build finish.
    const left = name === "Podman" ? [`sleep ${secret} `] : [];
    await expect.poll(own, { interval: 200, timeout: 30_000 }).toEqual(left);
  });

  it("pulls with the user's login, and says what to do without", async () => {
    const image = `${registry}/team/db:1`;
    await expect(present(docker, image)).rejects.toThrow(`${command} login ${registry},`);
    configure({ [registry]: { auth: LOGIN } });
    expect(await readText(await containerOf(await present(docker, image)), "/pulled")).toBe("yes");
  });
});
