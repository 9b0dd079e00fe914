/**
 * Generates the response schemas of the OpenAPI document from the types in management's `openapi/responses.ts`, and
 * from the result types of the actions that declare a route.
 * `--check` only compares. The compiler resolves the types, because the libraries for this task need TypeScript 5.
 */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { API, type Symbol as Member, SymbolFlags, type Type, TypeFlags } from 'typescript/sync'
import * as migration from '../../packages/migration/src/index.ts'
import * as operations from '../../packages/operations/src/index.ts'

const ROOT = join(import.meta.dirname, '../..')
const FOLDER = join(ROOT, 'packages/management/src/openapi')
const SOURCE = join(FOLDER, 'responses.ts')
const TARGET = join(FOLDER, 'generated/response-schemas.ts')

type Schema = Readonly<Record<string, unknown>>

const PRIMITIVES = [
  [TypeFlags.StringLike, 'string'],
  [TypeFlags.NumberLike, 'number'],
  [TypeFlags.BigIntLike, 'integer'],
  [TypeFlags.BooleanLike, 'boolean'],
  [TypeFlags.Null, 'null'],
] as const

const api = new API({ cwd: ROOT })
const project = api.createSnapshot({ openProjects: [join(ROOT, 'tsconfig.json')] }).getProjects()[0]
const file = project?.program.getSourceFile(SOURCE)
if (project === undefined || file === undefined) throw new Error(`the compiler did not load ${SOURCE}`)
const { checker } = project
/** The schemas of named types, which the document has once and refers to. */
const components = new Map<string, Schema>()
const names = new Map<Type, string>()

/** `path` locates the type for an error. */
function schemaOf(type: Type, path: string): Schema {
  const name = nameOf(type)
  if (name === undefined) return inlineSchema(type, path)
  if (!names.has(type)) {
    let unique = name
    for (let count = 2; components.has(unique); count += 1) unique = `${name}${count}`
    names.set(type, unique)
    components.set(unique, {}) // Reserves the name, because the type may be recursive.
    components.set(unique, described(inlineSchema(type, name), type.getAliasSymbol() ?? type.getSymbol()))
  }
  return { $ref: `#/components/schemas/${names.get(type)}` }
}

/** The name of an interface or type alias, unless it is generic, a list or a primitive. */
function nameOf(type: Type): string | undefined {
  const parts = type.isUnionType() ? type.getTypes() : [type]
  if (parts.every((part) => primitiveOf(part) !== undefined) || checker.isArrayLikeType(type)) return undefined
  if (type.getAliasTypeArguments().length > 0) return undefined
  return (type.getAliasSymbol() ?? (type.isClassOrInterface() ? type.getSymbol() : undefined))?.name
}

/** A branded type is the intersection of a primitive and a marker. */
function primitiveOf(type: Type): string | undefined {
  const parts = type.isIntersectionType() ? type.getTypes() : [type]
  return PRIMITIVES.find(([flags]) => parts.some((part) => (part.flags & flags) !== 0))?.[1]
}

function inlineSchema(type: Type, path: string): Schema {
  if (type.isUnionType()) return unionSchema(type.getTypes(), path)
  if (primitiveOf(type) !== undefined) return unionSchema([type], path)
  if (type.isTypeReference() && checker.isArrayLikeType(type)) {
    const items = checker.getTypeArguments(type).map((item) => schemaOf(item, `${path}[]`))
    if (checker.isArrayType(type)) return { type: 'array', items: items[0] }
    return items.length === 0 ? { type: 'array', maxItems: 0 } : { type: 'array', prefixItems: items }
  }
  const members = checker.getPropertiesOfType(type).toSorted((one, other) => (one.name < other.name ? -1 : 1))
  const [index] = checker.getIndexInfosOfType(type)
  if (members.length === 0 && index === undefined)
    throw new Error(`${path} has the type ${checker.typeToString(type)}, which describes no JSON value`)
  const fields = members.flatMap((member) => {
    const own = checker.getTypeOfSymbol(member) ?? checker.getUnknownType()
    const parts = own.isUnionType() ? own.getTypes() : [own]
    if (parts.every(isAbsent)) return []
    const isRequired = (member.flags & SymbolFlags.Optional) === 0 && !parts.some(isAbsent)
    return [{ name: member.name, isRequired, schema: described(schemaOf(own, `${path}.${member.name}`), member) }]
  })
  const required = fields.filter(({ isRequired }) => isRequired).map(({ name }) => name)
  return {
    type: 'object',
    ...(fields.length === 0
      ? {}
      : { properties: Object.fromEntries(fields.map(({ name, schema }) => [name, schema])) }),
    ...(required.length === 0 ? {} : { required }),
    ...(index === undefined ? {} : { additionalProperties: schemaOf(index.valueType, `${path}.*`) }),
  }
}

