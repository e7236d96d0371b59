/**
 * The programs and images outside a checkout that its tests run. They count as the checkout's own code only if their
 * identities show that its build has made them.
 */
import { plainTextOf } from "../../cluster/files.ts";
import type { Outsider } from "../run/origins.ts";
import { type Identity, identityOf } from "../run/outside/identity.ts";
import { Untestable } from "./scratch.ts";
import type { Sources } from "./sources.ts";

/** With such a line of `--build`, the user declares that whatever the line does not make is not built from the repository. */
const DECLARING = /(^|&&)\s*true\s*$/;

interface Built extends Outsider {
  /** The digest after the checkout's last build. */
  digest: string | undefined;
  /** Whether the checkout's first build has written the program or tagged the image. */
  readonly isMade: boolean;
}

export class Outside {
  /** The line of `--build`. */
  readonly #build: string | undefined;
  readonly #before = new Map<string, Identity | undefined>();
  #began = 0;
  #all: readonly Built[] = [];

  constructor(build: string | undefined) {
    this.#build = build;
  }

  /** Whether the checkout's build has made any of them. */
  get hasMade(): boolean {
    return this.#all.some(({ isMade }) => isMade);
  }

  /** `expected` are those of the working tree, and of any checkout that was built before. */
  async beforeBuild(expected: readonly Outsider[], sibling?: Outside): Promise<void> {
    const all = [...expected, ...this.#all, ...(sibling ? sibling.#all : [])];
    for (const each of all) this.#before.set(each.name, await identityOf(each));
    this.#began = Date.now();
  }

  async afterBuild(outsiders: readonly Outsider[]): Promise<void> {
    const built = async (outsider: Outsider): Promise<Built> => {
      const [before, now] = [this.#before.get(outsider.name), await identityOf(outsider)];
      const hasChanged = this.#before.has(outsider.name)
        ? now?.digest !== before?.digest || now?.changed !== before?.changed
        : (now?.changed ?? 0) > this.#began;
      return { ...outsider, digest: now?.digest, isMade: now !== undefined && hasChanged };
    };
    this.#all = await Promise.all(outsiders.map(built));
  }

  /** Throws Untestable if a changed file may be a source of a program or an image that the build has not made from it. */
  requireOwn(sourcesOf: () => Sources, other?: Outside): void {
    if (this.#all.length === 0 || DECLARING.test(this.#build ?? "")) return;
    const sources = sourcesOf();
    // A build may leave a file alone that is up to date, but then the other side's build has replaced that file.
    const isOwn = (each: Built): boolean => {
      const twin = other ? other.#twinOf(each) : undefined;
      return twin ? twin.digest !== each.digest && (each.isMade || twin.isMade) : each.isMade;
    };
    for (const each of this.#all.filter((each) => !isOwn(each))) {
      const isBesideOwn = this.#all.some((own) => own.system === each.system && isOwn(own));
      const source = each.isMade
        ? sources.copiedInto(each)
        : sources.of(isBesideOwn ? { ...each, beside: "compiled code" } : each);
      if (source !== undefined) throw this.#refusal(each, source);
    }
  }

  /** The programs and images that both checkouts run in the same version, such as "image redis:7". */
  sharedWith(other: Outside): string[] {
    // A script that a build has installed may load other files, which differ.
    const isWhole = ({ kind, name, isMade }: Built): boolean =>
      !isMade || kind === "image" || plainTextOf(name) === undefined;
    const shared = this.#all.filter((each) => {
      const twin = other.#twinOf(each);
      return twin !== undefined && twin.digest === each.digest && isWhole(each);
    });
    return [...new Set(shared.map(({ kind, name }) => `${kind} ${name}`))];
  }

  /** `build` learns whether another build has replaced any of them. Rejects with Untestable unless it undoes that. */
  async rebuild(build: (isReplaced: boolean) => Promise<void>): Promise<void> {
    const digests = () => Promise.all(this.#all.map(async (each) => (await identityOf(each))?.digest));
    const before = await digests();
    await build(this.#all.some(({ digest }, i) => digest !== before[i]));
    const after = await digests();
    for (const [i, each] of this.#all.entries()) {
      // An image that was missing at first has been pulled since.
      if (each.digest !== undefined && after[i] !== each.digest && after[i] === before[i])
        throw new Untestable(
          `its build has left the ${each.kind} ${each.name} as the other side made it`,
          `Give a command that makes the ${each.kind} anew each time with --build`,
        );
      each.digest = after[i];
    }
  }

  #twinOf({ kind, name }: Outsider): Built | undefined {
    return this.#all.find((each) => each.kind === kind && each.name === name);
  }

  #refusal({ kind, name, isBuilt, isMade }: Built, source: string): Untestable {
    const hasBuild = this.#build !== undefined || isBuilt || isMade;
    const lack = hasBuild ? "the build has not made" : "nothing builds";
    const declaration =
      this.#build === undefined ? "say so with --build true" : 'end that command with "&& true"';
    return new Untestable(
      `it differs from the working tree in ${source}, but ${lack} the ${kind} ${name}${isMade ? " from that file" : ", which lies outside the repository"}, so every commit would run the same code`,
      `Give the command that builds the ${kind} with --build. If the ${kind} is not built from this repository, ${declaration}`,
    );
  }
}
