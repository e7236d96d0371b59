/** The names that an authority permits and excludes in the certificates below it (RFC 5280, section 4.2.1.10). */
import type { X509Certificate } from "node:crypto";
import { detailsOf, type Element, Extension, extensionOf, identifierOf, partsOf } from "./extensions.ts";

const Tag = { email: 0x81, host: 0x82, directory: 0xa4, uri: 0x86, address: 0x87 } as const;
const [PERMITTED, EXCLUDED] = [0xa0, 0xa1];
const [COMMON_NAME, EMAIL_ADDRESS] = ["550403", "2a864886f70d010901"];

/** For each kind of name, whether a name is within a constraint. */
const RULES = new Map<number, (name: Element, base: Element) => boolean>([
  [
    Tag.host,
    (name, base) =>
      textOf(base) === "" ||
      (`.${textOf(name)}`.endsWith(textOf(base).replace(/^\.?/, ".")) && `.${textOf(name)}` !== textOf(base)),
  ],
  [
    Tag.email,
    (name, base) =>
      textOf(base).includes("@")
        ? textOf(name) === textOf(base)
        : isAt(textOf(name).replace(/.*@/, ""), base),
  ],
  [Tag.uri, (name, base) => isAt(/:\/\/([^:/]*)/.exec(textOf(name))?.[1] ?? "", base)],
  [
    Tag.address,
    ({ content: address }, { content: base }) =>
      base.length === 2 * address.length &&
      address.every((byte, i) => ((byte ^ base.readUInt8(i)) & base.readUInt8(address.length + i)) === 0),
  ],
  [
    Tag.directory,
    (name, base) => {
      const [own, wanted] = [name, base].map((each) => attributesOf(partsOf(each)[0]));
      return (wanted ?? []).every(
        ([type, value], i) => own?.[i]?.[0] === type && textOf(own[i][1]) === textOf(value),
      );
    },
  ],
]);

/** OpenSSL's words for the first name of `certificate` that `authority` does not allow. */
export function violation(
  certificate: X509Certificate,
  authority: X509Certificate,
  isLeaf: boolean,
): string | undefined {
  const lists = partsOf(extensionOf(authority, Extension.nameConstraints));
  if (lists.length === 0) return undefined;
  for (const name of namesOf(certificate, isLeaf)) {
    const [permitted = [], excluded = []] = [PERMITTED, EXCLUDED].map((list) =>
      partsOf(lists.find(({ tag }) => tag === list))
        .flatMap((subtree) => partsOf(subtree).slice(0, 1))
        .filter(({ tag }) => tag === name.tag),
    );
    const rule = RULES.get(name.tag);
    if (permitted.length + excluded.length === 0) continue;
    if (rule === undefined) return "unsupported name constraint type";
    if (permitted.length > 0 && !permitted.some((base) => rule(name, base)))
      return "permitted subtree violation";
    if (excluded.some((base) => rule(name, base))) return "excluded subtree violation";
  }
  return undefined;
}

/** A leaf without other host names is also known by its common name, if that looks like a host's. */
function namesOf(certificate: X509Certificate, isLeaf: boolean): Element[] {
  const { subject } = detailsOf(certificate);
  const alternatives = partsOf(extensionOf(certificate, Extension.alternativeNames));
  const valuesOf = (wanted: string, tag: number): Element[] =>
    attributesOf(subject).flatMap(([type, value]) => (type === wanted ? { ...value, tag } : []));
  const usesCommonName = isLeaf && !alternatives.some(({ tag }) => tag === Tag.host);
  const hosts = valuesOf(COMMON_NAME, Tag.host).filter((name) => /^[\w-]+(\.[\w-]+)+$/.test(textOf(name)));
  const length = Buffer.of(0x82, subject.content.length >> 8, subject.content.length);
  const directory = {
    tag: Tag.directory,
    content: Buffer.concat([Buffer.of(subject.tag), length, subject.content]),
  };
  return [
    ...(subject.content.length > 0 ? [directory] : []),
    ...valuesOf(EMAIL_ADDRESS, Tag.email),
    ...alternatives,
    ...(usesCommonName ? hosts : []),
  ];
}

function attributesOf(name: Element | undefined): (readonly [type: string, value: Element])[] {
  return partsOf(name)
    .flatMap(partsOf)
    .map((attribute) => [identifierOf(attribute), partsOf(attribute)[1] as Element]);
}

/** A constraint with a leading dot stands for the hosts below a domain, and any other for one host. */
function isAt(host: string, base: Element): boolean {
  return textOf(base).startsWith(".") ? host.endsWith(textOf(base)) : host === textOf(base);
}

function textOf({ content }: Element): string {
  return content.toString().toLowerCase();
}
