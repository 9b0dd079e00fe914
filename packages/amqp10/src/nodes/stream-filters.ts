/**
 * Reads the filters of a source: RabbitMQ's stream filters and those of JMS. As in RabbitMQ, a stream ignores a filter
 * that is unknown or invalid. A queue refuses it, because the consumer would remove messages that it meant to exclude.
 */
import {
  type MapEntry,
  type MessageFilter,
  parseApplicationPropertiesFilter,
  parseJmsSelector,
  parsePropertiesFilter,
  parseSqlFilter,
  textOf,
  toFieldValue,
  type Value,
} from '@warren/amqp10-codec'
import { type FieldEntry, fieldInteger } from '@warren/codec'
import { fail, type Result } from '@warren/kernel'
import type { ConsumerSpec } from '@warren/session'
import { LinkError } from '../frames/errors.ts'
import { codeOf } from '../frames/performatives.ts'

export type StreamSelection = Pick<ConsumerSpec, 'arguments' | 'streamOffset' | 'messageFilters'>

export interface SourceFilters {
  readonly stream: StreamSelection
  readonly selector: { readonly text: string; readonly filter: MessageFilter } | undefined
  readonly isNoLocal: boolean
  /** The answer to the attach omits these, which shows the client that they are not in effect (AMQP 1.0 §3.5.3). */
  readonly ignored: readonly MapEntry[]
}

/** The codes and the names of the two descriptors, from the registry of AMQP filters. */
const NO_LOCAL = [0x468c00000003, 'apache.org:no-local-filter:list']
const SELECTOR = [0x468c00000004, 'apache.org:selector-filter:string']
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

export function readFilters(filters: readonly MapEntry[], isStream: boolean): SourceFilters {
  const table: FieldEntry[] = []
  const messageFilters: MessageFilter[] = []
  let streamOffset: StreamSelection['streamOffset']
  let selector: SourceFilters['selector']
  let isNoLocal = false
  const ignored: MapEntry[] = []
  for (const entry of filters) {
    const [key, filter] = entry
    if (filter.type === 'null') continue
    const value = filter.type === 'described' ? filter.value : filter
    const name = (filter.type === 'described' ? textOf(filter.descriptor) : undefined) ?? textOf(key) ?? ''
    const isNamed = (id: number | string): boolean => id === name || id === codeOf(filter)
    if (NO_LOCAL.some(isNamed)) {
      isNoLocal = true
      continue
    }
    if (SELECTOR.some(isNamed)) {
      if (selector !== undefined) throw new LinkError('invalid-field', 'a source can have only one selector')
      selector = readSelector(value)
      continue
    }
    const argument = ARGUMENTS.get(name)
    const parsed = PARSERS.get(codeOf(filter))?.(value)
    if (isStream ? !isValidArgument(argument, value) && parsed?.ok !== true : argument === OFFSET) {
      ignored.push(entry)
      continue
    }
    if (argument === undefined && parsed === undefined)
      throw new LinkError('not-implemented', `the filter '${name}' is not supported`)
    if (!isStream) throw new LinkError('not-implemented', `the filter '${name}' is supported only on streams`)
    if (parsed?.ok === true) messageFilters.push(parsed.value)
    // An AMQP 0-9-1 timestamp would lose the milliseconds.
    else if (argument === OFFSET && value.type === 'timestamp')
      streamOffset = { kind: 'timestamp', timeMs: timeOf(value.value) }
    else if (argument !== undefined) table.push({ name: argument, value: toFieldValue(value) })
  }
  return { stream: { arguments: table, streamOffset, messageFilters }, selector, isNoLocal, ignored }
}

/** Checks only the type, as RabbitMQ does. */
function isValidArgument(argument: string | undefined, value: Value): boolean {
  const isText = textOf(value) !== undefined
  if (argument === OFFSET)
    return isText || (fieldInteger(toFieldValue(value)) ?? (value.type === 'timestamp' ? 0 : -1)) >= 0
  if (argument === 'x-stream-filter') return isText || value.type === 'list' || value.type === 'array'
  return argument !== undefined && value.type === 'boolean'
}

/** An empty selector is no selector (JMS 2.0 §3.8.1.1). */
function readSelector(value: Value): SourceFilters['selector'] {
  const text = textOf(value)
  if (text === undefined) throw new LinkError('invalid-field', 'invalid selector: expected a string')
  if (text.trim() === '') return undefined
  const filter = parseJmsSelector(text)
  if (!filter.ok) throw new LinkError('invalid-field', `invalid selector: ${filter.error}`)
  return { text, filter: filter.value }
}

function timeOf(ms: number | bigint): number {
  return Math.min(Math.max(0, Number(ms)), Number.MAX_SAFE_INTEGER)
}