/** Merges the primitive members into one schema. */
function unionSchema(all: readonly Type[], path: string): Schema {
  const parts = all.filter((part) => !isAbsent(part))
  const primitives = parts.filter((part) => primitiveOf(part) !== undefined)
  const kinds = [...new Set(primitives.map(primitiveOf))].sort()
  const values = primitives.map((part) =>
    part.isLiteralType() ? part.value : part.flags & TypeFlags.Null ? null : undefined,
  )
  const isEnum =
    !values.includes(undefined) && values.some((value) => typeof value === 'string' || typeof value === 'number')
  const merged = { type: kinds.length === 1 ? kinds[0] : kinds, ...(isEnum ? { enum: values.sort() } : {}) }
  const others = parts.filter((part) => !primitives.includes(part)).map((part) => schemaOf(part, path))
  const choices = [...others, ...(kinds.length === 0 ? [] : [merged])]
  return choices.length === 1 ? (choices[0] ?? merged) : { anyOf: choices }
}

/** JSON omits a field whose value is undefined. */
function isAbsent(type: Type): boolean {
  return (type.flags & (TypeFlags.Undefined | TypeFlags.Never)) !== 0
}

function described(schema: Schema, symbol: Member | undefined): Schema {
  const description = symbol?.getDocumentationComment(checker).replace(/\s+/g, ' ') ?? ''
  return description === '' ? schema : { ...schema, description }
}

/** One entry per line, so that changes to different types do not conflict. */
function table(name: string, entries: Iterable<readonly [string, Schema]>): string {
  const lines = Array.from(entries, ([key, schema]) => `  ${JSON.stringify(key)}: ${JSON.stringify(schema)},\n`)
  return `export const ${name}: Readonly<Record<string, Schema>> = {\n${lines.sort().join('')}}\n`
}

function exportedType(name: string): Type {
  const module = file && checker.getSymbolAtLocation(file)
  const declared = module && checker.getMemberInModuleExports(module, name)
  if (declared === undefined) throw new Error(`${SOURCE} does not export ${name}`)
  return checker.getDeclaredTypeOfSymbol(declared)
}

function fieldOf(type: Type, name: string): Type {
  const member = checker.getPropertiesOfType(type).find((one) => one.name === name)
  return (member && checker.getTypeOfSymbol(member)) ?? checker.getUnknownType()
}

const written = exportedType('Responses')
const responses = checker
  .getPropertiesOfType(written)
  .map(({ name }) => [name, schemaOf(fieldOf(written, name), name)] as const)
const results = exportedType('ActionResults')
for (const [name, value] of Object.entries<unknown>({ ...operations, ...migration })) {
  const route = [...operations.ACTIONS, ...migration.MIGRATION_ACTIONS].find((action) => action === value)?.route
  if (route?.responds === undefined) continue
  const { at, field, wrapIn } = route
  const result = fieldOf(results, name)
  const schema = schemaOf(field === undefined ? result : fieldOf(result, field), at)
  const wrapped = wrapIn && { type: 'object', properties: { [wrapIn]: schema }, required: [wrapIn] }
  responses.push([at, wrapped || schema])
}
api.close()

const text = [
  '// Generated by scripts/generate/generate-responses.ts from ../responses.ts. Do not edit.\n',
  "import type { z } from 'zod'\n\ntype Schema = z.core.JSONSchema.JSONSchema\n",
  table('RESPONSE_SCHEMAS', responses),
  table('COMPONENT_SCHEMAS', components),
].join('\n')
if (!process.argv.includes('--check')) writeFileSync(TARGET, text)
else if (readFileSync(TARGET, 'utf8') !== text) {
  process.stderr.write(`${TARGET} is out of date: run node scripts/bootstrap.js scripts/generate/generate-actions.ts\n`)
  process.exitCode = 1
}
