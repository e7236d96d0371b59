/** The backend for systems of the older `System` type. */
import type { Place } from "../../core/place.ts";
import { connectOf, definitionOf, placeOfSystems } from "../real/legacy.ts";
import type { System } from "../real/system.ts";
import { dockerBackend, general } from "./backend.ts";
import type { ContainerSystem } from "./definition.ts";

/**
 * Makes a backend whose nodes are containers of the daemon that DOCKER_HOST names, or of this machine's.
 *
 * @example
 * declare const store: System<KvApi>;
 * const place = dockerPlace([store]);
 */
export function dockerPlace<Api>(systems: readonly System<Api>[]): Place<Api> {
  return placeOfSystems(general, systems, (system) =>
    dockerBackend.place(inContainers(system), connectOf(system)),
  );
}

function inContainers(system: System<unknown>): ContainerSystem {
  return {
    ...definitionOf(system),
    image(_, plan) {
      const { image, files } = system.packed(plan);
      return { name: image, copy: files, entrypoint: [], dataDirectory: "/data" };
    },
  };
}
