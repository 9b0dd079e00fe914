/** Splits a SQL filter expression into tokens (AMQP Filter Expressions 1.0 §6). */
import { fail, ok, type Result } from '@warren/kernel'

/** RabbitMQ's limits. The number of tokens also bounds the depth of the expression. */
const CHARACTERS_MAX = 4096
const TOKENS_MAX = 200

export interface Token {
  /** A `word` is an operator, a bracket, or a keyword in upper case. */
  readonly kind: 'word' | 'identifier' | 'string' | 'binary' | 'number'
  readonly text: string
}

const KEYWORDS = new Set(['AND', 'OR', 'NOT', 'LIKE', 'ESCAPE', 'IN', 'IS', 'NULL', 'TRUE', 'FALSE'])
const RULES: readonly (readonly [RegExp, (text: string) => Token])[] = [
  [/^0x(?:[\da-fA-F]{2})+/, (text) => ({ kind: 'binary', text: text.slice(2) })],
  [/^(?:\d+\.?\d*|\.\d+)(?:[eE][+-]?\d+)?/, (text) => ({ kind: 'number', text })],
  [/^'(?:[^']|'')*'/, (text) => ({ kind: 'string', text: text.slice(1, -1).replaceAll("''", "'") })],
  [/^"(?:[^"]|"")*"/, (text) => ({ kind: 'string', text: text.slice(1, -1).replaceAll('""', '"') })],
  [
    /^(?:[a-z_]+\.)?\[(?:[^[\]]|\[\[|\]\])+\]/,
    (text) => {
      const open = text.indexOf('[')
      const name = text
        .slice(open + 1, -1)
        .replaceAll('[[', '[')
        .replaceAll(']]', ']')
      return { kind: 'identifier', text: `${text.slice(0, open) || 'a.'}${name}` }
    },
  ],
  [/^[a-z_]+\.[a-zA-Z]\w*/, (text) => ({ kind: 'identifier', text })],
  [/^UTC\s*\(\s*\)/i, () => ({ kind: 'word', text: 'UTC()' })],
  [
    /^[a-zA-Z]\w*/,
    (text) =>
      KEYWORDS.has(text.toUpperCase())
        ? { kind: 'word', text: text.toUpperCase() }
        : { kind: 'identifier', text: `a.${text}` },
  ],
  [/^(?:<>|!=|<=|>=|[=<>+\-*/%(),])/, (text) => ({ kind: 'word', text: text === '!=' ? '<>' : text })],
]

/** The text of an identifier always starts with its section, as in `a.region`. */
export function tokenize(expression: string): Result<readonly Token[], string> {
  if (expression.length > CHARACTERS_MAX) return fail(`the expression is longer than ${CHARACTERS_MAX} characters`)
  const tokens: Token[] = []
  for (let rest = expression.trim(); rest !== ''; ) {
    const rule = RULES.find(([pattern]) => pattern.test(rest))
    const text = rule?.[0].exec(rest)?.[0]
    if (rule === undefined || text === undefined) return fail(`unexpected text: ${rest.slice(0, 20)}`)
    if (tokens.push(rule[1](text)) > TOKENS_MAX) return fail(`the expression has more than ${TOKENS_MAX} tokens`)
    rest = rest.slice(text.length).trimStart()
  }
  return ok(tokens)
}
