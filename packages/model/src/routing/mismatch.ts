/** Explains why a binding does not match a message, and how close it is. */
import { exactInteger, type FieldTable, type FieldValue, fieldToPlain, tableLookup } from '@warren/codec'
import type { NodeId } from '@warren/kernel'
import { routingType } from '../arguments/exchange-arguments.ts'
import type { BindingNode } from './graph/node.ts'
import { agrees, criteriaOf, isMatch } from './matchers/headers-matcher.ts'
import { routesByStreamKey, STREAM_KEY_HEADER } from './matchers/super-stream-matcher.ts'
import { topicWords } from './matchers/topic-matcher.ts'

export interface ExplainedMessage {
  /** As in `RouteVisitor`. */
  readonly isLocal?: (node: NodeId) => boolean
  readonly routingKey: string
  /** The keys from the CC and BCC headers. */
  readonly extraKeys: readonly string[]
  readonly headers: FieldTable
  /** In the form that `routingProperties` returns. */
  readonly properties: FieldTable
}

/** The first of duplicate names wins. */
export function headersByName(headers: FieldTable): ReadonlyMap<string, FieldValue> {
  return new Map([...headers].reverse().map(({ name, value }) => [name, value]))
}

export interface Mismatch {
  readonly why: string
  /** From 0 (nearly matches) to 1 (unrelated). */
  readonly distance: number
}

/** Returns undefined if the binding matches, or if the exchange type does not match bindings individually. */
export function mismatchOf(binding: BindingNode, message: ExplainedMessage): Mismatch | undefined {
  const keys = [message.routingKey, ...message.extraKeys]
  switch (routingType(binding.source.record)) {
    case 'direct':
      if (routesByStreamKey(binding.source) && tableLookup(message.headers, STREAM_KEY_HEADER) !== undefined)
        return undefined
      return keys.includes(binding.record.routingKey)
        ? undefined
        : keyMismatch(binding.record.routingKey, keys[0] ?? '')
    case 'topic':
      return nearestOf(keys.map((key) => topicMismatch(binding.record.routingKey, key)))
    case 'headers':
      return headersMismatch(binding, message)
    default:
      return undefined
  }
}

function nearestOf(mismatches: readonly (Mismatch | undefined)[]): Mismatch | undefined {
  const [first, ...others] = mismatches
  return others.reduce((best, mismatch) => {
    return best === undefined || mismatch === undefined
      ? undefined
      : mismatch.distance < best.distance
        ? mismatch
        : best
  }, first)
}

function keyMismatch(wanted: string, key: string): Mismatch {
  const why = `the binding key is ${quoted(wanted)}`
  if (wanted.trim().toLowerCase() === key.trim().toLowerCase()) return { why, distance: 0.1 }
  const longest = Math.max(wanted.length, key.length)
  const head = sharedLength(wanted, key)
  const tail = sharedLength([...wanted.slice(head)].reverse().join(''), [...key.slice(head)].reverse().join(''))
  return { why, distance: 1 - (head + tail) / longest }
}

function sharedLength(one: string, other: string): number {
  let length = 0
  while (length < one.length && one[length] === other[length]) length += 1
  return length
}

/**
 * Compares the words before the first `#` and after the last one by position. Other mismatches get a general message.
 */
function topicMismatch(pattern: string, key: string): Mismatch | undefined {
  const [wanted, words] = [topicWords(pattern), topicWords(key)]
  if (topicMatches(wanted, words)) return undefined
  const first = wanted.indexOf('#')
  if (first < 0 && wanted.length !== words.length) {
    const distance =
      (1 + wrongWords(wanted.slice(0, words.length), words).length) / Math.max(wanted.length, words.length, 1)
    return { why: `${quoted(pattern)} requires ${count(wanted.length)}, the key has ${words.length}`, distance }
  }
  const head = first < 0 ? wanted : wanted.slice(0, first)
  const tail = first < 0 ? [] : wanted.slice(wanted.lastIndexOf('#') + 1)
  const tailAt = words.length - tail.length
  const wrong = [
    ...wrongWords(head, words),
    ...wrongWords(tail, words.slice(Math.max(0, tailAt))).map((at) => Math.max(0, tailAt) + at),
  ]
  const [at] = wrong
  const distance = Math.min(1, Math.max(1, wrong.length) / Math.max(1, head.length + tail.length))
  if (at === undefined) return { why: `the key does not match ${quoted(pattern)}`, distance }
  const asked = at < head.length ? head[at] : tail[at - Math.max(0, tailAt)]
  const found = words[at] === undefined ? 'missing' : quoted(words[at])
  return { why: `word ${at + 1} is ${found}, ${quoted(pattern)} requires ${quoted(asked ?? '')}`, distance }
}

/** Returns the positions of the words that do not match. */
function wrongWords(wanted: readonly string[], words: readonly string[]): number[] {
  return wanted.flatMap((word, at) => (words[at] === undefined || (word !== '*' && word !== words[at]) ? [at] : []))
}

/**
 * The algorithm of `TopicMatcher` for a single pattern: tracks which prefixes of the pattern match the words so far.
 */
function topicMatches(wanted: readonly string[], words: readonly string[]): boolean {
  const skipHashes = (alive: boolean[]): boolean[] => {
    wanted.forEach((word, at) => {
      if (word === '#' && alive[at] === true) alive[at + 1] = true
    })
    return alive
  }
  let alive = skipHashes([true])
  for (const word of words) {
    const next: boolean[] = []
    wanted.forEach((asked, at) => {
      if (alive[at] !== true) return
      if (asked === '#') next[at] = true
      else if (asked === '*' || asked === word) next[at + 1] = true
    })
    alive = skipHashes(next)
  }
  return alive[wanted.length] === true
}

function headersMismatch(binding: BindingNode, message: ExplainedMessage): Mismatch | undefined {
  const criteria = criteriaOf(binding)
  const headers = headersByName(message.headers)
  if (isMatch(criteria, headers)) return undefined
  const { names, values } = criteria
  const wrong = names.flatMap((name, at) => {
    const wanted = values[at] as FieldValue
    const header = headers.get(name)
    if (agrees(wanted, header)) return []
    const asked = wanted.type === 'void' ? 'any' : shown(wanted)
    return [header === undefined ? `${quoted(name)} is missing` : `${quoted(name)} is ${shown(header)}, not ${asked}`]
  })
  const why =
    wrong.length === 0 ? 'the binding requires any of its headers, but has none' : `header ${wrong.join(' and ')}`
  return { why, distance: criteria.all ? wrong.length / (names.length + 1) : 0.5 }
}

function shown(value: FieldValue): string {
  return JSON.stringify(fieldToPlain(value, exactInteger))
}

function quoted(text: string): string {
  return JSON.stringify(text)
}

function count(words: number): string {
  return words === 1 ? '1 word' : `${words} words`
}
