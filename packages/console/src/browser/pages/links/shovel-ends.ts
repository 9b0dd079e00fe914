/** Converts between the source and destination of a shovel's form and the keys of its parameter. */
import type { Table } from '../../state/api-types.ts'

export type End = 'src' | 'dest'
/** `address` uses AMQP 1.0. `original` is a destination that keeps each message's exchange. */
export type EndKind = 'queue' | 'exchange' | 'address' | 'original'

export interface EndDraft {
  readonly kind: EndKind
  readonly name: string
  /** Space-separated alternative URIs. Undefined until one is typed: the shovel's own vhost. */
  readonly uri: string | undefined
  /** As stored, for an end that does not use AMQP 1.0. */
  readonly protocol: unknown
}

/** The keys that a draft covers. */
export const END_KEYS = /^(?:src|dest)-(?:uri|queue|exchange|address|protocol)$/

const NAMED_KINDS = ['address', 'exchange', 'queue'] as const

/** `value` is undefined for a new shovel. */
export function endOf(value: Table | undefined, end: End): EndDraft {
  if (value === undefined) return { kind: 'queue', name: '', uri: undefined, protocol: undefined }
  const kind = NAMED_KINDS.find((one) => value[`${end}-${one}`] !== undefined) ?? 'original'
  return {
    kind,
    name: String(value[`${end}-${kind}`] ?? ''),
    uri: urisText(value[`${end}-uri`]),
    protocol: kind === 'address' ? undefined : value[`${end}-protocol`],
  }
}

export function endTable(end: End, draft: EndDraft, vhost: string): Table {
  const protocol = draft.kind === 'address' ? 'amqp10' : draft.protocol
  return {
    ...(protocol === undefined ? {} : { [`${end}-protocol`]: protocol }),
    [`${end}-uri`]: urisOf(uriOf(draft, vhost)),
    ...(draft.kind === 'original' ? {} : { [`${end}-${draft.kind}`]: draft.name }),
  }
}

/** In a shovel, `amqp://` means the vhost `/`, whichever vhost the shovel belongs to. */
export function uriOf({ uri }: EndDraft, vhost: string): string {
  return uri ?? (vhost === '/' ? 'amqp://' : `amqp:///${encodeURIComponent(vhost)}`)
}

/** A stored URI may contain a space, which would otherwise split it. */
export function urisText(value: unknown): string {
  return [value ?? []]
    .flat()
    .map((uri) => String(uri).replace(/\s/g, encodeURIComponent))
    .join(' ')
}

export function urisOf(text: string): string | readonly string[] {
  const uris = text.trim().split(/\s+/)
  return uris.length === 1 ? text.trim() : uris
}

export function uriHelp(text: string, usual: string): string {
  return text.includes('%STORED%')
    ? '%STORED% keeps the stored password, unless you change the host, port or user.'
    : usual
}
