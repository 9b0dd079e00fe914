/** Finds the publishers of a queue: the channels whose last exchange and routing key route to it. */

import type { ExchangeName } from '@warren/kernel'
import type { QueueRecord } from '@warren/model'
import { gatherRows } from '../lists/clients.ts'
import type { Row } from '../lists/columns.ts'
import type { Place } from '../node/node-control.ts'

const COLUMNS = ['pid', 'name', 'user', 'vhost', 'published', 'last_exchange', 'last_routing_key']

/** Sorted by number of published messages, descending. */
export async function publishersOf(place: Place, record: QueueRecord): Promise<readonly Row[]> {
  const { metadata } = place.app
  const { rows } = await gatherRows(place, { what: 'channels', columns: COLUMNS })
  const sources = metadata.router.sourcesOf(record.vhost, record.name)
  const known = new Map<string, boolean>()
  const routesToQueue = (exchange: ExchangeName, routingKey: string): boolean => {
    if (exchange === '') return routingKey === record.name
    if (!sources.has(exchange)) return false
    const address = `${exchange.length} ${exchange}${routingKey}`
    const isKnown = known.get(address)
    if (isKnown !== undefined) return isKnown
    let needsMore = false
    const reached: QueueRecord[] = []
    // A route that depends on the message's headers is assumed to match.
    const noteMore = (): undefined => {
      needsMore = true
      return undefined
    }
    metadata.router.route(record.vhost, exchange, routingKey, noteMore, reached)
    const found = needsMore || reached.some(({ uid }) => uid === record.uid)
    known.set(address, found)
    return found
  }
  const found = rows.filter(({ vhost, last_exchange: exchange, last_routing_key: key }) => {
    // Only looked up.
    return (
      vhost === record.vhost && typeof exchange === 'string' && routesToQueue(exchange as ExchangeName, String(key))
    )
  })
  return found.sort((one, other) => Number(other['published']) - Number(one['published']))
}
