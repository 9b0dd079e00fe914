/**
 * Checks a published message, and is the only source of a `CheckedMessage`. Most of it is the slow path for publishes
 * that the broker has to decode: those with a direct reply-to, with a header that concerns the broker, or with a route
 * that reads headers.
 */

import { PUBLISHER_HEADER } from '@warren/amqp10-codec'
import {
  expirationAt,
  isAnyDelaying,
  isAnyTraced,
  isReplyName,
  type QueueHandle,
  type Route,
  routingPart,
  type TracedPublish,
  tracePublish,
} from '@warren/broker'
import {
  ByteWriter,
  type ContentChanges,
  contentExchange,
  contentFrontEnd,
  contentRoutingKey,
  decodeTable,
  EXTENSION_AMQP10,
  extensionKind,
  type FieldTable,
  type PropertyScan,
  readContentHeader,
  readContentHeaders,
  readU32,
  rewriteContent,
} from '@warren/codec'
import { MessageRef, NO_TTL } from '@warren/kernel'
import {
  deliverAtProblem,
  futureDeliveryTime,
  type HeadersSource,
  headersAfterDelay,
  heldMessage,
  isRetaining,
  isStream,
  isTransactionQueue,
  neverTakes,
  type QueueRecord,
  queueUidsHeader,
  REPLY_QUEUE,
  readTransactionHeaders,
  roleOf,
  routedHeaders,
  transactionOrigin,
  withoutHoldingHeaders,
} from '@warren/model'
import { type CommitPublish, readPublish } from '@warren/transactions'
import { STABLE_CONTENT_BYTES_MIN } from '../node/copy-content.ts'
import type { CheckedMessage } from '../node/direct-replies.ts'
import { Refusal } from '../node/session-error.ts'
import type { ChannelScope } from '../requests/channel-scope.ts'
import {
  findSpecialHeaders,
  HAS_DELIVERY_TIME,
  HAS_FOREIGN_CONTAINER,
  HAS_SENDER_SELECTED,
  HEADERS_MALFORMED,
} from './header-names.ts'
import { checkExpiration, checkUserId, keysIn, senderSelectedKeys } from './message-checks.ts'
import { scheduleQueue } from './schedule.ts'

/** The ActiveMQ features that STOMP and AMQP 1.0 can request for one message. */
export interface PublishMode {
  /** The message waits until the time in its header `x-deliver-at`. See `SessionChannel.declareSchedule`. */
  readonly isScheduling: boolean
  /** The message has the header `JMSXGroupID`. Its queues get message groups first (ACTIVEMQ-3). */
  readonly isGrouping: boolean
  /** The message has a TTL of 0, and has already expired. Only queues that dead-letter or retain it get it. */
  readonly isExpired: boolean
}

export const PLAIN_PUBLISH: PublishMode = { isScheduling: false, isGrouping: false, isExpired: false }

/** The message as it was published, and its target queues. */
interface ExaminedMessage {
  readonly source: Buffer
  readonly start: number
  readonly end: number
  /** Undefined if the message is stored as it is. */
  readonly changes: ContentChanges | undefined
  readonly targets: readonly QueueHandle[]
  /** The keys of the CC and BCC headers. */
  readonly extraKeys: readonly string[]
  /** The direct reply-to addresses among the CC and BCC keys. */
  readonly replyNames: readonly string[]
  /** The keys of the BCC header, which is not stored. */
  readonly hiddenKeys: readonly string[]
  /** How long a delayed exchange holds the message; `NO_TTL` if none does. */
  readonly delayMs: number
  /** The time before which no quorum queue gets the message. Undefined if that is not in the future. */
  readonly deliveryTimeMs: number | undefined
  /** Undefined unless the message is traced. */
  readonly trace: TracedPublish | undefined
}

/** The part of a publish that waits in the schedule queue for its delivery time. */
export interface HeldCopy {
  readonly message: CheckedMessage
  readonly schedule: readonly [QueueHandle]
  /** The targets that get the message when it is due. */
  readonly queues: readonly QueueRecord[]
  readonly delayMs: number
  /** The targets that get the message at once. */
  readonly others: readonly QueueHandle[]
}

const NO_NAMES: readonly string[] = []
/** An authentication backend is asked about each key, and all its answers must fit the connection's cache at once. */
const BACKEND_KEYS_MAX = 1_000

/** Hot. Most applications send headers and reply addresses, and few of those concern the broker. */
export function needsExamination(scan: PropertyScan, source: Buffer, containerId: string | undefined): boolean {
  if (scan.replyToStart >= 0 && source[scan.replyToStart] === REPLY_QUEUE.length) return true
  return scan.headersStart >= 0 && findSpecialHeaders(source, scan.headersStart, containerId) !== 0
}

