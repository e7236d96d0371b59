/** Which effects a workload looks at. */
import { z } from "zod";
import { inert } from "../../core/plan/inert.ts";
import type { ServiceContext } from "../../core/system.ts";
import { httpClient } from "../http/client.ts";
import { type Effect, effectsUrl, readEffects } from "./record.ts";

export const selectionOptions = {
  effects: inert(z.string())
    .default("")
    .describe("the service that records the effects, if there are several"),
  path: inert(z.string()).default("/").describe("only effects whose path starts with this count"),
};

export interface Selection {
  readonly effects: string;
  readonly path: string;
}

export async function selectedEffects(
  context: ServiceContext,
  { effects, path }: Selection,
): Promise<Effect[]> {
  const all = await readEffects(
    { services: context.services, http: httpClient(context) },
    effects || undefined,
  );
  const recorder = Object.values(context.services).find(
    ({ url }) => url === effectsUrl(context.services, effects || undefined),
  );
  if (recorder?.nodes[0] !== undefined) context.servedBy?.(recorder.nodes[0].name);
  return all.filter((effect) => effect.path.startsWith(path));
}
