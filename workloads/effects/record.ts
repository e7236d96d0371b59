/** Reads what an `effects` service has recorded. */
import type { Json } from "../../core/history/op.ts";
import { suggestion } from "../../core/plan/names.ts";
import type { ServiceAddresses } from "../../core/plan/services.ts";
import { UsageError } from "../../core/usage-error.ts";
import type { Http } from "../http/protocol.ts";

/** Also what tells such a service from the others. */
export const EFFECTS_PORT = 18470;

/** One call that an `effects` service has applied. */
export type Effect<Body = Json> = {
  /** The call's number, from 1 in the order of application. The caller got it in the response. */
  readonly id: number;
  readonly method: string;
  /** The path, including the query. */
  readonly path: string;
  /** The `Idempotency-Key` header. */
  readonly key: string | null;
  /** The request's body: parsed if it is JSON, null if it is empty, and otherwise text. */
  readonly body: Body;
};

/** `name` may be left out if the system has one such service. Rejects with UsageError if there is none of that name. */
export async function readEffects<Body = Json>(
  { services, http }: { readonly services: ServiceAddresses; readonly http: Http },
  name?: string,
): Promise<Effect<Body>[]> {
  return http.get(`${effectsUrl(services, name)}/effects`);
}

/** What each such service has recorded, without the numbers and keys of the calls. */
export async function readAllEffects(context: Parameters<typeof readEffects>[0]): Promise<Json> {
  const all: [string, Json][] = [];
  for (const name of effectsServices(context.services))
    all.push([
      name,
      (await readEffects(context, name)).map(({ method, path, body }) => ({
        request: `${method} ${path}`,
        body,
      })),
    ]);
  return Object.fromEntries(all);
}

export function effectsServices(services: ServiceAddresses): string[] {
  return Object.keys(services).filter((each) => services[each]?.port === EFFECTS_PORT);
}

/** Throws UsageError. */
export function effectsUrl(services: ServiceAddresses, name: string | undefined): string {
  const names = effectsServices(services);
  if (names.length === 0)
    throw new UsageError(
      "the system has no service that records effects; add one to its services: mail: effects()",
    );
  if (name === undefined && names.length > 1)
    throw new UsageError(`${names.join(" and ")} record effects; name one of them`);
  const chosen = name ?? (names[0] as string);
  if (!names.includes(chosen))
    throw new UsageError(`${chosen} is no service that records effects; ${suggestion(chosen, names)}`);
  return services[chosen]?.url as string;
}
