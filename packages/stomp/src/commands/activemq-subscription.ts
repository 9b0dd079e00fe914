/** ActiveMQ's headers of SUBSCRIBE and UNSUBSCRIBE frames, and the steps that its subscriptions need. */
import { type FieldTable, longstr, tableLookup } from '@warren/codec'
import {
  type BindingSpec,
  isBoundToTopic,
  NO_LOCAL_ARGUMENT,
  SELECTOR_ARGUMENT,
  type SessionChannel,
  subscriptionQueueName,
} from '@warren/session'
import { booleanHeader, type Headers, integerHeader, invalidHeader, quoted, StompError } from '../frames/frame.ts'
import { refuseTransformation, unsupportedHeader } from '../messages/activemq-message.ts'
import { type Destination, NAME_BYTES_MAX } from '../messages/destination.ts'
import { durableHeader } from './queue-headers.ts'
import type { Steps } from './steps.ts'

const NAME = 'activemq.subscriptionName'
const PREFETCH = 'activemq.prefetchSize'
const NO_LOCAL = 'activemq.noLocal'
export const PREFETCH_MAX = 65_535
const PASSIVE = { durable: false, exclusive: false, autoDelete: false, arguments: [], passive: true }

export interface ActiveMqSubscription {
  /** The queue of a durable subscription to a topic. */
  readonly durableQueue: string | undefined
  readonly isBrowser: boolean
  readonly isExclusive: boolean
  readonly isNoLocal: boolean
  readonly prefetch: number | undefined
  /** For the queue of a subscription to a topic. */
  readonly queueArguments: FieldTable
}

export interface ClientIdentity {
  /** The header `client-id` of CONNECT. */
  readonly clientId: string | undefined
  /** Identifies the connection's messages for `activemq.noLocal`. */
  readonly publisherId: string
}

interface Requests {
  readonly channel: SessionChannel
  readonly steps: Steps
}

/** Throws for a header that Warren cannot honour. */
export function activeMqSubscription(
  headers: Headers,
  { kind }: Destination,
  { clientId, publisherId }: ClientIdentity,
): ActiveMqSubscription {
  const isQueue = kind === 'queue' || kind === 'existingQueue'
  const isBrowser = isSet(headers, 'browser') || isSet(headers, 'activemq.browser')
  const isNoLocal = isSet(headers, NO_LOCAL)
  const prefetch = headers.has('prefetch-count') ? undefined : integerHeader(headers, PREFETCH, 0, PREFETCH_MAX)

  refuseTransformation(headers)
  if (isSet(headers, 'activemq.retroactive'))
    throw unsupportedHeader('activemq.retroactive', 'use a durable subscription or a stream to get earlier messages')
  if (headers.has('activemq.selector')) throw unsupportedHeader('activemq.selector', "use the header 'selector'")
  if (isBrowser && !isQueue) throw unsupportedHeader('browser', 'only a queue can be browsed')
  if (isNoLocal && (isQueue || headers.get('x-queue-type')?.trim() === 'stream'))
    throw unsupportedHeader(NO_LOCAL, 'it applies to a topic, not to a queue or stream')
  if (prefetch === 0) throw invalidHeader(PREFETCH, headers.get(PREFETCH) ?? '', 'at least 1')

  const durableQueue = isQueue || namesOwnQueue(headers) ? undefined : durableQueueOf(headers, clientId)
  const pendingMax = integerHeader(headers, 'activemq.maximumPendingMessageLimit') ?? 0
  const isTemporary = durableQueue === undefined && durableHeader(headers) !== true && !headers.has('x-queue-name')
  // Such a queue outlives the connection whose messages it would exclude.
  if (isNoLocal && !isTemporary && durableQueue === undefined)
    throw unsupportedHeader(NO_LOCAL, `it cannot be combined with durable or x-queue-name; use ${NAME}`)
  const isLimited = pendingMax > 0 && isTemporary && !headers.has('x-max-length')
  const queueArguments: FieldTable = [
    ...(isNoLocal ? [{ name: NO_LOCAL_ARGUMENT, value: longstr(publisherId) }] : []),
    ...(isLimited ? [{ name: 'x-max-length', value: { type: 'long', value: pendingMax } } as const] : []),
  ]
  const isExclusive = isQueue && isSet(headers, 'activemq.exclusive')
  return { durableQueue, isBrowser, isExclusive, isNoLocal, prefetch, queueArguments }
}

