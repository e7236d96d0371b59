/** What a night has found out about its figures, as its summary stores it. */

import { z } from "zod";
import { WATCHED } from "../../../metrics/table.ts";
import { Commit } from "../../../store/commit.ts";

/** A night, by when it started and what it tested. */
export const NightName = z.object({ started: z.string(), commit: Commit.optional() }).readonly();
export type NightName = z.infer<typeof NightName>;

/** One figure of one cell. */
export const CellFigure = z.object({ cell: z.string(), figure: z.enum(WATCHED) }).readonly();
export type CellFigure = z.infer<typeof CellFigure>;

/** A figure of a cell that has become worse. */
export const Slowdown = z
  .object({
    ...CellFigure.unwrap().shape,
    /** The typical values of the runs before and tonight, in the figure's unit. */
    before: z.number(),
    after: z.number(),
    /** True if some of tonight's runs have only a lower bound, so that `after` is one too. */
    isAtLeast: z.boolean().exactOptional(),
    /** True if some of the earlier runs have only bounds, so that `before` is an upper bound. */
    wasAtMost: z.boolean().exactOptional(),
    /** The reference and tonight. A stored slowdown that broke no limit begins with the night before. */
    between: z.tuple([NightName, NightName]).readonly(),
    /** True if `before` is that of the reference, so that all changes since then add up to the slowdown. */
    isCumulative: z.boolean().exactOptional(),
    /** True if the cell runs in real time, so that the machine may be the cause. */
    isReal: z.boolean().exactOptional(),
    /** The suite's `maxSlowdown` for this figure, if the slowdown exceeds it and so fails the night. */
    exceeds: z.number().exactOptional(),
  })
  .readonly();
export type Slowdown = z.infer<typeof Slowdown>;

/** Why a figure could not be compared. */
export const Obstacle = z.enum([
  "no earlier night",
  "too few runs",
  "other method",
  "lower bound",
  "not measured",
  "no reference",
]);
export type Obstacle = z.infer<typeof Obstacle>;

const Uncompared = z
  .object({
    ...CellFigure.unwrap().shape,
    why: Obstacle,
    /** True if the cell runs in real time. */
    isReal: z.boolean().exactOptional(),
  })
  .readonly();

/** What the limits of some tests refer to. */
const Reference = z
  .object({
    /** Only stored nights have the kind `night`, for the figures of an earlier night. */
    kind: z.enum(["commit", "file", "night"]),
    /** For a commit, `started` is the commit's own time. */
    night: NightName,
    file: z.string().exactOptional(),
    tests: z.array(z.string()).readonly(),
    /** How to make tonight the reference, in Markdown. */
    renewal: z.string(),
    /** Only in stored nights whose suite named no reference: how to name this one. */
    pin: z.string().exactOptional(),
    /** True if tonight's figures are themselves the reference, so that the limits could not be broken. */
    isSetTonight: z.boolean().exactOptional(),
    /** True if the reference is stored figures of real nodes, which another machine would measure differently. */
    isOfOneMachine: z.boolean().exactOptional(),
    /** The programs, images and other software outside the repository that the commit takes as they are tonight. */
    outside: z.array(z.string()).readonly().exactOptional(),
  })
  .readonly();
export type Reference = z.infer<typeof Reference>;

const TrendFields = z.object({
  /** How many of the last nights had tonight's flags, and the oldest of those nights. */
  nights: z.number(),
  since: NightName.exactOptional(),
  /** The figures whose limits were decided, and those whose limits were not. */
  compared: z.array(CellFigure).readonly(),
  uncompared: z.array(Uncompared).readonly(),
  /** The fewest seeds with which a limit has held against a reference. */
  fewestSeeds: z.number().exactOptional(),
  /** The measuring runs that the night has made, besides its own runs. */
  furtherRuns: z.number().exactOptional(),
  /** The figures whose `maxSlowdown` was not checked in some cell, or in any cell. */
  unchecked: z.array(z.enum(WATCHED)).readonly(),
  slowdowns: z.array(Slowdown).readonly(),
  references: z.array(Reference).readonly().exactOptional(),
});
/** What the comparison with the reference has shown. */
export interface Trend extends Readonly<z.infer<typeof TrendFields>> {}
export const Trend: z.ZodType<Trend> = TrendFields;
