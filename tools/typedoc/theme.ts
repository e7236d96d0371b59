/** A compact theme: a heading for each export, and a line for each member, which is described only once. */
import {
  type Comment,
  type DeclarationReflection,
  type PageDefinition,
  PageKind,
  type ProjectReflection,
  type Reflection,
  ReflectionKind,
  type SignatureReflection,
  Slugger,
} from "typedoc";
import {
  type MarkdownPageEvent,
  MarkdownTheme,
  MarkdownThemeContext,
  ModuleRouter,
} from "typedoc-plugin-markdown";
import { PAGES, type Page } from "./pages.ts";

export const TYPES = ReflectionKind.Interface | ReflectionKind.TypeAlias;
const NOTE =
  "Everything is imported from `faultline`, unless its entry says otherwise. So is `z`, which is [Zod](https://zod.dev). TypeDoc makes these pages from the source.";

/** Each module is named after the file of its page. Only exports have anchors. */
export class Router extends ModuleRouter {
  override buildPages(project: ProjectReflection): PageDefinition[] {
    return (project.children ?? []).map((model) => {
      const slugger = new Slugger({ lowercase: true });
      this.fullUrls.set(model, model.name);
      for (const child of model.children ?? []) {
        this.anchors.set(child, slugger.slug(child.name));
        this.fullUrls.set(child, `${model.name}#${this.anchors.get(child)}`);
      }
      return { model, url: model.name, kind: PageKind.Reflection };
    });
  }
}

export class Theme extends MarkdownTheme {
  override getNavigation(): [] {
    return [];
  }

  override render(page: MarkdownPageEvent): string {
    return new Context(this, page as MarkdownPageEvent<Reflection>, this.application.options).text();
  }
}

class Context extends MarkdownThemeContext {
  readonly #module = this.page.model as DeclarationReflection;
  readonly #owners = ownersOfMembers(this.#module.project);