/** Undefined without a client id: ActiveMQ then makes up one for each connection, so nothing is ever resumed. */
export function durableQueueOf(headers: Headers, clientId: string | undefined): string | undefined {
  const name = headers.get(NAME)
  if (name === undefined || clientId === undefined) return undefined
  const queue = subscriptionQueueName('subscription', clientId, name)
  if (Buffer.byteLength(queue) <= NAME_BYTES_MAX) return queue
  throw invalidHeader(NAME, name, `short enough for a queue name of ${NAME_BYTES_MAX} bytes, together with client-id`)
}

/**
 * Declares the queue of a durable subscription, which must have no consumer. As in JMS, a subscription with another topic
 * or filter replaces the old one and its messages.
 */
export function openDurable(requests: Requests, binding: BindingSpec, table: FieldTable): void {
  const { channel, steps } = requests
  const queue = binding.destination.name
  let hasTopic = true
  steps.add(() =>
    channel.listBindings(binding.source, binding.destination, (bindings) => {
      hasTopic =
        bindings.length === 0 || bindings.some(({ routingKey }) => isBoundToTopic(routingKey, binding.routingKey))
    }),
  )
  checkUnused(requests, queue)

  // A replacement that would be refused must not cost the old subscription its messages.
  let isReplaced = false
  steps.add(() => {
    const settings = channel.findQueue(queue)?.settings
    if (settings === undefined) return
    const hasFilter =
      settings.selector === textOf(table, SELECTOR_ARGUMENT) && settings.noLocal === textOf(table, NO_LOCAL_ARGUMENT)
    isReplaced = !hasTopic || !hasFilter
    if (isReplaced) channel.checkSubscription(binding, table, ignore)
  })
  steps.add(() => {
    if (isReplaced) deleteUnused(channel, queue)
  })
  // An operator may have declared the queue with other settings.
  steps.add(() => {
    if (channel.findQueue(queue) !== undefined) return
    channel.declareQueue({ queue, durable: true, exclusive: false, autoDelete: false, arguments: table }, ignore)
  })
}

/** As in ActiveMQ, the subscription must exist and have no consumer. */
export function deleteDurable(requests: Requests, queue: string): void {
  const { channel, steps } = requests
  checkUnused(requests, queue)
  steps.add(() => {
    if (channel.findQueue(queue) === undefined)
      throw new StompError('No subscription found', `${NAME} names no durable subscription of this client-id`)
    deleteUnused(channel, queue)
  })
}

/**
 * An exclusive consumer makes the queue one with a single active consumer. That change is permanent, so it is refused
 * while other consumers share the queue.
 */
export function makeExclusive({ channel, steps }: Requests, queue: string): void {
  let consumers = 0
  steps.add(() =>
    channel.declareQueue({ queue, ...PASSIVE }, ({ consumerCount }) => {
      consumers = consumerCount
    }),
  )
  steps.add(() => {
    if (channel.findQueue(queue)?.settings.singleActiveConsumer === true) return
    if (consumers > 0)
      throw unsupportedHeader('activemq.exclusive', `the queue ${quoted(queue)} has consumers that are not exclusive`)
    channel.useSingleActiveConsumer(queue, ignore)
  })
}

/** A queue that does not exist counts as unused. */
function checkUnused({ channel, steps }: Requests, queue: string): void {
  let consumers = 0
  const count = (): void =>
    channel.declareQueue({ queue, ...PASSIVE }, ({ consumerCount }) => {
      consumers = consumerCount
    })
  steps.add(count, { tolerates: 'notFound' })
  steps.add(() => {
    if (consumers > 0)
      throw new StompError('Subscription in use', `the durable subscription ${quoted(queue)} has a consumer`)
  })
}

function deleteUnused(channel: SessionChannel, queue: string): void {
  const ifUnused = channel.findQueue(queue)?.settings.type === 'classic' // Other types refuse the condition.
  channel.deleteQueue({ queue, ifUnused, ifEmpty: false }, ignore)
}

/** A program that also sends RabbitMQ's headers for a durable subscription keeps the queue that they name. */
function namesOwnQueue(headers: Headers): boolean {
  const isKept = headers.has('auto-delete') && booleanHeader(headers, 'auto-delete') !== true
  return headers.has('x-queue-name') || (isKept && durableHeader(headers) === true)
}

/** ActiveMQ ignores the letter case. */
function isSet(headers: Headers, name: string): boolean {
  return headers.get(name)?.toLowerCase() === 'true'
}

function textOf(table: FieldTable, name: string): string | undefined {
  const value = tableLookup(table, name)
  return value?.type === 'longstr' ? value.value : undefined
}

function ignore(): void {}
