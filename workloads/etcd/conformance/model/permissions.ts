/** Who may do what while authentication is on, as in the newest releases of etcd. */
import type { RequestOp } from "../../client/request.ts";
import { type ApiRequest, NOBODY, ROOT } from "../signature.ts";
import { AUTH_FAILED, DENIED, type Errors, USER_EMPTY, USER_NOT_FOUND } from "./errors.ts";
import { endOf, type Interval, isEmpty, keysOf, type State } from "./state.ts";

export type Access = "read" | "write";

export class Permissions {
  readonly #state: State;
  readonly #user: string;
  readonly #roles: readonly string[];
  readonly #errors: Errors;

  constructor(state: State, user: string, errors: Errors) {
    this.#state = state;
    this.#user = user;
    this.#roles = state.users.get(user)?.roles ?? [];
    this.#errors = errors;
  }

  /** Adds the errors that the user must or may get. */
  check(request: ApiRequest): void {
    if (this.#unrestricted) return;
    const known = this.#state.users.has(this.#user);
    // A user that does not exist cannot get a token, but a JSON Web Token outlives its user.
    this.#errors.allow(!known, DENIED, USER_EMPTY, AUTH_FAILED);
    this.#errors.allow(!known && this.#user !== NOBODY, USER_NOT_FOUND);
    switch (request.kind) {
      case "range":
      case "put":
      case "delete-range":
      case "txn":
        this.#checkOp(request);
        return;
      case "lease-grant":
        this.#deny(!known);
        return;
      case "lease-revoke":
      case "lease-keep-alive":
        this.#deny(!known);
        this.#needLease("write", request.id);
        return;
      case "lease-time-to-live":
        this.#deny(!known);
        if (request.keys === true) this.#needLease("read", request.id);
        return;
      case "lease-leases":
        this.#deny(!known);
        for (const id of this.#state.leases.keys()) this.#needLease("read", id);
        return;
      case "user-get":
        this.#deny(!known || request.name !== this.#user);
        return;
      case "role-get":
        this.#deny(!this.#roles.includes(request.name));
        return;
      case "login":
        return;
      default:
        // Releases differ in who may look at these.
        if (isPublic(request)) this.#errors.allow(true, DENIED);
        else this.#deny(true);
    }
  }

  need(access: Access, interval: Interval): void {
    if (this.#unrestricted) return;
    // The documentation does not say what an interval without keys takes.
    if (isEmpty(interval)) this.#errors.allow(true, DENIED, USER_EMPTY, AUTH_FAILED);
    else this.#deny(!this.has(access, interval));
  }

  /** Whether the permissions of all roles together cover the interval. */
  has(access: Access, interval: Interval): boolean {
    if (this.#unrestricted) return true;
    const granted = this.#roles
      .flatMap((role) => this.#state.roles.get(role) ?? [])
      .filter(({ type }) => type === access || type === "readwrite");
    for (let key = interval.key; key < endOf(interval);) {
      const from = key;
      const covering = granted.find((permission) => permission.key <= from && from < endOf(permission));
      if (covering === undefined) return false;
      key = endOf(covering);
    }
    return true;
  }

  get #unrestricted(): boolean {
    return !this.#state.authEnabled || this.#roles.includes(ROOT);
  }

  /** Both branches of a transaction count, whichever is taken. */
  #checkOp(op: RequestOp): void {
    if (op.kind === "txn") {
      for (const comparison of op.compare) this.need("read", comparison);
      for (const inner of [...op.success, ...op.failure]) this.#checkOp(inner);
      return;
    }
    if (op.kind === "range" || op.prevKv === true) this.need("read", op);
    if (op.kind !== "range") this.need("write", op);
    if (op.kind === "put") this.#needLease("write", op.lease ?? "0");
  }

  #needLease(access: Access, lease: string): void {
    for (const key of keysOf(this.#state, lease)) this.need(access, { key });
  }

  #deny(condition: boolean): void {
    this.#errors.require(condition, DENIED);
    this.#errors.allow(condition && !this.#state.users.has(this.#user), USER_EMPTY, AUTH_FAILED);
  }
}

function isPublic(request: ApiRequest): boolean {
  if (request.kind === "alarm") return request.action === "get";
  return request.kind === "status" || request.kind === "auth-status" || request.kind === "member-list";
}
