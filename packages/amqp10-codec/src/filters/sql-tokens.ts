/** Splits a SQL filter expression into tokens (AMQP Filter Expressions 1.0 §6), or a JMS selector (JMS 2.0 §3.8.1). */
import { fail, ok, type Result } from '@warren/kernel'

/** RabbitMQ's limits. The number of tokens also bounds the depth of the expression. */
const CHARACTERS_MAX = 4096
const TOKENS_MAX = 200
/** Applications generate selectors with long IN lists. */
const JMS_TOKENS_MAX = 1_000

export interface Token {
  /** A `word` is an operator, a bracket, or a keyword in upper case. */
  readonly kind: 'word' | 'identifier' | 'string' | 'binary' | 'number'
  readonly text: string
}

const KEYWORDS = new Set(['AND', 'OR', 'NOT', 'LIKE', 'ESCAPE', 'IN', 'IS', 'NULL', 'TRUE', 'FALSE'])
const JMS_KEYWORDS = new Set([...KEYWORDS, 'BETWEEN'])

/** A rule without a token matches a comment. */
type Rule = readonly [RegExp, (text: string) => Token | undefined]

export interface Lexicon {
  readonly rules: readonly Rule[]
  readonly tokensMax: number
}

const STRING: Rule = [/^'(?:[^']|'')*'/, (text) => ({ kind: 'string', text: text.slice(1, -1).replaceAll("''", "'") })]
const QUOTED = /^"(?:[^"]|"")*"/
const SYMBOL: Rule = [
  /^(?:<>|!=|<=|>=|[=<>+\-*/%(),])/,
  (text) => ({ kind: 'word', text: text === '!=' ? '<>' : text }),
]

const SQL_RULES: readonly Rule[] = [
  [/^0x(?:[\da-fA-F]{2})+/, (text) => ({ kind: 'binary', text: text.slice(2) })],
  [/^(?:\d+\.?\d*|\.\d+)(?:[eE][+-]?\d+)?/, (text) => ({ kind: 'number', text })],
  STRING,
  [QUOTED, (text) => ({ kind: 'string', text: unquoted(text) })],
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
  [/^[a-zA-Z]\w*/, (text) => wordOrIdentifier(text, KEYWORDS)],
  SYMBOL,
]

/** Numbers and identifiers are those of Java. Comments and quoted identifiers are extensions that Qpid JMS accepts. */
const JMS_RULES: readonly Rule[] = [
  [/^(?:--[^\r\n]*[\r\n]|\/\*.*?\*\/)/s, () => undefined],
  [/^0x[\da-f]+l?/i, (text) => integer(text)],
  [
    /^(?:(?:\d+\.\d*|\.\d+)(?:e[+-]?\d+)?[fd]?|\d+(?:e[+-]?\d+[fd]?|[fd]))/i,
    (text) => ({
      kind: 'number',
      text: /f$/i.test(text) ? String(Math.fround(Number.parseFloat(text))) : text.replace(/d$/i, ''),
    }),
  ],
  [/^0[0-7]+l?/i, (text) => integer(`0o${text}`)],
  [/^\d+l?/i, (text) => integer(text)],
  STRING,
  [QUOTED, (text) => ({ kind: 'identifier', text: `a.${unquoted(text)}` })],
  [/^[\p{L}_$][\p{L}\p{N}_$]*/u, (text) => wordOrIdentifier(text, JMS_KEYWORDS)],
  SYMBOL,
]

export const SQL_LEXICON: Lexicon = { rules: SQL_RULES, tokensMax: TOKENS_MAX }
export const JMS_LEXICON: Lexicon = { rules: JMS_RULES, tokensMax: JMS_TOKENS_MAX }

/** The text of an identifier always starts with its section, as in `a.region`. */
export function tokenize(expression: string, { rules, tokensMax }: Lexicon): Result<readonly Token[], string> {
  if (expression.length > CHARACTERS_MAX) return fail(`the expression is longer than ${CHARACTERS_MAX} characters`)
  const tokens: Token[] = []
  for (let rest = expression.trim(); rest !== '';) {
    const rule = rules.find(([pattern]) => pattern.test(rest))
    const text = rule?.[0].exec(rest)?.[0]
    if (rule === undefined || text === undefined) return fail(`unexpected text: ${rest.slice(0, 20)}`)
    const token = rule[1](text)
    if (token !== undefined && tokens.push(token) > tokensMax)
      return fail(`the expression has more than ${tokensMax} tokens`)
    rest = rest.slice(text.length).trimStart()
  }
  return ok(tokens)
}

function wordOrIdentifier(text: string, keywords: ReadonlySet<string>): Token {
  const word = text.toUpperCase()
  return keywords.has(word) ? { kind: 'word', text: word } : { kind: 'identifier', text: `a.${text}` }
}

function integer(text: string): Token {
  return { kind: 'number', text: String(BigInt(text.replace(/l$/i, ''))) }
}

function unquoted(text: string): string {
  return text.slice(1, -1).replaceAll('""', '"')
}
