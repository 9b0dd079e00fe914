import { globSync, readFileSync } from 'node:fs'
import { resolve } from 'node:path'
import { parseAst } from 'rolldown/parseAst'
import { expect, test } from 'vitest'
import { MESSAGE_PATH_FILE, withPlainMembers } from './plain-members.js'

const COUNTER = `export class Counter<Key extends string> implements Source {
  readonly #limit: number
  readonly #counts: Map<Key, number> = new Map()
  #last: Key | undefined
  constructor(limit: number) {
    this.#limit = limit
  }
  get #isFull(): boolean {
    return this.#counts.size >= this.#limit || this.#last === '#all'
  }
}
`

test.each(['\n', '\r\n'])('private members become properties, with the line end %j', (lineEnd) => {
  const lines = withPlainMembers(COUNTER.replaceAll('\n', lineEnd)).split(lineEnd)

  expect(lines[1], 'assigned by the constructor').toBe('  declare  $limit: number')
  expect(lines[2], 'with a value').toBe('  readonly $counts: Map<Key, number> = new Map()')
  expect(lines[3], 'assigned later').toBe('  $last: Key | undefined')
  expect(lines[8]).toBe("    return this.$counts.size >= this.$limit || this.$last === '#all'")
})

test('a subclass is unchanged', () => {
  const subclass = COUNTER.replace('implements Source', 'extends Base<Key>')
  expect(withPlainMembers(subclass)).toBe(subclass)
})

test('every compiled file parses, and differs from its source only in the private names of whole base classes', () => {
  const files = globSync(resolve(import.meta.dirname, '../../../*/src/**/*.ts'))
  let changedCount = 0
  for (const file of files.filter((each) => MESSAGE_PATH_FILE.test(each))) {
    const source = readFileSync(file, 'utf8')
    const compiled = withPlainMembers(source)
    if (compiled === source) continue
    changedCount += 1

    // The parser refuses a private name whose declaration has been renamed, and a `declare` field with a value.
    const { body } = parseAst(compiled, { lang: 'ts', showSemanticErrors: true })
    const names = new Set()
    collectPlainNames(body, names)
    for (const { index } of source.matchAll(/#/g)) {
      if (compiled[index] === '#' || names.delete(index) || isInComment(source, index)) continue
      expect.fail(`${file}: text was changed at ${source.slice(index - 20, index + 20)}`)
    }
    expect(names.size, `names that begin with $ in ${file}`).toBe(0)
  }
  expect(changedCount).toBeGreaterThan(300)
})

/** Collects the positions of the names that begin with `$`, and checks that no class has both kinds of name. */
function collectPlainNames(node, names) {
  if (node === null || typeof node !== 'object' || node.type === 'TSQualifiedName') return
  if (node.type === 'Identifier' && node.name.startsWith('$')) names.add(node.start)

  const countBefore = names.size
  for (const key in node) collectPlainNames(node[key], names)
  if (!['ClassDeclaration', 'ClassExpression'].includes(node.type) || names.size === countBefore) return
  expect(node.superClass, node.id?.name).toBeNull()
  expect(
    node.body.body.filter(({ key }) => key?.type === 'PrivateIdentifier'),
    node.id?.name,
  ).toEqual([])
}

function isInComment(source, index) {
  return /^ *(?:\*|\/\*)|(?:^| )\/\/ /.test(source.slice(source.lastIndexOf('\n', index) + 1, index))
}
