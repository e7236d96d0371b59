import { expect, it } from "vitest";
import type { Inspected } from "../images/obtain.ts";
import type { Service } from "../service.ts";
import { volumesOf } from "./volumes.ts";

it.each([
  ["/tmp", [], ["/data"]],
  ["/data", [], []],
  ["/data/", ["/data"], []],
  ["/data", ["/a", "/b"], ["/a", "/b"]],
])("beside a tmpfs at %s, an image with the volumes %j gets %j", (tmpfs, declared, expected) => {
  const service = { volumes: [], settings: { HostConfig: { Tmpfs: { [tmpfs]: "" } } } } as unknown as Service;
  const image = { Config: { Volumes: Object.fromEntries(declared.map((path) => [path, {}])) } } as Inspected;
  expect(volumesOf(service, image).map(({ path }) => path)).toEqual(expected);
});