/**
 * Hot. Fills `message`, unless its properties or its route need `examineMessage`. Throws for a message that RabbitMQ
 * refuses.
 */
export function plainMessage(
  scope: ChannelScope,
  message: MessageRef,
  containerId: string | undefined,
  scan: PropertyScan,
  route: Route,
  source: Buffer,
  start: number,
  end: number,
): CheckedMessage | undefined {
  if (route.isSpecial || needsExamination(scan, source, containerId)) return undefined
  checkUserAndExpiration(scope, scan, source)
  const ttlMs = expirationAt(source, scan.expirationStart)
  message.begin(source, start, end, scan.isPersistent, scan.bodyBytes, scan.headPriority, ttlMs)
  return message as CheckedMessage
}

function checkUserAndExpiration(scope: ChannelScope, scan: PropertyScan, source: Buffer): void {
  const { host } = scope
  if (scan.userIdStart >= 0) checkUserId(shortstrAt(source, scan.userIdStart), host.user, publisherTags(scope))
  if (scan.expirationStart >= 0) checkExpiration(shortstrAt(source, scan.expirationStart))
}

/** The message of a transaction's publish. `Transaction.publish` buffers only checked messages. */
export function bufferedMessage(publish: CommitPublish): CheckedMessage {
  const message = new MessageRef()
  readPublish(publish, message)
  return message as CheckedMessage
}

/**
 * Fills `message` with the result of `examineMessage`. `scan` holds the properties of the published content, which this
 * call may overwrite.
 */
export function examinedMessage(
  scope: ChannelScope,
  message: MessageRef,
  { source, start, end, changes, hiddenKeys }: ExaminedMessage,
  scan: PropertyScan,
): CheckedMessage {
  const { isPersistent, bodyBytes, headPriority: priority } = scan
  const ttlMs = expirationAt(source, scan.expirationStart)
  if (changes === undefined) message.begin(source, start, end, isPersistent, bodyBytes, priority, ttlMs)
  else {
    const changed = changedContent(scope, source, start, end, changes)
    message.begin(changed, 0, changed.length, isPersistent, bodyBytes, priority, ttlMs)
  }
  if (hiddenKeys.length > 0) message.hideKeys(hiddenKeys)
  return message as CheckedMessage
}

/**
 * `scan` holds the properties of the content from `start` to `end`. Throws for a message that RabbitMQ refuses. A CC or
 * BCC key that topic permissions deny is returned instead, because an authentication backend may not have been asked
 * about it yet.
 */
export function examineMessage(
  scope: ChannelScope,
  replyName: string | undefined,
  containerId: string | undefined,
  scan: PropertyScan,
  route: Route,
  source: Buffer,
  start: number,
  end: number,
): ExaminedMessage | { readonly refusedKey: string } {
  const { host, broker } = scope
  const replyTo =
    scan.replyToStart >= 0 && host.hasChannelRules ? replyToOf(replyName, source, scan.replyToStart) : undefined
  checkUserAndExpiration(scope, scan, source)
  const found = scan.headersStart < 0 ? 0 : findSpecialHeaders(source, scan.headersStart, containerId)
  if (found === HEADERS_MALFORMED) throw malformedHeaders(source, scan.headersStart)
  let { targets } = route
  let extraKeys = NO_NAMES
  let replyNames = NO_NAMES
  let hiddenKeys = NO_NAMES
  /** CC stays visible to consumers, BCC does not (RabbitMQ, Sender-selected Distribution). */
  let shownHeaders: FieldTable | undefined
  if ((found & HAS_SENDER_SELECTED) !== 0) {
    const headers = headersOf(source, start)
    // An application property of an AMQP 1.0 message may have one of these names, and is then an ordinary header.
    const isAmqp10 = extensionKind(source, end) === EXTENSION_AMQP10
    const keys = senderSelectedKeys(isAmqp10 ? arraysOf(headers) : headers)
    const refusedKey = refusedTopic(scope, route, keys)
    if (refusedKey !== undefined) return { refusedKey }
    extraKeys = keys
    targets = host.routes.routeMessage(
      route,
      (part) => (part === undefined ? headers : routingPart(source, start, part)),
      keys,
    )
    if (route.exchange === '')
      replyNames = [...new Set(keys)].filter(
        (key) => isReplyName(key) && key !== route.routingKey && scope.broker.replies.isAddress(key),
      )
    const others = headers.filter((entry) => entry.name !== 'BCC' || entry.value.type !== 'array')
    if (others.length < headers.length) {
      shownHeaders = others
      hiddenKeys = keysIn(headers, 'BCC')
    }
  } else if (route.dependsOnHeaders) {
    const partsOf: HeadersSource = (part) =>
      part === undefined ? headersOf(source, start) : routingPart(source, start, part)
    targets = host.routes.routeMessage(route, partsOf, undefined)
  }
  if ((found & HAS_FOREIGN_CONTAINER) !== 0)
    shownHeaders = (shownHeaders ?? headersOf(source, start)).filter(({ name }) => name !== PUBLISHER_HEADER)
  if (targets !== route.targets || route.isTransactional) checkTransaction(route, targets, scan, source, start)
  const delayMs =
    targets !== route.targets && isAnyDelaying(targets) ? checkedDelay(scope, headersOf(source, start)) : NO_TTL
  const { tracer } = broker
  const traced =
    tracer !== undefined && delayMs !== NO_TTL ? targetsWhenDue(scope, route, source, start, hiddenKeys) : targets
  const isTraced = tracer !== undefined && (traced === route.targets ? route.isTraced : isAnyTraced(traced))
  const trace = isTraced
    ? tracePublish(tracer, shownHeaders ?? headersOf(source, start), {
        source,
        start,
        targets: traced,
        connection: host.name,
      })
    : undefined
  shownHeaders = trace?.ownHeaders ?? shownHeaders
  const changes = replyTo === undefined && shownHeaders === undefined ? undefined : { headers: shownHeaders, replyTo }
  const mayWait = (found & HAS_DELIVERY_TIME) !== 0
  const deliveryTimeMs = mayWait ? futureDeliveryTime(headersOf(source, start), broker.clock.wallMs()) : undefined
  return { source, start, end, changes, targets, extraKeys, replyNames, hiddenKeys, delayMs, deliveryTimeMs, trace }
}