  text(): string {
    const page = pageOf(this.#module);
    const isFirst = page === PAGES[0];
    const head = isFirst
      ? ["# API reference", this.#contents(), `## ${page.title}`, page.introduction]
      : [`# ${page.title}`, `Part of the [API reference](../api.md). ${page.introduction}`];
    const parts = [
      ...head,
      ...(this.#module.children ?? []).flatMap((child) => this.#entry(child, isFirst ? "###" : "##")),
    ];
    return `${parts.filter((part) => part !== "").join("\n\n")}\n`;
  }

  #contents(): string {
    const lines = (this.#module.project.children ?? []).map((module) => {
      const values = (module.children ?? []).filter((child) => !child.kindOf(TYPES));
      const names = values.slice(0, 4).map(({ name }) => `\`${name}\``);
      const link = `[${pageOf(module).title}](${this.urlTo(module) || "#define-a-system"})`;
      return names.length === 0 ? `* ${link}` : `* ${link}: ${names.join(", ")}, …`;
    });
    return `${lines.join("\n")}\n\n${NOTE}`;
  }

  #ownMembers(model: DeclarationReflection): DeclarationReflection[] {
    return (model.children ?? []).filter((member) => this.#owners.get(placeOf(member)) === model);
  }

  #entry(model: DeclarationReflection, heading: string): string[] {
    const { signatures = [] } = model;
    const own = this.#ownMembers(model);
    const comment = signatures[0]?.comment ?? model.comment;
    return [
      `${heading} ${model.name}${model.kindOf(ReflectionKind.Function) ? "()" : ""}`,
      ...(signatures.length > 0
        ? signatures.map((each) => this.#signature(each))
        : [this.#declaration(model)]),
      ...new Set([comment, ...signatures.map((each) => each.comment)].map((each) => this.#prose(each))),
      [
        ...own.flatMap((member) => this.#member(member, "")),
        ...(model.indexSignatures ?? []).map((each) => `* ${code(this.partials.indexSignature(each))}`),
      ].join("\n"),
      this.#inherited(model),
      ...this.#tag(comment, "@example"),
    ];
  }

  #declaration(model: DeclarationReflection): string {
    const parameters = model.typeParameters?.map(({ name }) => name).join(", ");
    const name = `${model.name}${parameters === undefined ? "" : `<${parameters}>`}`;
    if (model.kindOf(ReflectionKind.Class)) return code(`class ${name}`);
    if (model.type === undefined) return parameters === undefined ? "" : code(`interface ${name}`);
    const type = this.partials.someType(model.type);
    return code(model.kindOf(ReflectionKind.Variable) ? `const ${name}: ${type}` : `type ${name} = ${type}`);
  }

  #signature(signature: SignatureReflection): string {
    const type = this.partials.functionType([signature], { typeSeparator: ": " });
    return code(signature.kindOf(ReflectionKind.ConstructorSignature) ? type : nameOf(signature) + type);
  }

  /** The fields of an object get lines of their own if any has a comment. */
  #member(member: DeclarationReflection, indent: string): string[] {
    const line = (text: string, ...comments: (Comment | undefined)[]): string => {
      const comment = comments.find((each) => each !== undefined);
      return `${indent}* ${text}${comment === undefined ? "" : `: ${this.#prose(comment).replace(/\s*\n\s*/g, " ")}`}`;
    };
    if (member.signatures !== undefined)
      return member.signatures.map((each) => line(this.#signature(each), each.comment, member.comment));
    const { type, comment } = member.getSignature ?? member;
    const fields = type?.type === "reflection" ? (type.declaration.children ?? []) : [];
    if (!fields.some((field) => field.hasComment())) {
      const written = this.partials.someType(type);
      const shown = member.flags.isOptional ? written.replace(/ \\\| `undefined`$/, "") : written;
      return [line(code(`${nameOf(member)}: ${shown}`), comment)];
    }
    return [
      line(code(nameOf(member)), comment),
      ...fields.flatMap((field) => this.#member(field, `${indent}  `)),
    ];
  }

  #inherited(model: DeclarationReflection): string {
    const members = model.children ?? [];
    const ownerOf = (member: Reflection) => this.#owners.get(placeOf(member as DeclarationReflection));
    const parts = [...new Set(members.map(ownerOf))].flatMap((owner) => {
      if (owner === undefined || owner === model) return [];
      const names = members.filter((member) => ownerOf(member) === owner).map(({ name }) => `\`${name}\``);
      const isWhole = names.length === owner.children?.filter((member) => ownerOf(member) === owner).length;
      return `${isWhole && names.length > 3 ? "the members listed under" : `${names.join(", ")} from`} ${this.#link(owner)}`;
    });
    return parts.length === 0 ? "" : `Inherits ${parts.join("; ")}.`;
  }

  #prose(comment: Comment | undefined): string {
    return this.helpers.getCommentParts(comment?.summary ?? []).trim();
  }

  #tag(comment: Comment | undefined, tag: `@${string}`): string[] {
    return comment?.getTags(tag).map(({ content }) => this.helpers.getCommentParts(content)) ?? [];
  }

  #link(model: Reflection): string {
    return `[\`${model.name}\`](${this.urlTo(model)})`;
  }
}

function pageOf(module: Reflection): Page {
  return PAGES.find(({ file }) => file === module.name) as Page;
}

function nameOf(model: DeclarationReflection | SignatureReflection): string {
  const { flags } = model.isSignature() ? model.parent : model;
  return `${model.name}${flags.isOptional ? "?" : ""}`;
}

/** Where a member is declared, which is the same in all types that inherit it. */
function placeOf({ id, name, sources }: DeclarationReflection): string {
  const [source] = sources ?? [];
  return source === undefined ? `${id}` : `${source.fileName}:${source.line}:${source.character}:${name}`;
}

function exportsIn(project: ProjectReflection): DeclarationReflection[] {
  return (project.children ?? []).flatMap((module) => module.children ?? []);
}

/** For each place, the export that describes a member: the first that declares it, or else the first that inherits it. */
function ownersOfMembers(project: ProjectReflection): Map<string, DeclarationReflection> {
  const owners = new Map<string, DeclarationReflection>();
  // A type that is derived from a schema inherits all its members, but declares those that are in its own file.
  const isInherited = (member: DeclarationReflection, model: DeclarationReflection): boolean =>
    member.flags.isInherited &&
    !(
      String(model.extendedTypes).startsWith("Readonly<") &&
      member.sources?.[0]?.fileName === model.sources?.[0]?.fileName
    );
  for (const inherited of [false, true])
    for (const model of exportsIn(project))
      for (const member of model.children ?? [])
        if (isInherited(member, model) === inherited && !owners.has(placeOf(member)))
          owners.set(placeOf(member), model);
  return owners;
}

/** The plugin marks up each token of a type. This leaves the links, and makes one code span of what is between two. */
function code(markdown: string): string {
  return markdown
    .replace(/\s*\n\s*/g, " ")
    .replaceAll("; \\}", " }")
    .replaceAll("\\{\\[", "{ [")
    .split(/(\[`[^`]+`\]\([^)]+\))/)
    .map((part, index) =>
      index % 2 === 1 || part === "" ? part : `\`${part.replace(/[`\\]|\*(\w+)\*/g, "$1")}\``,
    )
    .join("");
}
