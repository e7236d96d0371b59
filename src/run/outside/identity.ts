/** Tells one version of a program or an image from another. */

import { digestOfFile } from "../../../cluster/digest.ts";
import { connect } from "../../../cluster/docker/daemon/engine.ts";
import { statsOf } from "../../../cluster/files.ts";
import { unlessThrown } from "../../../core/attempt.ts";
import type { Outsider } from "../origins.ts";

export interface Identity {
  /** The SHA-256 of the program's file, or the id of the image. */
  readonly digest: string;
  /** When the file was last written or the image last tagged, in milliseconds since 1970. It is 0 if that is unknown. */
  readonly changed: number;
}

/** Resolves to undefined if the program or the image is missing or out of reach. */
export async function identityOf({
  kind,
  name,
}: Pick<Outsider, "kind" | "name">): Promise<Identity | undefined> {
  if (kind === "program")
    return unlessThrown(() => ({ digest: digestOfFile(name), changed: statsOf(name)?.ctimeMs ?? 0 }));
  try {
    const image = await (await connect()).getImage(name).inspect();
    return { digest: image.Id, changed: Date.parse(Object(image).Metadata?.LastTagTime) || 0 };
  } catch {
    return undefined;
  }
}
