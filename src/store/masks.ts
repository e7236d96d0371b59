/**
 * What the pages of a stored run hide. Besides references to the declared secrets, its plan and its history may have
 * values that only the run has shown to be secret, such as a token that a node has issued. Those cannot be read again, so
 * they are stored as they were. `masks.json` lists both kinds, and so holds nothing that those files do not.
 */
import { env } from "node:process";
import { z } from "zod";
import type { PlanInput } from "../../core/plan.ts";
import type { FinishedRun } from "../../core/result/finished-run.ts";
import { declareSettings } from "../../core/secrets/declared.ts";
import { learnFrom, masked, maskedHistory, maskedText } from "../../core/secrets/masking.ts";
import { secretsInSetting } from "../../core/secrets/recognition.ts";
import { LONG, Secrets, withTexts } from "../../core/secrets/secrets.ts";
import { OPENING, projectSecrets, referenceTo } from "./secrets/references.ts";

export const Masks = z.object({
  texts: z.array(z.string()),
  variables: z.record(z.string().regex(/^[A-Za-z_]\w*$/), z.string().min(1)),
});
export type Masks = z.infer<typeof Masks>;
/** The secret values of a plan, by the shell variables that stand for them in commands. */
export type Variables = Masks["variables"];

/** The simulated built-in store gets nothing from outside, and its runs are too many and too large to search in vain. */
export function mayHaveSecrets({ system, place }: PlanInput): boolean {
  return system !== "raftkv" || place !== "simulated";
}

/** The variables of this process that hold a secret. */
export function secretVariables(): (readonly [name: string, value: string])[] {
  return Object.entries(env).flatMap(([name, value = ""]) =>
    secretsInSetting(name, value).length > 0 ? [[name, value] as const] : [],
  );
}

/** The secrets that are known without a run: those of the environment and of the plan's settings. */
export function givenSecrets(plan: PlanInput): Secrets {
  const secrets = new Secrets();
  for (const [name, value] of [...secretVariables(), ...textsOf(settingsOf(plan))]) secrets.note(name, value);
  return secrets;
}

/** Has the secrets of a plan's settings, and those of `.env`, kept out of all that this thread shows and stores. */
export function declarePlan(plan: PlanInput): void {
  projectSecrets();
  declareSettings(settingsOf(plan));
}

/** A secret is named after the variable of the environment that has it, or else after its setting. */
export function variablesOf(plan: PlanInput, secrets = givenSecrets(plan)): Variables {
  const settings = textsOf(settingsOf(plan));
  const all = [...settings, ...textsOf(plan.script?.map(({ key, value }) => [key, value]))];
  const variables = new Map(
    secretVariables().filter(
      ([name, value]) =>
        /^[A-Za-z_]\w*$/.test(name) && value.length >= LONG && all.some(([, text]) => text.includes(value)),
    ),
  );
  for (const [field, text] of settings) {
    const rest = [...variables.values()].reduce((left, value) => left.replaceAll(value, ""), text);
    if (secrets.mask(rest) === rest) continue;
    let name = field.replace(/(?<=[a-z])(?=[A-Z])|\W|^(?=\d|$)/g, "_").toUpperCase();
    while (variables.has(name) || (env[name] ?? text) !== text) name += "_";
    variables.set(name, text);
  }
  return Object.fromEntries([...variables].sort(([, a], [, b]) => b.length - a.length));
}

export function masksOf(
  { plan, history, result }: Pick<FinishedRun, "plan" | "history" | "result">,
  secrets: Secrets,
): Masks {
  const found = new Map<string, number>();
  maskedHistory(history, secrets, found);
  masked([plan, result], secrets, (text) => {
    found.set(text, 0);
    return text;
  });
  return { texts: [...found.keys()], variables: variablesOf(plan, secrets) };
}

/**
 * Returns the run with its secrets masked, so that it can be shown. If a run was interrupted before its `masks` were
 * stored, its secrets are taken from its plan and its result.
 */
export function maskedRun(run: FinishedRun, masks: Masks | undefined): FinishedRun {
  if (!mayHaveSecrets(run.plan) || masks?.texts.length === 0) return run;
  const { history, logs, ...rest } = run;
  const secrets = masks === undefined ? givenSecrets(run.plan) : new Secrets(masks.texts);
  if (masks === undefined) learnFrom(rest, secrets);
  return {
    ...masked(rest, secrets),
    history: maskedHistory(history, secrets),
    ...(logs && { logs: withLines(logs, (text) => maskedText(text, secrets)) }),
  };
}

type Logs = NonNullable<FinishedRun["logs"]>;

export function withLines(logs: Logs, change: (text: string) => string): Logs {
  return logs.map(({ node, lines }) => ({
    node,
    lines: {
      *[Symbol.iterator]() {
        for (const { wall, text } of lines) yield { wall, text: change(text) };
      },
    },
  }));
}

export function withPlaceholders<Plan>(plan: Plan, variables: Variables): Plan {
  const replaced = (text: string, secret: string): string =>
    !secret.includes(OPENING) && (secret.length >= LONG || text === secret)
      ? text.replaceAll(secret, referenceTo(secret))
      : text;
  const { script, ...rest } = Object(plan);
  const hidden = withTexts({ ...settingsOf(rest), script }, (text, field) =>
    field === undefined ? text : Object.values(variables).reduce(replaced, text),
  );
  return { ...plan, ...hidden };
}

/** The groups of settings. The other fields of a plan are numbers and names. */
function settingsOf(plan: PlanInput): object {
  return Object.fromEntries(
    Object.entries(plan).filter(([, group]) => typeof group === "object" && !Array.isArray(group)),
  );
}

/** The strings in `data`, each with the name of its field. */
export function textsOf(data: unknown): (readonly [field: string, text: string])[] {
  const texts: [string, string][] = [];
  withTexts(data, (text, field) => {
    if (field !== undefined) texts.push([field, text]);
    return text;
  });
  return texts;
}
