/** How a script may call the functions of the workloads on leases. */
import { z } from "zod";
import type { ElectionSignature } from "../../../checkers/coordination/election.ts";
import type { LeaseSignature } from "../../../checkers/coordination/lease.ts";
import type { LockSignature } from "../../../checkers/coordination/mutual-exclusion.ts";
import type { RegistrySignature } from "../../../checkers/coordination/registry.ts";
import { SECOND } from "../../../core/runtime/runtime.ts";
import type { FunctionForm, Functions } from "../../../core/script/functions.ts";
import { keyUnder, natural, PLAIN_READ, whole } from "../../functions.ts";
import { timeoutFor } from "../client/wait-limit.ts";

export const leaseId = z.string().regex(/^-?[1-9]\d{0,18}$/, 'expected the id of a lease, such as "7"');
const abandons = z.boolean().exactOptional();
const ttl = z.int().min(1).max(1_000_000);

export function followForm(): FunctionForm<{ readonly lifetime: number }> {
  return {
    isRead: true,
    listens: true,
    leastTimeout: ({ lifetime }) => lifetime,
    argument: z.strictObject({ lifetime: natural }),
    draw: () => ({ lifetime: SECOND }),
  };
}

function listForm(): FunctionForm<{ readonly settled: boolean }> {
  return {
    isRead: true,
    argument: z.strictObject({ settled: z.boolean() }),
    draw: () => ({ settled: false }),
  };
}

export function leaseFunctions(prefix: string): Functions<LeaseSignature> {
  const ofLease = { argument: z.strictObject({ lease: leaseId }), example: { lease: "7" } };
  return {
    grant: {
      argument: z.strictObject({ ttl, lease: leaseId.optional() }),
      example: { ttl: 5, lease: "7" },
      unique: ({ lease }) => (lease === undefined ? [] : [{ lease }]),
    },
    put: {
      argument: z.strictObject({ lease: leaseId, key: keyUnder(prefix) }),
      example: { lease: "7", key: `${prefix}a` },
      unique: ({ key }) => [key],
    },
    keepalive: ofLease,
    inspect: { ...ofLease, isRead: true },
    read: listForm(),
    revoke: ofLease,
    recall: {
      isRead: true,
      argument: z.strictObject({ revision: z.int().min(1) }),
      example: { revision: 1 },
    },
  };
}

export function lockFunctions(): Functions<LockSignature> {
  return {
    acquire: {
      argument: z.strictObject({ ttl, patienceMs: z.number().min(0).optional() }),
      example: { ttl: 5 },
      leastTimeout: ({ patienceMs = 0 }) => timeoutFor(patienceMs),
    },
    keepalive: {},
    increment: {
      argument: z.strictObject({ think: natural, abandons }),
      draw: () => ({ think: 0 }),
      leastTimeout: ({ think }) => think,
    },
    release: {},
    read: { isRead: true, result: natural },
  };
}

export function electionFunctions(): Functions<ElectionSignature> {
  const unique = ({ value }: { readonly value: number }): number[] => [value];
  return {
    campaign: {
      argument: z.strictObject({ ttl, value: whole }),
      draw: (value) => ({ ttl: 5, value }),
      unique,
    },
    keepalive: {},
    proclaim: { argument: z.strictObject({ value: whole, abandons }), draw: (value) => ({ value }), unique },
    observe: PLAIN_READ,
    follow: followForm(),
    resign: {},
  };
}

export function registryFunctions(): Functions<RegistrySignature> {
  const ofEntry = { argument: z.strictObject({ id: natural }).nullable(), draw: () => null };
  return {
    register: {
      argument: z.strictObject({ id: natural, ttl }),
      draw: (id) => ({ id, ttl: 5 }),
      unique: ({ id }) => [id],
    },
    keepalive: ofEntry,
    list: listForm(),
    follow: followForm(),
    deregister: ofEntry,
  };
}
