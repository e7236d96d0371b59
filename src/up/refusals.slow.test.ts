import { existsSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { folder } from "../project/testing/folder.ts";

const { home, cli } = folder();

it.each([
  ["up --place simulated", /simulator; use --place docker/],
  ["up --place attached --system etcd", /is up already; to start a cluster, use --place docker/],
  ["up --endpoints 127.0.0.1:1", /is up already; leave the flag out/],
  ["up status", /no cluster is up in this folder; start one/],
  ["run --keep", /--keep: .* simulator; use --place docker/],
  ["repro split-brain --keep", /--keep: .* simulator; use --place docker/],
])("%s is refused before anything runs", async (line, error) => {
  expect(await cli(line)).toMatchObject({ status: 254, stderr: expect.stringMatching(error) });
  expect(existsSync(join(home, "store"))).toBe(false);
});
