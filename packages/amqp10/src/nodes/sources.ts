/** Resolves the source of a link on which the client receives, creating what its address or capabilities ask for. */

import { type MapEntry, selectorBytes, selects, type Value } from '@warren/amqp10-codec'
import { longstr } from '@warren/codec'
import { scanUnits, WORK } from '@warren/kernel'
import { SELECTOR_ARGUMENT } from '@warren/model'
import type { BrowsedPage } from '@warren/session'
import { LinkError } from '../frames/errors.ts'
import { Code, described, fieldsOf } from '../frames/performatives.ts'
import { SettleMode, type Terminus, withAddress } from '../links/attach.ts'
import { BufferedSource } from '../links/buffered-source.ts'
import type { Link } from '../links/link.ts'
import { parseAddress, queueAddress } from './addresses.ts'
import { consume, toMessage } from './queue-source.ts'
import {
  bindVirtualTopic,
  checkDynamic,
  declareIfMissing,
  declareTemporary,
  isDurableQueue,
  isTopic,
} from './queues.ts'
import { readFilters, type SourceFilters } from './stream-filters.ts'
import { subscribe } from './subscriptions.ts'

const FILTER_FIELD = 7
const JMS_QUEUES = ['queue', 'temporary-queue']
/** The filter expressions that a stream supports, as RabbitMQ 4.2 names them. */
const STREAM_CAPABILITIES = ['AMQP_FILTEX_PROP_V1_0', 'AMQP_FILTEX_SQL_V1_0']
const SELECTED_PAGE_MESSAGES = 256
const PASSIVE = { durable: false, exclusive: false, autoDelete: false, arguments: [], passive: true }

export function attachSource(link: Link, terminus: Terminus): void {
  if (terminus.isDynamic) {
    checkDynamic(terminus)
    queueFilters(terminus, false)
    if (terminus.capabilities.includes('rabbitmq:volatile-queue')) openReplies(link, terminus)
    else
      declareTemporary(link, (queue) =>
        consumeFrom(link, terminus, queue, withAddress(Code.source, terminus, queueAddress(queue))),
      )
    return
  }
  const address = parseAddress(terminus.address ?? '', isTopic(terminus), link.host.connection.session)
  const queue = address.routingKey ?? ''
  const found = (): void => openQueue(link, terminus, queue)
  const declared = (): void => bindVirtualTopic(link.host, queue, found)
  if (address.exchange !== '') subscribe(link, terminus, address)
  else if (address.isDeclared) declareIfMissing(link.host, queue, isDurableQueue(terminus, address), declared)
  // The passive declaration finds a queue that this node has not learned of yet, so that its type is known.
  else link.host.channel.declareQueue({ queue, ...PASSIVE, noWait: true }, found)
}

function openQueue(link: Link, terminus: Terminus, queue: string): void {
  if (terminus.distributionMode === 'copy' && !isStream(link, queue)) browse(link, terminus, queue)
  else consumeFrom(link, terminus, queue, link.attach.source)
}

function isStream({ host }: Link, queue: string): boolean {
  return host.channel.findQueue(queue)?.settings.type === 'stream'
}

function consumeFrom(link: Link, terminus: Terminus, queue: string, source: Value | undefined): void {
  const isOfStream = isStream(link, queue)
  const { stream, selector, ignored } = queueFilters(terminus, isOfStream)
  if (isOfStream) link.offered = STREAM_CAPABILITIES
  const table = selector === undefined ? [] : [{ name: SELECTOR_ARGUMENT, value: longstr(selector.text) }]
  const selection = { ...stream, arguments: [...stream.arguments, ...table] }
  consume(link, { queue, source: withoutFilters(source, terminus, ignored), selection })
}

