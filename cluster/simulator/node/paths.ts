/** Paths and file URLs as a guest has them, which is as on Linux. */
import path from "node:path";
import url from "node:url";
import { guestPath } from "../files/host-paths.ts";

/** The functions with which a set of modules names its files. */
export interface Paths
  extends Pick<typeof path, "basename" | "delimiter" | "dirname" | "isAbsolute" | "join" | "resolve"> {
  fileURLToPath(location: string | URL): string;
  pathToFileURL(file: string): URL;
  /** Its name for a file of this machine. */
  fromHost(file: string): string;
}

export function fileURLToPath(location: string | URL, options?: url.FileUrlToPathOptions): string {
  return url.fileURLToPath(location, { windows: options?.windows ?? false });
}

export function pathToFileURL(file: string, options?: url.PathToFileUrlOptions): URL {
  return url.pathToFileURL(file, { windows: options?.windows ?? false });
}

export const GUEST_PATHS: Paths = {
  ...path.posix,
  fileURLToPath,
  pathToFileURL,
  fromHost: (file) => guestPath(file),
};
/** For the modules of clients, which use this machine's files. */
export const HOST_PATHS: Paths = {
  ...path,
  fileURLToPath: url.fileURLToPath,
  pathToFileURL: url.pathToFileURL,
  fromHost: (file) => file,
};
