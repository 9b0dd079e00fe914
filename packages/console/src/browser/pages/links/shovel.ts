/** Shovel status types and descriptions of a shovel's source and destination. */

import type { ObjectName, ShovelJson } from '@warren/operations/types'
import type { KnownArgument } from '../../parts/form/argument-values.ts'
import type { Table } from '../../state/api-types.ts'

/** A static shovel has no vhost, and therefore no page. */
export type Shovel = ShovelJson & Pick<ObjectName, 'name'>

/** Describes a source or destination. A URI without a host means this cluster. */
export function endText(uri = '', queue: string | undefined, exchange: string | undefined): string {
  const what = queue !== undefined && queue !== '' ? queue : exchange === undefined ? '' : `exchange ${exchange}`
  const [, vhost] = /^amqps?:\/\/(?:\/(.*))?$/.exec(uri) ?? []
  const isHere = /^amqps?:\/\/(?:\/.*)?$/.test(uri)
  if (uri === '') return what
  const place = isHere ? `vhost ${decodeURIComponent(vhost || '/')}` : uri
  return what === '' ? place : `${what}, ${place}`
}

export const fromText = ({ src_uri, src_queue, src_exchange }: Shovel): string =>
  endText(src_uri, src_queue, src_exchange)
export const toText = ({ dest_uri, dest_queue, dest_exchange }: Shovel): string =>
  endText(dest_uri, dest_queue, dest_exchange)

/** Converts a UTC time such as `2026-12-22 7:47:02` to Unix milliseconds. */
export function linkTimeMs(text: string | undefined): number | undefined {
  const [, day, hour, rest] = /^(\d{4}-\d\d-\d\d) (\d{1,2})(:\d\d:\d\d)$/.exec(text ?? '') ?? []
  return day === undefined || hour === undefined ? undefined : Date.parse(`${day}T${hour.padStart(2, '0')}${rest}Z`)
}

/** A runtime parameter from `/parameters`. */
export interface Parameter extends ObjectName {
  readonly value: Table
}

/** `src-delete-after` is a keyword or a count. The form edits it as text, but the API requires a count to be a number. */
export function withNumericCount(options: Table): Table {
  const text = options['src-delete-after']
  return typeof text === 'string' && /^\d+$/.test(text) ? { ...options, 'src-delete-after': Number(text) } : options
}

/** An option of both shovels and federation upstreams. */
export const ACK_MODE: KnownArgument = {
  name: 'ack-mode',
  title: 'Acknowledgement mode',
  kind: 'text',
  choices: ['on-confirm', 'on-publish', 'no-ack'],
  help: 'on-confirm is safe. The other modes are faster but can lose messages on failure.',
}
