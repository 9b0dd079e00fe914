/**
 * Names a copy of a message: the publisher's name for it (`a1:5`), followed by its deaths, newest first (`a1:5
 * q1.expired.1 q0.rejected.2`). Two dead-lettered messages share a name only if they stem from the same ending.
 */
import { copyBody, type FieldValue, fieldInteger, readContentHeaders, tableLookup } from '@warren/codec'
import type { DeadEnding } from '@warren/queue'

/** The reasons as `x-death` spells them. */
const REASONS: Readonly<Record<DeadEnding, string>> = {
  rejected: 'rejected',
  expired: 'expired',
  overflow: 'maxlen',
  deliveryLimit: 'delivery_limit',
}

export interface Death {
  readonly queue: string
  readonly ending: DeadEnding
}

/** The name of the copy whose wire-format content is between `start` and `end` of `source`. */
export function copyOf(source: Buffer, start: number, end: number): string {
  const id = idOf(copyBody(source, start, end))
  const headers = readContentHeaders(source, start)
  const deaths = headers.ok ? tableLookup(headers.value, 'x-death') : undefined
  return deaths?.type === 'array' ? [id, ...deaths.value.map(deathText)].join(' ') : id
}

export function isDeadLetter(copy: string): boolean {
  return copy.includes(' ')
}

/** The name that the publisher gave the message. */
export function originOf(copy: string): string {
  return copy.split(' ', 1)[0] as string // There is always one part.
}

/** The name of the copy that results from this death. */
export function deadLetterOf(copy: string, { queue, ending }: Death): string {
  const [id, ...deaths] = copy.split(' ')
  const death = `${queue}.${REASONS[ending]}.`
  const known = deaths.find((each) => each.startsWith(death))
  const count = known === undefined ? 1 : Number(known.slice(death.length)) + 1
  return [id, death + count, ...deaths.filter((each) => each !== known)].join(' ')
}

/**
 * The latest death of a copy, and its possible originals. A repeated death may have moved to the front from anywhere.
 */
export function deathOf(deadLetter: string): Death & { readonly copies: readonly string[] } {
  const [id, newest = '', ...others] = deadLetter.split(' ')
  const [queue = '', reason, count] = newest.split('.')
  const ending = (Object.keys(REASONS) as DeadEnding[]).find((each) => REASONS[each] === reason) ?? 'rejected'
  if (count === '1') return { queue, ending, copies: [[id, ...others].join(' ')] }
  const before = `${queue}.${reason}.${Number(count) - 1}`
  const copies = [...others, ''].map((_, at) => [id, ...others.slice(0, at), before, ...others.slice(at)].join(' '))
  return { queue, ending, copies }
}

/** Whether the message would return to a queue without a rejection in between. RabbitMQ drops such a cycle. */
export function goesRound(deadLetter: string, queue: string): boolean {
  for (const death of deadLetter.split(' ').slice(1)) {
    const [name, reason] = death.split('.')
    if (reason === REASONS.rejected) return false
    if (name === queue) return true
  }
  return false
}

function deathText(death: FieldValue): string {
  if (death.type !== 'table') return '?'
  const text = (name: string): string => {
    const value = tableLookup(death.value, name)
    return value?.type === 'longstr' ? value.value : '?'
  }
  const count = tableLookup(death.value, 'count')
  return `${text('queue')}.${text('reason')}.${count === undefined ? '?' : fieldInteger(count)}`
}

/** A body is the message's name, padded with text that depends on the name. */
export function idOf(body: Buffer): string {
  const text = body.toString('latin1')
  const end = text.indexOf('|')
  const id = text.slice(0, end)
  if (text !== bodyOf(id, text.length))
    throw new Error(`a message differs from the published one: ${text.slice(0, 60)}`)
  return id
}

export function bodyOf(id: string, bytes: number): string {
  return `${id}|`.padEnd(bytes, id)
}
