// AMQP declarations and publishes with an awkward name, argument or header.
import { type FieldTable, type FieldValue, type Method, type PlainTable, plainToTable } from '@warren/codec'
import type { Random } from '@warren/kernel'
import { methodFrames, publishFrames } from '../clients/index.ts'
import { awkwardText, pick } from './awkward-values.ts'
import { EXCHANGES, PROPERTIES, sections } from './valid-documents.ts'

const SHORT_STRING_BYTES_MAX = 255
const nested = (depth: number): FieldValue =>
  depth === 0 ? { type: 'void' } : { type: 'table', value: [{ name: 'a', value: nested(depth - 1) }] }

const FIELDS: readonly FieldValue[] = [
  ...[0, -1, 300, 2 ** 53 - 1, 2n ** 63n - 1n, -(2n ** 63n)].map((value) => ({ type: 'long', value }) as const),
  ...[1.5, -0, 1e308, Number.NaN, Number.POSITIVE_INFINITY].map((value) => ({ type: 'double', value }) as const),
  { type: 'timestamp', value: 2n ** 64n - 1n },
  { type: 'decimal', scale: 255, value: 1 },
  { type: 'binary', value: Buffer.from([0xff, 0xed, 0xa0]) },
  { type: 'bool', value: true },
  { type: 'array', value: [{ type: 'void' }, { type: 'array', value: [] }] },
  ...[0, 1, 20, 40, 70, 200].map(nested),
]

/** The frames of one method or message for channel 1. */
export function amqpInput(random: Random): Buffer {
  const { queues, exchanges, bindings } = sections(random)
  const name = (valid: string): string => (random.below(5) === 0 ? shortText(random) : valid)
  const flags = { passive: false, durable: true, autoDelete: false, noWait: false }
  const methods: readonly (() => Method)[] = [
    () => ({
      kind: 'queue.declare',
      ...flags,
      exclusive: false,
      queue: name(queues.name) || 'new',
      arguments: awkwardTable(random, queues.arguments),
    }),
    () => ({
      kind: 'exchange.declare',
      ...flags,
      internal: false,
      exchange: name(exchanges.name),
      type: name(exchanges.type),
      arguments: awkwardTable(random, exchanges.arguments),
    }),
    () => ({
      kind: 'queue.bind',
      noWait: false,
      queue: name('q'),
      exchange: pick(random, EXCHANGES),
      routingKey: name('1'),
      arguments: awkwardTable(random, bindings.arguments),
    }),
    () => ({
      kind: 'exchange.bind',
      noWait: false,
      destination: name('x'),
      source: pick(random, EXCHANGES),
      routingKey: name('1'),
      arguments: awkwardTable(random, bindings.arguments),
    }),
    () => ({
      kind: 'basic.consume',
      noLocal: false,
      noAck: false,
      exclusive: false,
      noWait: false,
      queue: queues.name,
      consumerTag: name(''),
      arguments: awkwardTable(random, { 'x-priority': 1 }),
    }),
  ]
  const method = methods[random.below(methods.length + 2)]
  if (method !== undefined) return methodFrames(1, method())
  const headers = awkwardTable(random, { ...PROPERTIES.headers, BCC: ['k'], 'x-deliver-at': 1, 'x-cache-ttl': 5 })
  const properties = { headers, priority: random.below(256), expiration: name('10'), deliveryMode: 2 }
  return publishFrames(1, { exchange: pick(random, ['', ...EXCHANGES]), routingKey: name(queues.name), properties })
}

function shortText(random: Random): string {
  const text = awkwardText(random)
  return Buffer.byteLength(text) <= SHORT_STRING_BYTES_MAX ? text : 'a'.repeat(SHORT_STRING_BYTES_MAX)
}

function awkwardTable(random: Random, valid: object): FieldTable {
  const table = [...plainToTable(valid as PlainTable)] // The valid documents are plain JSON.
  const at = random.below(table.length + 1)
  const value =
    random.below(3) === 0 ? ({ type: 'longstr', value: awkwardText(random) } as const) : pick(random, FIELDS)
  table[at] = { name: table[at]?.name ?? shortText(random), value }
  return table
}
