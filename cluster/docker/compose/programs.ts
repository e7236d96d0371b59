/** The services of a compose file as programs of this machine, for the backends that have no containers. */

import { resolve } from "node:path";
import { withEntry } from "../../services/image/tree.ts";
import { IN_IMAGE, type ProgramInImage } from "../../services/launch.ts";
import { isInside } from "../../services/start/project.ts";
import type { ImageModel } from "../dockerfile/image.ts";
import type { Layout, Service } from "../service.ts";
import { containerOf, imageOf, refusal } from "./container.ts";
import { relocated } from "./relocated.ts";

/** The ports of the compose file, or else those of the Dockerfile. */
export function portsOfService({ ports = [] }: Service, image: ImageModel | undefined): readonly number[] {
  return ports.length > 0 ? ports : (image?.ports ?? []);
}

/** What the container would run. `hasOwnRoot` is true where a node can have files at any path. Throws UsageError. */
export function programOfService(service: Service, layout: Layout, hasOwnRoot: boolean): ProgramInImage {
  const { hostname, volumes, dependsOn = {} } = service;
  const image = imageOf(service, layout);
  const helper = Object.keys(dependsOn).find((name) => layout.helpers.some((each) => each.name === name));
  if (helper !== undefined)
    throw refusal(service, `depends on ${helper}, which is no node; add it to compose.nodes`);
  const container = containerOf(service, image);
  const { files, workdir, ...started } = container;
  const program = {
    ...started,
    ports: portsOfService(service, image),
    aliases: [...new Set([hostname, ...service.aliases])],
    startsAfter: Object.keys(dependsOn),
  };
  const named = withEntry(files, "/etc/hostname", {
    kind: "file",
    mode: 0o644,
    source: Buffer.from(`${hostname}\n`),
  });
  if (hasOwnRoot)
    return {
      ...program,
      [IN_IMAGE]: { cwd: workdir, project: { folder: workdir, hidden: [], image: named, hostname } },
    };
  const { folder, moved, command, env } = relocated(container);
  const shared = volumes.find(
    ({ path }) => !isInside(workdir, path) && ![workdir, ...moved].some((each) => isInside(path, each)),
  );
  if (shared !== undefined)
    throw refusal(
      service,
      `has a volume at ${shared.path}, which all nodes would share here; pass that path in a variable or an argument`,
    );
  return {
    ...program,
    command,
    env,
    [IN_IMAGE]: { cwd: resolve(folder + workdir), project: { folder, hidden: [] } },
  };
}
