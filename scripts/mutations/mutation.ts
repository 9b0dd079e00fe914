/** Finds the possible mutations of a source file, draws a sample, and writes the sample into the source as switches. */
import { createHash } from 'node:crypto'
import { parseAst } from 'rolldown/parseAst'

export interface Mutation {
  readonly file: string
  readonly line: number
  /** The change in words, with the code that it applies to. */
  readonly change: string
  /** The edits that put the call of a function in switch.ts around that code, given the mutation's number. */
  edits(number: number): readonly Edit[]
}

/** Replaces the text from `start` to `end`. Edits at one position are applied in ascending `order`. */
interface Edit {
  readonly start: number
  readonly end: number
  readonly text: string
  readonly order: number
}

/** The fields of ESTree nodes that are used here. Each exists only in nodes of certain types. */
interface Node {
  readonly type: string
  readonly start: number
  readonly end: number
  readonly operator: string
  readonly test: Node
  readonly left: Node
  readonly right: Node
  readonly callee: Node
  readonly expression: Node
}

const SWITCH = '__mutation'
const OTHER_OPERATOR: Readonly<Record<string, string>> = {
  '<': '<=',
  '<=': '<',
  '>': '>=',
  '>=': '>',
  '+': '-',
  '-': '+',
}
/** Logging and assertions do not change what correct code does, and a constructor cannot do without `super`. */
const IGNORED_CALLEE = /^(?:assert\w*|super|(?:.*\W)?log\??\.(?:debug|info|warn|warning|error))$/
const CODE_LENGTH_MAX = 100

/**
 * The mutations within functions: a condition, or an operand of `&&` or `||`, is always true or always false; an
 * expression statement is removed; a comparison includes or excludes its boundary; `+` and `-`, or `Math.min` and
 * `Math.max`, are exchanged.
 */
export function findMutations(file: string, source: string): readonly Mutation[] {
  const mutations: Mutation[] = []
  const textOf = ({ start, end }: Node): string => source.slice(start, end)

  function add(node: Node, change: string, opening: (number: number) => string, closing: string, inner?: Edit): void {
    const { start, end } = node
    const code = textOf(node).replace(/\s+/g, ' ').slice(0, CODE_LENGTH_MAX)
    // A parent is found before its children, so it opens before them and closes after them.
    const depth = mutations.length + 1
    mutations.push({
      file,
      get line() {
        return source.slice(0, start).split('\n').length // Computed only for the few mutations that are drawn.
      },
      change: `${change}: ${code}`,
      edits: (number) => [
        { start, end: start, text: opening(number), order: depth },
        ...(inner === undefined ? [] : [inner]),
        { start: end, end, text: closing, order: -depth },
      ],
    })
  }

  function force(node: Node, value: boolean): void {
    add(node, `always ${value}`, (number) => `${SWITCH}.condition(${number}, ${value}, `, ')')
  }

  function exchangeOperator(node: Node): void {
    const { left, operator, right } = node
    const other = OTHER_OPERATOR[operator]
    if (other === undefined) return
    const inner = { start: left.end, end: right.start, text: `, '${operator}', `, order: 0 }
    add(node, `${other} for ${operator}`, (number) => `${SWITCH}.binary(${number}, '${other}', `, ')', inner)
  }

  function exchangeExtreme(node: Node): void {
    const name = /^Math\.(min|max)$/.exec(textOf(node.callee))?.[1]
    if (name === undefined) return
    const inner = { start: node.start, end: node.callee.end + 1, text: '', order: Number.MAX_SAFE_INTEGER }
    const change = name === 'min' ? 'max for min' : 'min for max'
    add(node, change, (number) => `${SWITCH}.extreme(${number}, '${name}', `, '', inner)
  }

  function mutate(node: Node): void {
    if (node.type === 'IfStatement' || node.type === 'ConditionalExpression') {
      force(node.test, true)
      force(node.test, false)
    } else if (node.type === 'LogicalExpression' && node.operator !== '??') {
      // In a chain, each operand is mutated once.
      const operands = [node.left, node.right].filter(({ operator }) => operator !== node.operator)
      for (const operand of operands) force(operand, node.operator === '&&')
    } else if (node.type === 'ExpressionStatement' && !isIgnored(node.expression)) {
      add(node, 'removed', (number) => `{ if (${SWITCH}.value(${number}, false, true)) `, ' }')
    } else if (node.type === 'BinaryExpression') exchangeOperator(node)
    else if (node.type === 'CallExpression') exchangeExtreme(node)
  }

  function isIgnored(node: Node): boolean {
    if (node.type === 'ChainExpression') return isIgnored(node.expression)
    return node.type === 'CallExpression' && IGNORED_CALLEE.test(textOf(node.callee))
  }

  function visit(node: Node, isInFunction: boolean): void {
    if (isIgnored(node)) return
    if (isInFunction) mutate(node)
    for (const child of Object.values(node).flat()) {
      if (typeof child?.type === 'string') visit(child, isInFunction || node.type.includes('Function'))
    }
  }

  visit(parseAst(source, { lang: 'ts', preserveParens: true }, file) as unknown as Node, false)
  return mutations
}

/**
 * Draws `count` mutations, all with the same probability. A larger count extends the sample of a smaller one. A
 * mutation's rank does not depend on its line, so a change elsewhere in the code leaves it in the sample.
 */
export function drawMutations(mutations: readonly Mutation[], seed: number, count: number): readonly Mutation[] {
  const occurrences = new Map<string, number>()
  const ranked = mutations.map((mutation) => {
    const key = `${seed} ${mutation.file} ${mutation.change}`
    const occurrence = occurrences.get(key) ?? 0
    occurrences.set(key, occurrence + 1)
    return { mutation, rank: createHash('sha256').update(`${key} ${occurrence}`).digest('hex') }
  })
  ranked.sort((a, b) => (a.rank < b.rank ? -1 : 1))
  return ranked.slice(0, count).map(({ mutation }) => mutation)
}

/** Returns the source of `file` with a switch for each of its mutations. A mutation's number indexes `sample`. */
export function instrument(file: string, source: string, sample: readonly Mutation[], switchUrl: string): string {
  const edits = sample.flatMap((mutation, number) => (mutation.file === file ? mutation.edits(number) : []))
  edits.sort((a, b) => a.start - b.start || a.order - b.order)
  let text = `import * as ${SWITCH} from '${switchUrl}';`
  let position = 0
  for (const edit of edits) {
    text += source.slice(position, edit.start) + edit.text
    position = edit.end
  }
  return text + source.slice(position)
}
