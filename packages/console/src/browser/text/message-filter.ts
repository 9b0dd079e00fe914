/** Converts the message filter in the URL to API parameters and `ctl` flags. */
import type { CtlOptions } from './shell.ts'

export interface MessageFilter {
  readonly from: string
  readonly order: 'asc' | 'desc'
  readonly contains: string
  readonly routingKey: string
  /** `name=value`, or a name alone for any value. */
  readonly header: string
}

export function messageFilterOf(query: Readonly<Record<string, string>>): MessageFilter {
  const { from = '', order, contains = '', key = '', header = '' } = query
  return { from, order: order === 'desc' ? 'desc' : 'asc', contains, routingKey: key, header }
}

export function isSearch({ contains, routingKey, header }: MessageFilter): boolean {
  return contains !== '' || routingKey !== '' || header !== ''
}

/** The query parameters for browsing messages. */
export function searchQuery(wanted: MessageFilter): Readonly<Record<string, string>> {
  const { headers = {}, ...others } = foundBy(wanted)
  const named = Object.entries(headers).map(([name, value]) => [`header.${encodeURIComponent(name)}`, value])
  return { ...others, ...Object.fromEntries(named) }
}

interface Filter {
  readonly contains?: string
  readonly routing_key?: string
  readonly headers?: Readonly<Record<string, string>>
}

/** The `select.found` field of a move request. */
export function foundBy({ contains, routingKey, header }: MessageFilter): Filter {
  const [name = '', ...value] = header.split('=')
  return {
    ...(contains === '' ? {} : { contains }),
    ...(routingKey === '' ? {} : { routing_key: routingKey }),
    ...(header === '' ? {} : { headers: { [name]: value.join('=') } }),
  }
}

export function searchFlags({ contains, routingKey, header }: MessageFilter): CtlOptions {
  return {
    contains: contains || undefined,
    'routing-key': routingKey || undefined,
    header: header.replace(/^([^=]*)=$/, '$1') || undefined,
  }
}
