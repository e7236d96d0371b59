import { spawnSync } from "node:child_process";
import { expect, it } from "vitest";

it("loads the libraries for SSH and gRPC only when the client needs them", () => {
  const script = `
    const { loadClient } = await import(${JSON.stringify(new URL("client.ts", import.meta.url))});
    const require = (await import("node:module")).createRequire(import.meta.resolve("dockerode"));
    const loaded = () => ["ssh2", "grpc-js"].filter((name) => Object.keys(require.cache).some((file) => file.includes(name)));
    await loadClient();
    const before = loaded();
    const agent = require("docker-modem/lib/ssh.js")({});
    console.log(JSON.stringify([before, loaded(), typeof agent.createConnection]));`;
  const { stdout, stderr } = spawnSync(process.execPath, ["--input-type=module", "-e", script], {
    encoding: "utf8",
  });
  expect(stdout.trim(), stderr).toBe('[[],["ssh2"],"function"]');
});
