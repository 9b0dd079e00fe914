/**
 * Builds the value of JSON text that has integers beyond 2^53. `JSON.parse` would round them, and both ways around that
 * (a reviver, or a copy of the text with the integers quoted) take more than twice the memory.
 */
import { isLongInteger } from './json-scan.ts'

const SEPARATORS = /[ \t\r\n,:]*/y
const LITERAL = /[^ \t\r\n,\]}]+/y
const UNESCAPED = /[^"\\]*/y

/** `text` has passed `scanJson`, which also gave `longArrays`. */
export function buildJson(text: string, longArrays: ReadonlyMap<number, number>): unknown {
  let at = 0

  function skip(token: RegExp): string | undefined {
    token.lastIndex = at
    token.test(text)
    at = token.lastIndex
    return text[at]
  }

  function value(): unknown {
    const first = skip(SEPARATORS)
    if (first === '"') return string()
    if (first === '[') return array()
    if (first === '{') return object()
    const start = at
    skip(LITERAL)
    const source = text.slice(start, at)
    const number = Number(source)
    if (Number.isNaN(number)) return source === 'null' ? null : source === 'true'
    return !Number.isSafeInteger(number) && isLongInteger(source) ? BigInt(source) : number
  }

  /** `JSON.parse` copies the characters. A slice would keep the whole text in memory. */
  function string(): string {
    const start = at
    at += 1
    while (skip(UNESCAPED) !== '"') at += 2
    at += 1
    return JSON.parse(text.slice(start, at))
  }

  /** A growing array leaves its earlier copies as garbage and keeps spare capacity, so each gets its exact size. */
  function array(): unknown[] {
    const length = longArrays.get(at)
    const items: unknown[] = length === undefined ? [] : new Array(length)
    at += 1
    for (let index = 0; skip(SEPARATORS) !== ']'; index += 1) items[index] = value()
    at += 1
    return length === undefined ? items.slice() : items
  }

  function object(): object {
    const members: Record<string, unknown> = {}
    at += 1
    while (skip(SEPARATORS) !== '}') {
      const key = string()
      const member = value()
      // An assignment to `__proto__` would set the prototype.
      if (key !== '__proto__') members[key] = member
      else Object.defineProperty(members, key, { value: member, enumerable: true, writable: true, configurable: true })
    }
    at += 1
    return members
  }

  return value()
}
