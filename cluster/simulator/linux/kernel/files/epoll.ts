/** As in Linux, an edge puts a file on a list, and only that list is polled. */
import { E, ERR, fail, HUP, IN, OUT } from "../abi.ts";
import type { Thread } from "../thread.ts";
import { File, type Watcher } from "./file.ts";

const [ONE_SHOT, EDGE_TRIGGERED] = [1 << 30, 1 << 31];
const [ADD, DELETE, MODIFY] = [1, 2, 3];
const [RDNORM, WRNORM] = [0x40, 0x100];

/** Adds the other names of IN and OUT. */
export function withSynonyms(events: number): number {
  return events | (events & IN ? RDNORM : 0) | (events & OUT ? WRNORM : 0);
}

interface Interest extends Watcher {
  readonly fd: number;
  readonly file: File;
  /** An epoll_event. */
  event: Buffer;
  wanted: number;
  isCandidate: boolean;
}

export class Epoll extends File {
  readonly #interests = new Map<Watcher, Interest>();
  readonly #candidates: Interest[] = [];

  get isQuiet(): boolean {
    return this.#candidates.length === 0;
  }

  control(operation: number, fd: number, file: File, read: () => Buffer): void {
    if (file === this || operation < ADD || operation > MODIFY) fail(E.EINVAL);
    if (file instanceof Epoll && operation === ADD && file.#reaches(this)) fail(E.ELOOP);
    const known = [...file.watchers].map((each) => this.#interests.get(each)).find((each) => each?.fd === fd);
    if ((known !== undefined) === (operation === ADD)) fail(known ? E.EEXIST : E.ENOENT);
    if (operation === DELETE) return void known?.forget();
    const event = read();
    const interest = known ?? this.#add(fd, file, event);
    interest.event = event;
    interest.wanted = event.readInt32LE() | ERR | HUP;
    interest.notify(-1);
  }

  override poll(asking: Thread): number {
    while (!this.isQuiet && !due(this.#candidates[0] as Interest, asking)) this.#takeFirst();
    return this.isQuiet ? 0 : IN;
  }

  /** Returns epoll_event structures. What was reported goes to the back, so that nothing starves. */
  collect(asking: Thread, most: number): Buffer[] {
    const found: Buffer[] = [];
    for (let left = this.#candidates.length; left > 0 && found.length < most; left--) {
      const interest = this.#takeFirst();
      const events = due(interest, asking);
      if (events === 0) continue;
      if (interest.wanted & ONE_SHOT) interest.wanted = 0;
      else if (!(interest.wanted & EDGE_TRIGGERED)) this.#list(interest);
      interest.event.writeInt32LE(events);
      if (events & IN) asking.process.likelyRead = interest.fd;
      found.push(interest.event);
    }
    return found;
  }

  override close(): void {
    super.close();
    for (const interest of this.#interests.values()) interest.forget();
  }

  #add(fd: number, file: File, event: Buffer): Interest {
    const interest: Interest = {
      fd,
      file,
      event,
      wanted: 0,
      isCandidate: false,
      notify: (events) => {
        if (!(withSynonyms(events) & interest.wanted)) return;
        this.#list(interest);
        this.changed(IN);
      },
      forget: () => {
        for (const set of [this.#interests, file.watchers]) set.delete(interest);
        if (interest.isCandidate) this.#candidates.splice(this.#candidates.indexOf(interest), 1);
        interest.isCandidate = false;
      },
    };
    this.#interests.set(interest, interest);
    file.watchers.add(interest);
    return interest;
  }

  #list(interest: Interest): void {
    if (!interest.isCandidate) this.#candidates.push(interest);
    interest.isCandidate = true;
  }

  #takeFirst(): Interest {
    const interest = this.#candidates.shift() as Interest;
    interest.isCandidate = false;
    return interest;
  }

  #reaches(other: Epoll): boolean {
    return (
      this === other ||
      [...this.#interests.values()].some(({ file }) => file instanceof Epoll && file.#reaches(other))
    );
  }
}

function due({ file, wanted }: Interest, asking: Thread): number {
  return withSynonyms(file.poll(asking)) & wanted;
}
