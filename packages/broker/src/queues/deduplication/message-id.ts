/** Reads a message's deduplication id from the headers that RabbitMQ's deduplication plugin uses. */
import {
  type FieldTable,
  type FieldValue,
  fieldInteger,
  readContentHeaders,
  readPublishId,
  tableLookup,
} from '@warren/codec'
import type { MessageRef } from '@warren/kernel'
import { positiveInteger } from '@warren/model'

const ID = 'x-deduplication-header'
const TTL = 'x-cache-ttl'
/** A longer id is replaced by its fingerprint. */
const ID_LENGTH_MAX = 64

/** Undefined for a message without an id. */
export function messageId(headers: FieldTable): string | undefined {
  const value = tableLookup(headers, ID)
  return value === undefined ? undefined : idOf(value)
}

/** The id that a header with this value gives. */
export function idOf(value: FieldValue): string | undefined {
  const text = idText(value)
  return text === undefined || text.length <= ID_LENGTH_MAX ? text : `#${fingerprint(text)}`
}

/** As `messageId`, of the content (wire form) that begins at `start`. */
export function contentMessageId(source: Buffer, start: number): string | undefined {
  const headers = readContentHeaders(source, start)
  return headers.ok ? messageId(headers.value) : undefined
}

/** Whether a deduplicating queue would find an id in the message. */
export function hasMessageId({ source, contentStart, contentEnd }: MessageRef): boolean {
  return readPublishId(source, contentEnd) !== undefined || contentMessageId(source, contentStart) !== undefined
}

/** A dead-lettered or moved message is not a duplicate of itself, so a queue accepts it whatever its id. */
export function isDeadLetteredOrMoved(headers: FieldTable): boolean {
  return tableLookup(headers, 'x-death') !== undefined || tableLookup(headers, 'x-moved') !== undefined
}

/** Dead-lettered by other queues only. The id belongs to those queues, and may name another message in this one. */
export function isForeignDeadLetter(headers: FieldTable, queue: string): boolean {
  const deaths = tableLookup(headers, 'x-death')
  if (deaths === undefined || tableLookup(headers, 'x-moved') !== undefined) return false
  const isOwn = (death: FieldValue): boolean => {
    const name = death.type === 'table' ? tableLookup(death.value, 'queue') : undefined
    return name?.type === 'longstr' && name.value === queue
  }
  return deaths.type !== 'array' || !deaths.value.some(isOwn)
}

/** How long the message asks for its id to be remembered, in milliseconds. */
export function idTtlMs(headers: FieldTable): number | undefined {
  const value = tableLookup(headers, TTL)
  return value === undefined ? undefined : positiveInteger(value)
}

/** A string and a number are different ids, as in the plugin. An array, a table or void is no id. */
function idText(value: FieldValue): string | undefined {
  switch (value.type) {
    case 'longstr':
      return value.bytes === undefined ? `"${value.value}` : binaryText(value.bytes)
    case 'binary':
      return binaryText(value.value)
    case 'bool':
    case 'float':
    case 'double':
    case 'timestamp':
      return String(value.value)
    default: {
      const integer = fieldInteger(value)
      return integer === undefined ? undefined : String(integer)
    }
  }
}

function binaryText(bytes: Uint8Array): string {
  return `=${Buffer.from(bytes).toString('base64')}`
}

/** About 128 bits: four 32-bit hashes with different factors. */
function fingerprint(text: string): string {
  return [0x9e3779b1, 0x85ebca77, 0xc2b2ae3d, 0x27d4eb2f].map((factor) => hashWith(factor, text)).join('.')
}

function hashWith(factor: number, text: string): string {
  let hash = factor ^ text.length
  for (let i = 0; i < text.length; i += 1) {
    hash = Math.imul(hash ^ text.charCodeAt(i), factor)
    hash ^= hash >>> 15
  }
  return (hash >>> 0).toString(36)
}
