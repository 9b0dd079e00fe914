/** Finds objects of all kinds by a part of their names. */

import { setImmediate as nextTurn } from 'node:timers/promises'
import type { VhostName } from '@warren/kernel'
import { gatherRows } from '../lists/clients.ts'
import type { Place } from '../node/node-control.ts'

type FoundKind = 'queue' | 'exchange' | 'policy' | 'vhost' | 'user' | 'node' | 'connection'

export type FoundObject = {
  readonly kind: FoundKind
  /** Null for an object that belongs to no vhost. */
  readonly vhost: string | null
  readonly name: string
}

export interface SearchScope {
  readonly sees: (vhost: VhostName) => boolean
  readonly seesNodes: boolean
  readonly seesUsers: boolean
  readonly seesConnection: (user: string) => boolean
}

const FOUND_MAX = 20
const NAMES_AT_ONCE = 10_000

/** Exact matches come first, then matches at the start of the name, at the start of a word, and anywhere else. */
export async function findObjects(place: Place, text: string, scope: SearchScope): Promise<readonly FoundObject[]> {
  const wanted = text.trim().toLowerCase()
  if (wanted === '') return []
  /** Indexed by rank. */
  const found: FoundObject[][] = [[], [], [], []]
  let scanned = 0
  const take = async (
    kind: FoundKind,
    vhost: string | null,
    names: Iterable<{ readonly name: string }>,
  ): Promise<void> => {
    for (const { name } of names) {
      scanned += 1
      if (scanned % NAMES_AT_ONCE === 0) await nextTurn()
      const ranked = found[rankOf(name.toLowerCase(), wanted)]
      if (ranked !== undefined && ranked.length < FOUND_MAX) ranked.push({ kind, vhost, name })
    }
  }
  const { metadata } = place.app
  const vhosts = [...metadata.vhosts()].filter(({ name }) => scope.sees(name))
  for (const { name: vhost } of vhosts) {
    await take('queue', vhost, [...metadata.queues(vhost)])
    await take('exchange', vhost, [...metadata.exchanges(vhost)])
    await take('policy', vhost, [...metadata.policies(vhost)])
  }
  await take('vhost', null, vhosts)
  if (scope.seesUsers) await take('user', null, [...metadata.users()])
  if (scope.seesNodes) await take('node', null, [...metadata.members()])
  const { rows } = await gatherRows(place, { what: 'connections', columns: ['name', 'user', 'vhost'] })
  const connections = rows.filter(({ user }) => scope.seesConnection(String(user)))
  for (const { name, vhost } of connections) await take('connection', String(vhost), [{ name: String(name) }])
  return found.flat().slice(0, FOUND_MAX)
}

/** 0 is the best rank, and -1 means no match. */
function rankOf(name: string, wanted: string): number {
  const at = name.indexOf(wanted)
  if (at <= 0) return at < 0 ? -1 : name.length === wanted.length ? 0 : 1
  return /[^\p{L}\p{N}]/u.test(name[at - 1] ?? '') ? 2 : 3
}