function withoutFilters(
  source: Value | undefined,
  { filters }: Terminus,
  ignored: readonly MapEntry[],
): Value | undefined {
  const fields = fieldsOf(source, Code.source)?.values
  if (fields === undefined || ignored.length === 0) return source
  const omitted = new Set(ignored)
  return described(
    Code.source,
    fields.with(FILTER_FIELD, { type: 'map', value: filters.filter((entry) => !omitted.has(entry)) }),
  )
}

/** JMS leaves the effect of `noLocal` on a queue open, and applications pass it regardless of the destination. */
function queueFilters({ filters, capabilities }: Terminus, isOfStream: boolean): SourceFilters {
  const read = readFilters(filters, isOfStream)
  if (capabilities.includes('shared') || (read.isNoLocal && !capabilities.some((each) => JMS_QUEUES.includes(each))))
    throw new LinkError('not-implemented', 'no-local and the capability shared apply only to a topic or an exchange')
  return read
}

/** A browser receives copies of the ready messages, and later of new ones. This node applies its selector. */
function browse(link: Link, terminus: Terminus, queue: string): void {
  const { selector } = queueFilters(terminus, false)
  const { host } = link
  const { workspace, session, broker, client } = host.connection
  const { scheduler } = broker.turn
  let next = 0
  const offer = ({ redelivered, content }: BrowsedPage['messages'][number]): boolean => {
    const message = toMessage(workspace, redelivered, content, 0, content.length)
    if (selector !== undefined) workspace.entry.scan(message.buffer, 0, message.length)
    return (selector !== undefined && selects(selector.filter, workspace.entry) !== true) || source.push(message)
  }
  const offerAll = (page: BrowsedPage, first: number, done: (hasMore: boolean) => void): void => {
    for (const [offset, message] of page.messages.slice(first).entries()) {
      if (link.endpoint === undefined) return
      if (offset > 0 && !scheduler.mayRun(client.work)) {
        scheduler.defer(client.work, () => offerAll(page, first + offset, done))
        return
      }
      if (!offer(message)) {
        link.fail(new LinkError('resource-limit-exceeded', 'the browsed messages exceed the buffer of the connection'))
        return
      }
      // The message is read once to convert it, and at most once by each pass of the selector.
      const passes = 1 + (selector?.filter.passes ?? 0)
      scheduler.charge(
        (selector === undefined ? WORK.delivery : WORK.selector) + passes * scanUnits(message.content.length),
      )
    }
    // The credit does not limit a search, so it reads at most one page per turn.
    if (selector === undefined) done(!page.isLast)
    else scheduler.defer(client.work, () => done(!page.isLast))
  }
  const fetch = (max: number, done: (hasMore: boolean) => void): void => {
    host.onRefusal = link.refused
    host.channel.browse(queue, next, selector === undefined ? max : SELECTED_PAGE_MESSAGES, (page) => {
      next = page.next
      offerAll(page, 0, done)
    })
  }
  let source: BufferedSource
  // An empty page checks the permission.
  host.channel.browse(queue, 0, 0, () => {
    const lease = session.takeSubscription(selector === undefined ? 0 : selectorBytes(selector.text, selector.filter))
    if (!lease.ok) return link.refused(lease.error)
    link.onRelease(() => lease.value.release())
    source = new BufferedSource(link, link.attach.source, { queue, fetch })
  })
}

/** Direct reply-to. A reply is lost if too many already wait for credit. */
function openReplies(link: Link, terminus: Terminus): void {
  if (queueFilters(terminus, false).selector !== undefined)
    throw new LinkError('not-implemented', 'a link for direct replies cannot have a selector')
  if (link.attach.senderSettleMode !== SettleMode.settled)
    throw new LinkError('precondition-failed', 'a link for direct replies must have the sender settle mode settled')
  const { channel, connection } = link.host
  const { name, close } = channel.openReplyAddress((content, start, end) => {
    source.push(toMessage(connection.workspace, false, content, start, end))
  })
  link.onRelease(close)
  const source = new BufferedSource(link, withAddress(Code.source, terminus, queueAddress(name)))
}
