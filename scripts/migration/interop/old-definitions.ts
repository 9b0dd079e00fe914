// The definitions of a long-running RabbitMQ in two vhosts, as far as the release supports them.
import { ofType } from './link-trials.ts'
import type { Pair } from './pair.ts'
import type { Facts } from './side.ts'

export interface OldQueue {
  readonly vhost: string
  readonly name: string
  readonly options: { readonly durable?: boolean; readonly arguments?: Facts }
}

export const MESSAGES = 200
export const SHOP = 'shop'
/** On RabbitMQ 4, the default queue type of this vhost is quorum. */
export const SAFE = 'safe by default'

/** Returns the queues to migrate, each of which holds `MESSAGES`. */
export async function makeOldDefinitions({ rabbitmq, isRelease4 }: Pair): Promise<readonly OldQueue[]> {
  for (const vhost of [SHOP, SAFE]) {
    const facts = vhost === SAFE && isRelease4 ? { default_queue_type: 'quorum' } : {}
    await rabbitmq.ask('PUT', `/vhosts/${encodeURIComponent(vhost)}`, facts)
  }
  await rabbitmq.ask('PUT', '/users/app', { password: 'app', tags: '' })
  await rabbitmq.ask('PUT', `/permissions/${SHOP}/app`, { configure: '.*', write: '.*', read: '.*' })
  for (const [path, pattern, target, definition] of isRelease4 ? POLICIES_4 : POLICIES_3)
    await rabbitmq.ask('PUT', path, { pattern, 'apply-to': target, definition })
  const inShop = (name: string, options: OldQueue['options'] = {}): OldQueue => ({ vhost: SHOP, name, options })
  const queues = [
    inShop('plain'),
    inShop('quorum', ofType('quorum')),
    inShop('lazy', { arguments: { 'x-queue-mode': 'lazy' } }),
    inShop('ranked', { arguments: { 'x-max-priority': 5 } }),
    inShop('transient', { durable: false }),
    inShop('all-mirrored'),
    inShop('nodes-mirrored'),
    ...(isRelease4 ? [inShop('quorum-without-limit', ofType('quorum', { 'x-delivery-limit': -1 }))] : []),
    { vhost: SAFE, name: 'untyped', options: {} },
    { vhost: SAFE, name: 'classic', options: ofType('classic') },
  ]
  for (const { vhost, name, options } of queues) {
    await rabbitmq.declare(name, options, vhost)
    await rabbitmq.fill(name, MESSAGES, { vhost })
  }
  await rabbitmq.work(async (channel) => {
    await channel.assertQueue('log', ofType('stream'))
    await channel.assertExchange('inner', 'fanout', { internal: true })
    await channel.assertExchange('events', 'topic')
    await channel.bindExchange('inner', 'events', '#')
    for (const queue of ['log', 'plain']) await channel.bindQueue(queue, 'inner', '')
    if (isRelease4) await channel.assertExchange('nearby', 'x-local-random')
  }, SHOP)
  return queues
}

type Policy = readonly [path: string, pattern: string, target: string, definition: Facts]

const POLICIES_3: readonly Policy[] = [
  [`/policies/${SHOP}/all`, '^all-', 'queues', { 'ha-mode': 'all', 'ha-sync-mode': 'automatic' }],
  [`/policies/${SHOP}/nodes`, '^nodes-', 'queues', { 'ha-mode': 'nodes', 'ha-params': ['a@one', 'b@two'] }],
  [`/operator-policies/${SHOP}/cap`, '', 'queues', { 'max-length': 100_000 }],
]

const POLICIES_4: readonly Policy[] = [
  [
    `/policies/${SHOP}/for-classic`,
    '.*',
    'classic_queues',
    { 'max-length': 5_000, 'queue-leader-locator': 'balanced' },
  ],
  [`/policies/${SHOP}/for-quorum`, '.*', 'quorum_queues', { 'message-ttl': 86_400_000, 'target-group-size': 3 }],
  [`/policies/${SHOP}/for-streams`, '.*', 'streams', { 'max-age': '7D' }],
  [`/operator-policies/${SHOP}/cap`, '^quorum', 'quorum_queues', { 'max-length': 100_000, 'target-group-size': 3 }],
]