/** Whether the queue gets a message with `PublishMode.isExpired`. */
export function keepsExpired({ record }: QueueHandle): boolean {
  return record.settings.deadLetterExchange !== undefined || isRetaining(record) || isStream(record)
}

/**
 * As in RabbitMQ, other queue types ignore `x-opt-delivery-time`. A queue that can never take the message is asked at
 * once, so that the publisher gets a nack. The schedule would confirm the message, and drop it when it is due.
 */
export function awaitsDeliveryTime({ record: { name, settings } }: QueueHandle, bodyBytes: number): boolean {
  return settings.type === 'quorum' && !roleOf(name).isInternal && !neverTakes(settings, bodyBytes)
}

/** Copies `message` for those of its `targets` that get it at its delivery time. */
export function heldCopy(
  scope: ChannelScope,
  { source, contentStart: start, contentEnd: end, isPersistent, bodyBytes, priority }: CheckedMessage,
  { targets, hiddenKeys, deliveryTimeMs: dueMs = 0 }: ExaminedMessage,
): HeldCopy {
  const address = { exchange: contentExchange(source, start), routingKey: contentRoutingKey(source, start) }
  const queues = targets.filter((target) => awaitsDeliveryTime(target, bodyBytes)).map(({ record }) => record)
  const names = queues.map(({ name }) => name)
  const held = heldMessage({ ...address, headers: headersOf(source, start), hiddenKeys }, names, dueMs)
  const schedule = scheduleQueue(scope)
  const headers = [...held.headers, queueUidsHeader(schedule.record.uid, queues)]
  const writer = rewritten(source, start, end, { ...held, headers })

  const message = new MessageRef()
  message.begin(writer.buffer, 0, writer.length, isPersistent, bodyBytes, priority, NO_TTL)
  return {
    message: message as CheckedMessage,
    schedule: [schedule],
    queues,
    delayMs: scope.broker.dispatcher.delayFor(held.headers),
    others: targets.filter((target) => !awaitsDeliveryTime(target, bodyBytes)),
  }
}

/** The body of a large message stays in the memory that received it. */
function changedContent(
  { broker }: ChannelScope,
  source: Buffer,
  start: number,
  end: number,
  changes: ContentChanges,
): Buffer {
  const isLarge = end - start >= STABLE_CONTENT_BYTES_MIN
  const rewrittenEnd = isLarge ? contentFrontEnd(source, start) : end
  const writer = rewritten(source, start, rewrittenEnd, changes)
  if (!isLarge) return writer.view()

  const inPlace = broker.directory.messageLog.buffers.replaceFront(source, rewrittenEnd, end, writer.view())
  if (inPlace !== undefined) return inPlace
  writer.range(source, rewrittenEnd, end)
  return writer.view()
}

/** The result is needed only until its publish has been dispatched, or charged to a transaction. */
function rewritten(source: Buffer, start: number, end: number, changes: ContentChanges): ByteWriter {
  const writer = new ByteWriter(end - start)
  rewriteContent(source, start, end, changes, writer)
  return writer
}

/** Shovels, federation links and users of an authentication backend have no user record: their login has the tags. */
export function publisherTags({ host, broker }: ChannelScope): readonly string[] | undefined {
  return (host.principal.permissions === undefined ? broker.metadata.current.user(host.user) : host.principal)?.tags
}

