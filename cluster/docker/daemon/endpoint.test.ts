import { expect, it } from "vitest";
import { folderWith } from "../../services/start/testing/folder.ts";
import { endpoint } from "./endpoint.ts";

const env = { HOME: folderWith({ ".docker/config.json": "{}" }) };

it("finds Podman's socket, and refuses a context that is not there", () => {
  const podman = (path: string) => path === "/runtime/podman/podman.sock";
  expect(endpoint({ ...env, XDG_RUNTIME_DIR: "/runtime" }, podman)).toBe(
    "unix:///runtime/podman/podman.sock",
  );
  expect(() => endpoint({ ...env, DOCKER_CONTEXT: "gone" }, podman)).toThrow(/context gone does not exist/);
});
