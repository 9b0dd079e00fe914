/** Lists queues, exchanges and bindings. The lists are copies, because the metadata may change while they are sent. */

import { ok, type VhostName } from '@warren/kernel'
import type { ExchangeRecord, Metadata, QueueRecord } from '@warren/model'
import { z } from 'zod'
import { MetadataCache } from '../node/metadata-cache.ts'
import { defineAction } from '../registry/action.ts'
import { VHOSTS } from '../registry/fields.ts'
import { sortInSlices } from './sort-in-slices.ts'

/** `isSorted`: by vhost and name. */
const SELECTION = z.object({ vhosts: VHOSTS, isSorted: z.boolean().default(false) })

export const listQueues = defineAction({
  name: 'listQueues',
  summary: 'List queues',
  input: SELECTION,
  destroys: false,
  permission: { tag: 'management' },
  run: async ({ app: { metadata } }, { vhosts, isSorted }) =>
    ok(isSorted ? await sortedQueues(metadata, vhosts) : vhosts.flatMap((vhost) => [...metadata.queues(vhost)])),
})

export const listExchanges = defineAction({
  name: 'listExchanges',
  summary: 'List exchanges',
  input: SELECTION,
  destroys: false,
  permission: { tag: 'management' },
  run({ app }, { vhosts, isSorted }) {
    const exchanges = vhosts.flatMap((vhost) => [...app.metadata.exchanges(vhost)])
    return ok(isSorted ? exchanges.sort(byVhostAndName) : exchanges)
  },
})

/** One entry for each vhost. `queues` have an implicit binding to the default exchange; a queue that is down has none. */
export const listBindings = defineAction({
  name: 'listBindings',
  summary: 'List bindings',
  input: z.object({ vhosts: VHOSTS }),
  destroys: false,
  permission: { tag: 'management' },
  run: ({ app: { metadata } }, { vhosts }) =>
    ok(
      vhosts.map((vhost) => ({
        queues: [...metadata.queues(vhost)].filter(({ state }) => state === 'running'),
        bindings: [...metadata.bindings(vhost)],
      })),
    ),
})

/**
 * The sorted list is cached until the metadata changes, because sorting thousands of queues would dominate the cost of
 * a page.
 */
const ordered = new MetadataCache<readonly QueueRecord[]>()

async function sortedQueues(metadata: Metadata, names: readonly VhostName[]): Promise<readonly QueueRecord[]> {
  const records = await ordered.get(metadata, () => sortInSlices([...metadata.queues()], byVhostAndName))
  const vhosts = new Set(names)
  const seesAll = [...metadata.vhosts()].every(({ name }) => vhosts.has(name))
  return seesAll ? records : records.filter(({ vhost }) => vhosts.has(vhost))
}

export function byVhostAndName<Named extends QueueRecord | ExchangeRecord>(left: Named, right: Named): number {
  if (left.vhost !== right.vhost) return left.vhost < right.vhost ? -1 : 1
  return left.name < right.name ? -1 : 1
}
