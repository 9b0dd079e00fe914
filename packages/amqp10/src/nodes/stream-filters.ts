/** Reads the filters of a source. RabbitMQ's stream filters are supported; any other is refused. */
import {
  type MapEntry,
  type MessageFilter,
  parseApplicationPropertiesFilter,
  parsePropertiesFilter,
  parseSqlFilter,
  textOf,
  toFieldValue,
  type Value,
} from '@warren/amqp10-codec'
import type { FieldEntry } from '@warren/codec'
import { fail, type Result } from '@warren/kernel'
import type { ConsumerSpec } from '@warren/session'
import { LinkError } from '../frames/errors.ts'
import { codeOf } from '../frames/performatives.ts'

export type StreamSelection = Pick<ConsumerSpec, 'arguments' | 'streamOffset' | 'messageFilters'>

const OFFSET = 'x-stream-offset'
/** The consumer argument for each filter that AMQP 0-9-1 also has. */
const ARGUMENTS = new Map([
  ['rabbitmq:stream-offset-spec', OFFSET],
  ['rabbitmq:stream-filter', 'x-stream-filter'],
  ['rabbitmq:stream-match-unfiltered', 'x-stream-match-unfiltered'],
])
/** By descriptor. */
const PARSERS = new Map<number | undefined, (value: Value) => Result<MessageFilter, string>>([
  [0x120, (value) => (value.type === 'string' ? parseSqlFilter(value.value) : fail('expected a string'))],
  [0x173, parsePropertiesFilter],
  [0x174, parseApplicationPropertiesFilter],
])

export function readFilters(filters: readonly MapEntry[], isStream: boolean): StreamSelection {
  const table: FieldEntry[] = []
  const messageFilters: MessageFilter[] = []
  let streamOffset: StreamSelection['streamOffset']
  for (const [key, filter] of filters) {
    if (filter.type === 'null') continue
    const value = filter.type === 'described' ? filter.value : filter
    const name = (filter.type === 'described' ? textOf(filter.descriptor) : undefined) ?? textOf(key) ?? ''
    const argument = ARGUMENTS.get(name)
    const parsed = PARSERS.get(codeOf(filter))?.(value)
    if (argument === undefined && parsed === undefined)
      throw new LinkError('not-implemented', `the filter '${name}' is not supported`)
    if (!isStream) throw new LinkError('not-implemented', `the filter '${name}' is supported only on streams`)
    if (parsed?.ok === false) throw new LinkError('invalid-field', `invalid filter '${name}': ${parsed.error}`)
    if (parsed !== undefined) messageFilters.push(parsed.value)
    // An AMQP 0-9-1 timestamp would lose the milliseconds.
    else if (argument === OFFSET && value.type === 'timestamp')
      streamOffset = { kind: 'timestamp', timeMs: timeOf(value.value) }
    else if (argument !== undefined) table.push({ name: argument, value: toFieldValue(value) })
  }
  return { arguments: table, streamOffset, messageFilters }
}

function timeOf(ms: number | bigint): number {
  return Math.min(Math.max(0, Number(ms)), Number.MAX_SAFE_INTEGER)
}
