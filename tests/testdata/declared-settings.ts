/** `npm run typecheck` fails if one of these mistakes in the declaration of a plan's field compiles. */
import { z } from "zod";
import { type Declared, declaredFields, setting } from "../../core/plan/facts.ts";

declaredFields({ declared: setting("condition")(z.number().optional(), "a setting") });
// @ts-expect-error: the field has no facts.
declaredFields({ bare: z.number().optional().describe("a setting") });
// @ts-expect-error: the field has no role.
declaredFields({ partial: setting({ listed: "first" })(z.number(), "a setting") });
// @ts-expect-error: the facts are not on the field's outermost schema, where they are read.
declaredFields({ wrapped: setting("condition")(z.number(), "a setting").optional() });

/** The table of rules demands a rule for each field of this type. */
export const ruled: Declared<"ownRule"> = setting("size", { needs: "ownRule" })(z.number(), "a setting");
// @ts-expect-error: a simple setting needs no rule.
export const simple: Declared<"ownRule"> = setting("size")(z.number(), "a setting");
