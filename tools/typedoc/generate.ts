/** `node tools/typedoc/generate.ts DIRECTORY` writes the API reference there. It fails on a dead `{@link}`. */
import { readFileSync } from "node:fs";
import {
  Application,
  Comment,
  type Context,
  Converter,
  DeclarationReflection,
  type ProjectReflection,
  type Reflection,
  ReflectionFlag,
  ReflectionKind,
  type SomeType,
  TSConfigReader,
  TypeScript,
} from "typedoc";
import { load } from "typedoc-plugin-markdown";
import { PAGES } from "./pages.ts";
import { Router, Theme, TYPES } from "./theme.ts";

/** The source file of each entry point, by the name that it is imported with. */
const entries: { readonly [specifier: string]: readonly [string] } = JSON.parse(
  readFileSync("tsconfig.json", "utf8"),
).compilerOptions.paths;

const fileOf = (model: DeclarationReflection): string => model.sources?.[0]?.fileName ?? "";

/** The longest of all pages' prefixes that the export's file begins with. */
function sourceOf(model: DeclarationReflection): string | undefined {
  const matching = PAGES.flatMap(({ sources }) => sources).filter((prefix) =>
    fileOf(model).startsWith(prefix),
  );
  return matching.sort((a, b) => b.length - a.length)[0];
}

/** Each export once. One that `faultline` lacks names its entry point. */
function exportsOf(project: ProjectReflection): DeclarationReflection[] {
  return Object.keys(entries).flatMap((specifier) => {
    const { children = [] } = project.getChildByName([specifier]) as DeclarationReflection;
    const models = children.filter((model) => !model.isReference());
    for (const model of specifier === "faultline" ? [] : models) {
      const holder = model.signatures?.[0] ?? model;
      holder.comment ??= new Comment();
      holder.comment.summary.push({ kind: "text", text: ` Import it from \`${specifier}\`.` });
    }
    return models;
  });
}

/** Replaces the entry points by a module for each page, which has values before types. */
function arrange(project: ProjectReflection): void {
  const models = exportsOf(project);
  project.children = PAGES.map((page) => {
    const module = new DeclarationReflection(page.file, ReflectionKind.Module, project);
    const rank = (model: DeclarationReflection): number => page.sources.indexOf(sourceOf(model) ?? "");
    module.children = models
      .filter((model) => rank(model) >= 0)
      .sort((a, b) => Number(a.kindOf(TYPES)) - Number(b.kindOf(TYPES)) || rank(a) - rank(b));
    for (const child of module.children) {
      child.parent = module;
      // What every error has is left out, and a type's own members come first.
      if (child.kindOf(ReflectionKind.Class))
        child.children = (child.children ?? []).filter(
          (member) => member.name !== "name" && fileOf(member) === fileOf(child),
        );
      child.children?.sort((a, b) => Number(a.flags.isInherited) - Number(b.flags.isInherited));
    }
    return module;
  });
}

/** A type that is derived from a schema has `Readonly<…>` around each object, which would hide the comments of its fields. */
function withoutReadonly(type: SomeType): SomeType {
  if (type.type === "reference" && type.name === "Readonly") return type.typeArguments?.[0] ?? type;
  if (type.type === "typeOperator") type.target = withoutReadonly(type.target);
  if (type.type === "array") type.elementType = withoutReadonly(type.elementType);
  return type;
}

/** TypeDoc shows types as the compiler resolves them, which would turn `Nanos` into `number`. */
function keepWrittenTypes({ converter }: Application): void {
  const retype = (
    context: Context,
    model: { type?: SomeType } & Reflection,
    node: TypeScript.TypeNode | undefined,
  ): void => {
    if (node !== undefined) model.type = converter.convertType(context.withScope(model), node);
  };
  converter.on(Converter.EVENT_CREATE_DECLARATION, (context, model) => {
    const node = context.getSymbolFromReflection(model)?.declarations?.[0];
    if (node !== undefined && TypeScript.isPropertySignature(node)) retype(context, model, node.type);
    else if (model.kindOf(ReflectionKind.Property) && model.type) model.type = withoutReadonly(model.type);
  });
  converter.on(Converter.EVENT_CREATE_SIGNATURE, (context, signature, node) => {
    if (node === undefined || TypeScript.isJSDocSignature(node)) return;
    retype(context, signature, node.type);
    for (const [index, parameter] of (signature.parameters ?? []).entries()) {
      retype(context.withScope(signature), parameter, node.parameters[index]?.type);
      if (parameter.defaultValue !== undefined) parameter.setFlag(ReflectionFlag.Optional);
      if (parameter.name === "__namedParameters") parameter.name = "options";
    }
  });
}

const app = await Application.bootstrapWithPlugins(
  {
    plugin: [load, keepWrittenTypes],
    entryPoints: Object.values(entries).flat(),
    tsconfig: "tsconfig.build.json",
    out: process.argv[2] ?? "docs/reference",
    cleanOutputDir: false,
    githubPages: false,
    readme: "none",
    basePath: ".",
    disableGit: true,
    sourceLinkTemplate: "{path}",
    skipErrorChecking: true,
    excludeExternals: true,
    sort: ["source-order"],
    sortEntryPoints: false,
    validation: { notExported: false, invalidLink: true, rewrittenLink: true },
    router: "pages",
    theme: "compact",
    logLevel: "Warn",
    // The plugin adds these options, so the types of TypeDoc lack them.
    ...{ expandObjects: true, expandParameters: true },
  },
  [new TSConfigReader()],
);
app.renderer.defineRouter("pages", Router);
app.renderer.defineTheme("compact", Theme);

const project = await app.convert();
if (project !== undefined) {
  for (const [index, name] of Object.keys(entries).entries())
    (project.children?.[index] as DeclarationReflection).name = name;
  // A schema that shares its name with an exported type is not exported itself.
  for (const model of project.getReflectionsByKind(ReflectionKind.TypeAlias))
    if (model.isDeclaration() && /^Zod(Object|Type)/.test(String(model.type)))
      project.removeReflection(model);
  app.validate(project);
  arrange(project);
  await app.generateOutputs(project);
}
if (app.logger.hasErrors() || app.logger.hasWarnings()) process.exitCode = 1;
