/** Reads queues, exchanges and bindings for protocols that name their destination before they use it. */
import { type BrowsedPage, isReplyName } from '@warren/broker'
import type { ExchangeName, QueueName } from '@warren/kernel'
import type { BindingRecord, QueueRecord } from '@warren/model'
import { Refusal } from '../node/session-error.ts'
import { declaredQueue, openQueue, queueRefusal } from '../requests/access.ts'
import type { ChannelScope } from '../requests/channel-scope.ts'
import type { BindingSpec } from './exchanges.ts'

/** The names of the nodes of a queue, its leader first. */
export function replicaNames({ broker }: ChannelScope, { leader, mirrors }: QueueRecord): readonly string[] {
  return [leader, ...mirrors].map((node) => broker.metadata.current.member(node)?.name ?? node)
}

export function findQueue({ broker, host }: ChannelScope, name: string): QueueRecord | undefined {
  return declaredQueue(broker.metadata.current, host.vhost, name)
}

export function hasBindings(scope: ChannelScope, name: string): boolean {
  const queue = findQueue(scope, name)
  return queue !== undefined && scope.broker.metadata.current.bindingsTo(queue).length > 0
}

/** Needs the same permissions as creating the bindings. O(bindings of the vhost). */
export function listBindings(
  scope: ChannelScope,
  source: string,
  { kind, name }: BindingSpec['destination'],
  done: (bindings: readonly BindingRecord[]) => void,
): void {
  const { grants, vhost } = scope.host
  grants.authorize('write', kind, name)
  grants.authorize('read', 'exchange', source)
  scope.refresh(() => {
    const found: BindingRecord[] = []
    const { current: metadata } = scope.broker.metadata
    const queue = kind === 'queue' ? metadata.queue(vhost, name as QueueName) : undefined // Only looked up.
    for (const binding of queue?.state === 'running' ? metadata.bindingsTo(queue) : metadata.bindings(vhost)) {
      const { destination } = binding
      if (binding.source === source && destination.kind === kind && destination.name === name) found.push(binding)
    }
    done(found)
  })
}

/** Throws unless the user may publish to the exchange. On the default exchange, the key must name a queue. */
export function checkTarget(scope: ChannelScope, exchange: string, routingKey: string): void {
  const { vhost } = scope.host
  scope.host.grants.authorize('write', 'exchange', exchange)
  if (exchange === '') {
    if (isReplyName(routingKey) || findQueue(scope, routingKey) !== undefined) return
    throw new Refusal({ kind: 'notFound', entity: 'queue', name: routingKey, vhost })
  }
  const record = scope.broker.metadata.current.exchange(vhost, exchange as ExchangeName) // Only looked up.
  if (record === undefined) throw new Refusal({ kind: 'notFound', entity: 'exchange', name: exchange, vhost })
  if (record.internal) throw new Refusal({ kind: 'internalExchange', exchange, vhost })
}

export function browseQueue(
  scope: ChannelScope,
  name: string,
  from: number,
  max: number,
  done: (page: BrowsedPage) => void,
): void {
  const queue = openQueue(scope, scope.host.grants.authorize('read', 'queue', name))
  // A stream has no browser, because its consumers remove nothing.
  if (!('browse' in queue)) throw queueRefusal(scope, queue.record, { kind: 'notFound' })
  scope.begin()
  queue.browse(from, max, (result) => {
    scope.finish(() => {
      if (!result.ok) throw queueRefusal(scope, queue.record, result.error)
      done(result.value)
    })
  })
}
