/** Finds objects of all kinds by a part of their names. */

import { ITEM_US, ok } from '@warren/kernel'
import { z } from 'zod'
import { gatherRows } from '../lists/clients.ts'
import { inSlices } from '../node/activity.ts'
import { type ActionContext, defineAction, refusal, seesUser, seesVhost } from '../registry/action.ts'
import { MONITORING } from '../registry/entry-points.ts'

type FoundKind = 'queue' | 'exchange' | 'policy' | 'vhost' | 'user' | 'node' | 'connection'

export type FoundObject = {
  readonly kind: FoundKind
  /** Null for an object that belongs to no vhost. */
  readonly vhost: string | null
  readonly name: string
}

const TEXT_LENGTH_MAX = 255
const FOUND_MAX = 20

/** Exact matches come first, then matches at the start of the name, at the start of a word, and anywhere else. */
async function findObjects(place: ActionContext, text: string): Promise<readonly FoundObject[]> {
  const wanted = text.trim().toLowerCase()
  if (wanted === '') return []
  /** Indexed by rank. */
  const found: FoundObject[][] = [[], [], [], []]
  const slices = inSlices()
  const take = (kind: FoundKind, vhost: string | null, names: Iterable<{ readonly name: string }>): Promise<void> =>
    slices.each(names, ITEM_US.nameMatch, ({ name }) => {
      const ranked = found[rankOf(name.toLowerCase(), wanted)]
      if (ranked !== undefined && ranked.length < FOUND_MAX) ranked.push({ kind, vhost, name })
    })

  const { metadata } = place.app
  const vhosts = [...metadata.vhosts()].filter(({ name }) => seesVhost(place, name))
  for (const { name: vhost } of vhosts) {
    await take('queue', vhost, [...metadata.queues(vhost)])
    await take('exchange', vhost, [...metadata.exchanges(vhost)])
    await take('policy', vhost, [...metadata.policies(vhost)])
  }
  await take('vhost', null, vhosts)
  if (place.user?.isAdministrator !== false) await take('user', null, [...metadata.users()])
  if (place.user?.isMonitor !== false) await take('node', null, [...metadata.members()])
  const { rows } = await gatherRows(place, { what: 'connections', columns: ['name', 'user', 'vhost'] })
  const connections = rows.filter(({ user }) => seesUser(place, user))
  for (const { name, vhost } of connections) await take('connection', String(vhost), [{ name: String(name) }])
  return found.flat().slice(0, FOUND_MAX)
}

/** 0 is the best rank, and -1 means no match. */
function rankOf(name: string, wanted: string): number {
  const at = name.indexOf(wanted)
  if (at <= 0) return at < 0 ? -1 : name.length === wanted.length ? 0 : 1
  return /[^\p{L}\p{N}]/u.test(name[at - 1] ?? '') ? 2 : 3
}

export const searchObjects = defineAction({
  name: 'searchObjects',
  summary: 'Search for objects by name',
  input: z.object({ text: z.string().default('').describe('A part of a name') }),
  destroys: false,
  permission: { tag: 'management' },
  async run(context, { text }) {
    if (context.user !== undefined && text.length > TEXT_LENGTH_MAX)
      return refusal('invalid', `the search text exceeds the limit of ${TEXT_LENGTH_MAX} characters`)
    return ok(await findObjects(context, text))
  },
  route: { at: 'GET /search', section: 'Troubleshooting', query: { q: 'text' }, responds: 'list' },
  commands: [
    {
      name: 'search',
      section: MONITORING,
      summary: 'Finds up to 20 objects of any kind by name',
      arguments: [{ name: 'text', text: 'part of a name, case-insensitive' }],
      banner: 'Searching for "<text>" ...',
      output: { kind: 'list', preset: 'kind vhost name' },
      catchesUp: true,
    },
  ],
})
