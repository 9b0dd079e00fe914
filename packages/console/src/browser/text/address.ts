/** Console URLs such as `#/queues/%2F/tasks?tab=messages`. Each segment is percent-encoded once, as in RabbitMQ. */

export interface Address {
  /** Decoded: `['queues', '/', 'tasks']`. Empty for the overview. */
  readonly path: readonly string[]
  readonly query: Readonly<Record<string, string>>
}

export function parseAddress(hash: string): Address {
  const text = hash.replace(/^#?\/?/, '')
  const mark = text.indexOf('?')
  const path = (mark < 0 ? text : text.slice(0, mark)).split('/').map(decoded)
  if (path.at(-1) === '') path.pop()
  return { path, query: Object.fromEntries(new URLSearchParams(mark < 0 ? '' : text.slice(mark + 1))) }
}

/** Omits undefined and empty query values. */
export function hashOf(path: readonly string[], query: Readonly<Record<string, string | undefined>> = {}): string {
  const given = Object.entries(query).flatMap(([name, value]) =>
    value === undefined || value === '' ? [] : [`${encodeURIComponent(name)}=${encodeURIComponent(value)}`],
  )
  return `#/${path.map(encodeURIComponent).join('/')}${given.length === 0 ? '' : `?${given.join('&')}`}`
}

/** A hand-typed URL may contain a stray percent sign. */
function decoded(part: string): string {
  try {
    return decodeURIComponent(part)
  } catch {
    return part
  }
}

/** Stands for the default exchange, because a path segment cannot be empty. */
export const DEFAULT_EXCHANGE = 'amq.default'

export function exchangePart(name: string): string {
  return name === '' ? DEFAULT_EXCHANGE : name
}
