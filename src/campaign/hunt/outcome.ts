/** What a hunt returns, and stores as its summary.json. */

import { z } from "zod";
import { ShownFinding, TrackedFinding } from "../../findings/finding.ts";
import { withFormats } from "../../store/formats.ts";
import { MIGRATIONS } from "../../store/migrations/table.ts";
import { HuntSummaryFields } from "./summary.ts";

const HuntOutcomeFields = z.object({
  ...HuntSummaryFields.shape,
  /** The findings of earlier campaigns that no trial of this one showed. */
  earlier: z.array(TrackedFinding).readonly(),
  /** When the hunt started, in ISO 8601. */
  started: z.string(),
  findings: z.array(ShownFinding).readonly(),
  /** The paths of index.html and summary.md, unless it is a shard or they could not be written. */
  page: z.string().optional(),
  markdown: z.string().optional(),
});
/** A hunt's summary, with its findings grouped by cause and compared with those of earlier hunts. */
export interface HuntOutcome extends Readonly<z.infer<typeof HuntOutcomeFields>> {}
export const HuntOutcome: z.ZodType<HuntOutcome> = withFormats(HuntOutcomeFields, MIGRATIONS.search);
