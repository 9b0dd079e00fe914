// Keeps the fields from which a copy's role is derived (copy-role.ts in model) inside the packages that decide about them.
import { parseAst } from 'rolldown/parseAst'

const FIELDS: readonly unknown[] = ['parted', 'quorum', 'yielded']
const MENTION = /\b(?:parted|quorum|yielded)\b/
const CHECKED = /^packages\/(?!model\/|recovery\/)[^/]+\/src\/(?!.*\.(?:test|arbitrary)\.tsx?$)/

/** The codecs of stored formats that have a field of such a name. */
export const CODECS: readonly string[] = ['packages/salvage/src/history/lost-end.ts']

/** The fields of ESTree nodes that are used here. Each exists only in nodes of certain types. */
interface Node {
  readonly type: string
  readonly start: number
  readonly computed?: boolean
  readonly name?: string
  readonly value?: unknown
  readonly key?: Node
  readonly property?: Node
  readonly properties?: readonly Node[]
}

/**
 * Returns a problem for each place where the file reads a property with one of the names, also by destructuring. The check
 * knows no types, so other objects need other names. `file` is relative to the repository root.
 */
export function copyFieldReads(file: string, source: string): readonly string[] {
  if (!CHECKED.test(file) || CODECS.includes(file) || !MENTION.test(source)) return []
  const problems: string[] = []

  function checkKey(key: Node | undefined, isComputed = false): void {
    const name = key?.type === 'Identifier' && !isComputed ? key.name : key?.value
    if (key === undefined || !FIELDS.includes(name)) return
    const line = source.slice(0, key.start).split('\n').length
    problems.push(`${file}:${line}: reads the field ${name}; ask for the copy's role, with copy-role.ts in model`)
  }

  function visit(value: unknown): void {
    if (typeof value !== 'object' || value === null) return
    const node = value as Node // An array has no type, and only its elements are visited.
    if (node.type === 'MemberExpression') checkKey(node.property, node.computed)
    if (node.type === 'ObjectPattern') for (const { key, computed } of node.properties ?? []) checkKey(key, computed)
    for (const child of Object.values(node)) visit(child)
  }

  visit(parseAst(source, { lang: file.endsWith('.tsx') ? 'tsx' : 'ts' }))
  return problems
}
