/** What a user's definition declares, and what became of it in one run. Nothing of it may be ignored in silence. */
import type { Verdict } from "../../../core/checker.ts";
import type { Fault } from "../../../core/fault.ts";
import { suggestion } from "../../../core/plan/names.ts";
import { ASSERTIONS } from "../../../core/result/assertions/verdict.ts";
import type { DeclarationsReport } from "../../../core/runner/interfaces.ts";
import { type Omission, remarksIn } from "../../../core/scope.ts";
import { builtinServices } from "../../../systems/builtin-services.ts";
import { unwrappedClient } from "../../../systems/connect.ts";
import type { SystemDefinition } from "../../../systems/define.ts";
import { ADMIN_HOOKS, withReplacedHooks } from "../../../systems/hooks/catalogue.ts";
import { requestsOf, withOwnRequests } from "../../../systems/requests.ts";
import type { ClientObserver } from "../../../workloads/connection.ts";
import { builtins, clientOf } from "../../registry.ts";
import type { Resolved } from "../assemble.ts";
import { erasableAssertions } from "../remarks.ts";
import { uncomparedReplicas } from "../stores.ts";
import { HookCalls } from "./calls.ts";
import { unusedIn, unusedMethods } from "./unused.ts";

export class Declarations {
  /** The system whose functions are followed. The backend has to run this one. */
  readonly system: SystemDefinition;
  /** Undefined unless the workload's client is the user's. */
  readonly clients: ClientObserver | undefined;
  readonly #resolved: Resolved;
  readonly #isOwn: boolean;
  readonly #calls = new HookCalls();
  #unusedMethods: readonly Omission[] | undefined;

  constructor(resolved: Resolved) {
    const { system, workload, registry } = resolved;
    this.#resolved = resolved;
    this.#isOwn = !builtins.systems.includes(system);
    this.system = this.#isOwn ? this.#watched(system) : system;
    const kind = clientOf(workload);
    // A project's own workload may call any method.
    const isShared = registry.workloads.some(
      (each) => each.client === kind && !builtins.workloads.includes(each),
    );
    const closing = `clients.${kind}.close, or disconnect,`;
    this.clients = this.#isOwn
      ? {
          opened: (client) => {
            const kinds = Object.keys(system.clients);
            this.#unusedMethods ??= isShared ? [] : unusedMethods(unwrappedClient(client), kind, kinds);
          },
          closed: (done) => void this.#calls.follow(done, closing, "probe"),
        }
      : undefined;
  }

  /** The form of a fault in which the calls of the user's code are followed. */
  watchedFault(fault: Fault): Fault {
    const { name, needs } = fault;
    if (needs.includes("requests"))
      return withOwnRequests([], this.system).find((own) => own.name === name) ?? fault;
    const isBuiltIn = needs.includes("commands") || builtins.faults.some((each) => each.name === name);
    return isBuiltIn ? fault : this.#calls.watchedFault(fault);
  }

  /** `found` are the run's other verdicts. */
  report(found: readonly Verdict[]): DeclarationsReport {
    const { system, workload, plan, registry } = this.#resolved;
    const calls = this.#calls;
    // The search for a leader reports a defect of `leads` itself.
    const hasLeads = found.some(({ checker }) => checker === "leads");
    const verdicts = calls.verdicts().filter(({ reason }) => !(hasLeads && /^\S*leads /.test(reason)));
    const unused = this.#isOwn ? [...unusedIn(system, plan, registry), ...(this.#unusedMethods ?? [])] : [];
    const hasNoState =
      this.#isOwn &&
      system.admin?.state !== undefined &&
      unused.every(({ what }) => what !== "admin.state") &&
      [...found, ...verdicts].every(
        ({ checker, validity }) => checker !== "final-state" && validity === "valid",
      );
    const hasAssertions = found.some(({ checker }) => checker === ASSERTIONS);
    const omissions = {
      notCompared: [
        ...(hasNoState ? [this.#uncomparedState()] : uncomparedReplicas(system, workload, plan)),
        ...(hasAssertions ? erasableAssertions(system, plan) : []),
      ],
      notTried: [...calls.omissions(), ...unused, ...this.#unsentRequests()],
    };
    return { verdicts, omissions, remarks: remarksIn(omissions) };
  }

  #watched(system: SystemDefinition): SystemDefinition {
    return withReplacedHooks(system, (hook, path, role) => {
      const [, service = "", field] = /^services\.([^.]+)\.(\w+)/.exec(path) ?? [];
      // A user may add requests to a built-in service, whose other functions are Faultline's.
      const isBuiltIn =
        Object.hasOwn(builtinServices, system.services?.[service]?.name ?? "") && field !== "admin";
      return isBuiltIn ? undefined : this.#calls.watched(hook, path, role);
    });
  }

  #uncomparedState(): Omission {
    const detail = this.#calls.errorOf("admin.state");
    const why =
      this.#resolved.plan.nodes < 2
        ? "there is only one node"
        : detail === undefined
          ? "admin.state never showed all nodes at one position"
          : "admin.state failed on a node";
    return { kind: "checker", what: "final-state", why, ...(detail && { detail }) };
  }

  /** A misspelt hook is one of these too, since any name in `admin` is a request. */
  #unsentRequests(): Omission[] {
    const { system, plan } = this.#resolved;
    return requestsOf(system).flatMap(({ name, method }): Omission | [] => {
      if (plan.faults.includes(name)) return [];
      const hint = suggestion(method, ADMIN_HOOKS);
      if (hint.endsWith("?") && !ADMIN_HOOKS.includes(method))
        return {
          what: `the hook admin.${method}`,
          why: "no hook has this name, so Faultline treats the function as a request of your own",
          detail: hint,
        };
      const why = "this request in admin is not among the faults";
      return { kind: "fault", what: name, why, remedy: "Name it in `--faults`." };
    });
  }
}
