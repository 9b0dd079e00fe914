// Values that have broken parsers, encoders and lookups, and a mutation that puts one of them into a valid document.
import type { Random } from '@warren/kernel'

/** JSON text that `JSON.stringify` could not write, such as a number with more digits than a double holds. */
class Raw {
  readonly text: string

  constructor(text: string) {
    this.text = text
  }
}

const NUMBERS = [
  ...['0', '-0', '-1', '1.5', '255', '256', '300', '65536', '2147483648', '4294967296', '9007199254740993'],
  ...['100000000000000000', '9223372036854775808', '-9223372036854775809', '1e21', '1e308', '1e999', '1e-320'],
]

export const TEXTS: readonly string[] = [
  ...['', ' ', '\0', 'a\0b', '\ud83d', 'a\udc00', '😀', '\ufeff', '\uffff', 'a\r\nb', '\u001b[2J', '\u202e'],
  ...['.', '..', '/', '%', '%2F', '\\', '"', "'", '#', '*', '(', '[', '(a*)*b', 'a{99999}', '(?<=a+)b', '{user}', '{}'],
  ...['__proto__', 'constructor', 'toString', 'null', 'undefined', 'true', 'NaN', 'Infinity'],
  ...['amq.', 'amq.direct', 'amq.delayed.x', 'amq.dropped.q', 'amq.rabbitmq.event', 'amq.rabbitmq.reply-to'],
  ...[255, 256, 70_000].map((length) => 'a'.repeat(length)),
  ...['é'.repeat(128), '('.repeat(2_000), `${'(?:'.repeat(300)}a${')'.repeat(300)}`],
  ...NUMBERS,
]

const nested = (open: string, close: string, depth: number): Raw =>
  new Raw(`${open.repeat(depth)}1${close.repeat(depth)}`)
const STRUCTURES: readonly unknown[] = [
  ...[null, true, false, [], {}, [null], [[]], [{}], ['a', 1], { a: null }, { '': '' }, { '\ud83d': 1 }],
  { ['a'.repeat(300)]: 1 },
  new Raw('{"__proto__":{"x":1},"toString":1}'),
  ...[20, 70, 5_000].flatMap((depth) => [nested('[', ']', depth), nested('{"a":', '}', depth)]),
]

export function pick<Item>(random: Random, items: readonly Item[]): Item {
  return items[random.below(items.length)] as Item // The lists are not empty.
}

export function awkwardText(random: Random): string {
  return pick(random, TEXTS)
}

function awkwardValue(random: Random): unknown {
  const kind = random.below(3)
  if (kind === 0) return awkwardText(random)
  return kind === 1 ? new Raw(pick(random, NUMBERS)) : pick(random, STRUCTURES)
}

/** A copy of `value` with one member replaced, renamed or removed, at any depth. */
export function mutated(random: Random, value: unknown): unknown {
  if (typeof value !== 'object' || value === null || value instanceof Raw) return awkwardValue(random)
  const entries = Object.entries(value)
  if (entries.length === 0 || random.below(12) === 0) return awkwardValue(random)
  const at = random.below(entries.length)
  const [name, member] = entries[at] as [string, unknown] // Within bounds.
  const choice = random.below(10)
  if (choice === 0) entries.splice(at, 1)
  else entries[at] = choice === 1 ? [awkwardText(random), member] : [name, mutated(random, member)]
  return Array.isArray(value) ? entries.map(([, item]) => item) : Object.fromEntries(entries)
}

export function toJson(value: unknown): string {
  if (value instanceof Raw) return value.text
  if (typeof value !== 'object' || value === null) return JSON.stringify(value)
  if (Array.isArray(value)) return `[${value.map(toJson).join()}]`
  return `{${Object.entries(value).map(([name, member]) => `${JSON.stringify(name)}:${toJson(member)}`)}}`
}
