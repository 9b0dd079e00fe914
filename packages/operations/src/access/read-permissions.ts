/** Selects the messages that an HTTP user may know of, for actions that cover many queues. ctl may know of all. */
import { hasPermission, mayAccess } from '@warren/auth'
import { type ExchangeName, ITEM_US, type VhostName } from '@warren/kernel'
import { MQTT_RETAINED_QUEUE } from '@warren/model'
import { inSlices } from '../node/activity.ts'
import type { ActionContext } from '../registry/action.ts'

/** A backend is asked about the exchange first, and then about the routing key. */
const BACKEND_ROUNDS_MAX = 2

/** The items that pass `isAllowed`. An authentication backend refuses what it has not looked up, so it is asked again. */
export async function permitted<Item>(
  { user }: ActionContext,
  items: readonly Item[],
  isAllowed: (item: Item) => boolean,
): Promise<ReadonlySet<Item>> {
  const permissions = user?.principal.permissions
  const allowed = new Set<Item>()
  for (let round = 0; ; round += 1) {
    await inSlices().each(items, ITEM_US.queueRecord, (item) => {
      if (allowed.has(item) || isAllowed(item)) allowed.add(item)
    })
    if (permissions === undefined || allowed.size === items.length || round === BACKEND_ROUNDS_MAX) return allowed
    await new Promise<void>((settled) => permissions.settle(settled))
  }
}

/** Retained MQTT messages need an administrator, as in their own list. */
export function mayReadQueue({ app, user }: ActionContext, vhost: VhostName, name: string): boolean {
  if (user === undefined) return true
  if (name === MQTT_RETAINED_QUEUE) return user.isAdministrator
  return mayAccess(app.metadata, user.principal, { vhost, kind: 'queue', name }, 'read')
}

/** The user has published the message, or could have consumed it: from its queue or, without one, from its exchange. */
export function mayReadRefused(
  context: ActionContext,
  refusal: { readonly vhost: string; readonly queue: string; readonly user: string },
  message: { readonly exchange: string; readonly routing_key: string },
): boolean {
  if (context.user === undefined) return true
  const { principal } = context.user
  const { metadata } = context.app
  if (refusal.user === principal.name) return true
  const vhost = refusal.vhost as VhostName // Only looked up, as is the exchange.
  if (refusal.queue !== '') return mayReadQueue(context, vhost, refusal.queue)

  const exchange = { vhost, kind: 'exchange', name: message.exchange as ExchangeName } as const
  if (!mayAccess(metadata, principal, exchange, 'read')) return false
  const isTopic = metadata.exchange(vhost, exchange.name)?.type === 'topic'
  const topic = { kind: 'topic', name: exchange.name, access: 'read', routingKey: message.routing_key } as const
  return !isTopic || hasPermission(metadata, principal, vhost, topic)
}