/**
 * Replaces the targets of a routable message with the queue that holds it until the time in `x-deliver-at`.
 * `queues` are the targets that the message names. They are unknown unless it is for the default exchange.
 */
export function scheduled(scope: ChannelScope, message: ExaminedMessage): ExaminedMessage & Pick<HeldCopy, 'queues'> {
  const schedule = scheduleQueue(scope)
  const isDirect = contentExchange(message.source, message.start) === ''
  const queues = isDirect ? message.targets.map(({ record }) => record) : []
  const routingKey = contentRoutingKey(message.source, message.start)
  const named = queues.find(({ name, former }) => [name, ...(former?.names ?? [])].some((each) => each === routingKey))
  // The uid lets the message follow a rename of its queue (HELD-1).
  const hasUid = named !== undefined

  const given = message.changes?.headers ?? headersOf(message.source, message.start)
  const headers = [...withoutHoldingHeaders(given), ...(hasUid ? [queueUidsHeader(schedule.record.uid, [named])] : [])]
  const changes = !hasUid && headers.length === given.length ? message.changes : { ...message.changes, headers }
  // `x-delay` would take precedence, although it is meant for a delayed-message exchange.
  const delayMs = checkedDelay(
    scope,
    headers.filter(({ name }) => name !== 'x-delay'),
  )
  return { ...message, changes, targets: [schedule], queues, delayMs, deliveryTimeMs: undefined }
}

/** The queues that a delayed message would reach if it were due now. Their sampling rates decide whether it is traced. */
function targetsWhenDue(
  { host }: ChannelScope,
  route: Route,
  source: Buffer,
  start: number,
  hiddenKeys: readonly string[],
): readonly QueueHandle[] {
  const headers = routedHeaders(headersAfterDelay(headersOf(source, start)))
  const partsOf: HeadersSource = (part) => (part === undefined ? headers : routingPart(source, start, part))
  return host.routes.routeMessage(route, partsOf, [...keysIn(arraysOf(headers), 'CC'), ...hiddenKeys])
}

function checkTransaction(
  route: Route,
  targets: readonly QueueHandle[],
  scan: PropertyScan,
  source: Buffer,
  start: number,
): void {
  for (const { record } of targets) {
    if (!isTransactionQueue(record.name)) continue
    const origin = transactionOrigin(record.name, route.exchange)
    const read = readTransactionHeaders((name) => readContentHeader(source, start, name), scan.bodyBytes, origin)
    if (!read.ok) throw new Refusal({ kind: 'invalidTransactionHeader', problem: read.error })
  }
}

function checkedDelay({ broker }: ChannelScope, headers: FieldTable): number {
  const problem = deliverAtProblem(headers)
  if (problem !== undefined) throw new Refusal({ kind: 'invalidDeliverAt', problem })
  return broker.dispatcher.delayFor(headers)
}

/** The channel's reply address, if the message asks for a direct reply. */
function replyToOf(replyName: string | undefined, source: Buffer, at: number): string | undefined {
  if (source[at] !== REPLY_QUEUE.length || shortstrAt(source, at) !== REPLY_QUEUE) return undefined
  if (replyName === undefined) throw new Refusal({ kind: 'noReplyConsumer' })
  return replyName
}

function headersOf(source: Buffer, start: number): FieldTable {
  const headers = readContentHeaders(source, start)
  if (!headers.ok) throw new Refusal({ kind: 'malformedContent', error: headers.error })
  return headers.value
}

function malformedHeaders(source: Buffer, table: number): Refusal {
  const decoded = decodeTable(source, table, table + 4 + readU32(source, table))
  return new Refusal({ kind: 'malformedContent', error: decoded.ok ? { kind: 'truncated' } : decoded.error })
}

function shortstrAt(buffer: Buffer, at: number): string {
  return buffer.toString('utf8', at + 1, at + 1 + (buffer[at] as number)) // The scan found it within the buffer.
}

/** The first CC or BCC key that the user's topic permissions do not allow. */
function refusedTopic(
  { host, broker }: ChannelScope,
  { exchange }: Route,
  keys: readonly string[],
): string | undefined {
  const { current: metadata } = broker.metadata
  if (metadata.exchange(host.vhost, exchange)?.type !== 'topic') return undefined
  if (host.principal.permissions !== undefined && host.user !== '' && keys.length > BACKEND_KEYS_MAX)
    throw new Refusal({ kind: 'tooManyRoutingKeys', max: BACKEND_KEYS_MAX })
  // No early exit: a backend then looks up all keys in one round.
  return keys.filter(
    (routingKey) => !host.grants.has({ kind: 'topic', access: 'write', name: exchange, routingKey }),
  )[0]
}

function arraysOf(headers: FieldTable): FieldTable {
  return headers.filter(({ value }) => value.type === 'array')
}
