/**
 * The names of the consumers whose offsets a stream has dropped, so that a consumer that returns is told from a new one
 * (decision 0083). The stream stores a digest of each name. The digests are spread over pages, which are tracking states.
 *
 * FORGOTTEN-1 A name that was added is found until it is removed. A full page shortens its digests and drops none, so
 * the only possible error takes a new consumer for a returning one.
 * FORGOTTEN-2 A shortened digest is never removed, because it may also stand for another name.
 *
 * A page is one digit, which is the length of its digests, followed by the digests in base64.
 */
import type { TrackingEntry } from '@warren/codec'
import { INTERNAL_STREAM_STATES, murmurHash3 } from '@warren/model'

export const FORGOTTEN_PAGE_PREFIX = INTERNAL_STREAM_STATES.forgottenNames
/** Adding a name rewrites its page, so there are many small ones. */
const PAGES = 1024
/** 48 bits, besides the 10 that select the page. */
const DIGEST_LENGTH = 8
/** The pages hold two million whole digests, and take at most 16 MiB. All digests of two characters fit into one. */
const PAGE_LENGTH_MAX = 16_384

/** Returns the value of a tracking state. */
type StateOf = (name: string) => string | undefined

interface Page {
  readonly digestLength: number
  readonly digests: readonly string[]
}

export function isForgotten(name: string, stateOf: StateOf): boolean {
  const { page, digest } = placeOf(name)
  const { digestLength, digests } = parsePage(stateOf(page))
  return digests.includes(digest.slice(0, digestLength))
}

/** The state that holds the digest of this name. */
export function forgottenPageOf(name: string): string {
  return placeOf(name).page
}

/** The value of a page after `names`, which all belong to it, are added. */
export function withForgotten(text: string | undefined, names: readonly string[]): string {
  const digests = names.map((name) => placeOf(name).digest)
  return unite(parsePage(text), { digestLength: DIGEST_LENGTH, digests })
}

/** The value of a page with the names of both values. */
export function mergeForgotten(one: string | undefined, other: string): string {
  return unite(parsePage(one), parsePage(other))
}

/** The entries that make the name a new one again. */
export function forgottenRemoval(name: string, stateOf: StateOf): readonly TrackingEntry[] {
  const { page, digest } = placeOf(name)
  const { digests } = parsePage(stateOf(page))
  if (!digests.includes(digest)) return [] // FORGOTTEN-2: a shortened digest is not equal to a whole one.

  const others = digests.filter((other) => other !== digest)
  return [{ kind: 'state', name: page, value: others.length === 0 ? undefined : DIGEST_LENGTH + others.join('') }]
}

export function countForgottenPages(stateOf: StateOf): number {
  let count = 0
  for (let page = 0; page < PAGES; page += 1) if (stateOf(FORGOTTEN_PAGE_PREFIX + page) !== undefined) count += 1
  return count
}

/** The result is stored, so it must be the same in every release. */
function placeOf(name: string): { readonly page: string; readonly digest: string } {
  const bytes = Buffer.from(name)
  const hash = Buffer.alloc(8)
  hash.writeUInt32BE(murmurHash3(bytes, 1), 0)
  hash.writeUInt32BE(murmurHash3(bytes, 2), 4)
  return { page: FORGOTTEN_PAGE_PREFIX + (hash.readUInt16BE(6) % PAGES), digest: hash.toString('base64', 0, 6) }
}

/** A malformed page, which only an edited backup can contain, counts as empty. */
function parsePage(text = ''): Page {
  const digestLength = Number(text[0])
  if (!(digestLength >= 1 && digestLength <= DIGEST_LENGTH)) return { digestLength: DIGEST_LENGTH, digests: [] }

  const digests: string[] = []
  for (let at = 1; at + digestLength <= text.length; at += digestLength) digests.push(text.slice(at, at + digestLength))
  return { digestLength, digests }
}

/** Drops no name: a full page shortens its digests instead. */
function unite(one: Page, other: Page): string {
  const all = [...one.digests, ...other.digests]
  for (let length = Math.min(one.digestLength, other.digestLength); ; length -= 1) {
    const digests = [...new Set(all.map((digest) => digest.slice(0, length)))].join('')
    if (digests.length <= PAGE_LENGTH_MAX || length === 1) return length + digests
  }
}
