/**
 * The names of suites, matrices and studies. The name of a suite or a study is also the name of its folder in the store,
 * letter for letter. So a name that is not one folder on Linux, macOS and Windows alike is refused.
 */
import { z } from "zod";
import { LIMITS } from "./limits.ts";

/** The two joiners are part of words in Persian and in Indian scripts. */
const INVISIBLE = /(?!\p{Join_Control})[\p{Cc}\p{Cf}\p{Cs}\p{Zl}\p{Zp}\p{Noncharacter_Code_Point}]/u;

/** Editors save an accented letter as one character or as two, and both forms are the same name. */
export const Name = z
  .string()
  .overwrite((name) => name.normalize("NFC"))
  .refine(
    (name) => !INVISIBLE.test(name),
    "has a line break or an invisible character; remove that character",
  )
  .regex(
    /^[^\s._-](.*\S)?$/,
    "is not a name; use letters or digits at its beginning, and no space at its end",
  );

export const FolderName = Name.regex(
  /^[^/\\:*?"<>|]*$/,
  'also names a folder, so it cannot contain / \\ : * ? " < > or |; use a dash or a space instead',
).refine(
  (name) => new TextEncoder().encode(name).length <= LIMITS.nameLength,
  `also names a folder, so it cannot be longer than ${LIMITS.nameLength} bytes; shorten it`,
);
