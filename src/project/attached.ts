/** What attached clusters add to a project: a backend that knows them, and a fault for each command of the user's own. */
import { Attachment } from "../../cluster/attached/definition.ts";
import { suggestion } from "../../core/plan/names.ts";
import { parse } from "../../core/plan.ts";
import { UsageError } from "../../core/usage-error.ts";
import { commandFault } from "../../nemesis/command.ts";
import { withOwnFaults } from "../../nemesis/index.ts";
import { COMMANDED } from "../attached/allowed.ts";
import {
  ATTACHED,
  type AttachedBackend,
  type Attaching,
  attachedBackend,
  type Declared,
} from "../attached/backend.ts";
import type { Registry } from "../registry.ts";

const NAME = /^[a-z][a-z\d-]*$/;
/** `heal-core` and `heal-all` are the runner's own calls. */
const RESERVED = ["core", "all", "none"];

/** Throws UsageError. */
export function withAttached<Given extends Registry>(
  registry: Given,
  declared: Declared,
  attaching?: Attaching,
): Given {
  const systems = registry.systems.map(({ name }) => name);
  for (const [name, attachment] of Object.entries(declared.attached ?? {})) {
    if (!systems.includes(name))
      throw new UsageError(`attached: there is no system ${name}; ${suggestion(name, systems)}`);
    parse(Attachment, attachment, `attached.${name}`);
  }
  for (const { name, attached = {} } of registry.systems)
    parse(Attachment, attached, `system ${name}: attached`);
  const others = registry.backends.filter(({ name }) => name !== ATTACHED);
  const backend = attachedBackend(others, declared, attaching);
  const names = new Set(registry.systems.flatMap((system) => backend.commanded(system)));
  const own = [...names].filter((name) => !COMMANDED.includes(name));
  for (const name of own) {
    if (!NAME.test(name))
      throw new UsageError("the name of a command has small letters, digits and dashes only");
    if (RESERVED.includes(name) || registry.faults.some((fault) => fault.name === name && !fault.isOptIn))
      throw new UsageError(`command ${name}: that name is taken; choose another, such as my-${name}`);
  }
  const faults = withOwnFaults(
    registry.faults,
    own.map((name) => commandFault(name, false)),
  );
  return { ...registry, faults, backends: [...others, backend] };
}

export function attachedIn({ backends }: Registry): AttachedBackend {
  return backends.find(({ name }) => name === ATTACHED) as AttachedBackend;
}
