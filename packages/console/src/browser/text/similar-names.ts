/** Helpers for the results of the search API. */
import type { FoundObject } from '@warren/operations/types'
import { exchangePart, hashOf } from './address.ts'

const PLURALS: Readonly<Record<string, string>> = { policy: 'policies' }

export function addressOfObject({ kind, vhost, name }: FoundObject): string {
  const plural = PLURALS[kind] ?? `${kind}s`
  const part = kind === 'exchange' ? exchangePart(name) : name
  return hashOf(vhost !== null && kind !== 'connection' ? [plural, vhost, part] : [plural, part])
}

/** The longest word of a name, which a renamed object probably still contains. */
export function wordOf(name: string): string {
  const words = name.split(/[^\p{L}\p{N}]+/u)
  return words.reduce((longest, word) => (word.length > longest.length ? word : longest), '').slice(0, 100)
}
