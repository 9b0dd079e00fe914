/** Escape sequences, inside and outside character classes. */
import {
  type CharacterSet,
  DIGITS,
  HORIZONTAL_SPACE,
  negate,
  SPACE,
  single,
  VERTICAL_SPACE,
  WORD,
} from './character-set.ts'
import type { Assertion, PatternNode } from './pattern-node.ts'
import type { PatternReader } from './pattern-reader.ts'

const SETS: ReadonlyMap<string, CharacterSet> = new Map([
  ['d', DIGITS],
  ['D', negate(DIGITS)],
  ['w', WORD],
  ['W', negate(WORD)],
  ['s', SPACE],
  ['S', negate(SPACE)],
  ['h', HORIZONTAL_SPACE],
  ['H', negate(HORIZONTAL_SPACE)],
  ['v', VERTICAL_SPACE],
  ['V', negate(VERTICAL_SPACE)],
])
const CONTROLS: ReadonlyMap<string, number> = new Map([
  ['a', 7],
  ['e', 27],
  ['f', 12],
  ['n', 10],
  ['r', 13],
  ['t', 9],
])
const ASSERTIONS: ReadonlyMap<string, Assertion> = new Map<string, Assertion>([
  ['A', 'start'],
  ['z', 'end'],
  ['Z', 'endOrLastLineFeed'],
  ['b', 'wordBoundary'],
  ['B', 'noWordBoundary'],
])
const HEXADECIMAL = /^(?:\{([0-9A-Fa-f]{1,6})\}|([0-9A-Fa-f]{0,2}))/
const OCTAL = /^0[0-7]{0,2}/
const CODE_POINT_MAX = 0x10ffff
const LETTER_OR_DIGIT = /^[A-Za-z0-9]$/

/** The backslash has been consumed. */
export function parseEscape(reader: PatternReader): Extract<PatternNode, { kind: 'characters' | 'assertion' }> {
  for (const [letter, assertion] of ASSERTIONS) {
    if (reader.skip(letter)) return { kind: 'assertion', assertion }
  }
  return { kind: 'characters', set: parseCharacterEscape(reader) }
}

/** Parses the escapes that are also valid inside a class. The backslash has been consumed. */
export function parseCharacterEscape(reader: PatternReader): CharacterSet {
  if (reader.isDone) throw reader.error('a backslash at the end')
  if (reader.skip('x')) return single(parseHexadecimal(reader))
  const octal = reader.skipMatch(OCTAL)
  if (octal !== undefined) return single(Number.parseInt(octal[0], 8))
  for (const [letter, set] of SETS) if (reader.skip(letter)) return set
  for (const [letter, codePoint] of CONTROLS) if (reader.skip(letter)) return single(codePoint)
  const codePoint = reader.take()
  if (LETTER_OR_DIGIT.test(String.fromCodePoint(codePoint))) {
    throw reader.error(`\\${String.fromCodePoint(codePoint)} is not supported together with look-around`)
  }
  return single(codePoint)
}

function parseHexadecimal(reader: PatternReader): number {
  const match = reader.skipMatch(HEXADECIMAL)
  const codePoint = Number.parseInt(match?.[1] ?? (match?.[2] || '0'), 16)
  if (Number.isNaN(codePoint) || codePoint > CODE_POINT_MAX) throw reader.error('a malformed hexadecimal escape')
  return codePoint
}
