/** Resolves the source of a link on which the client receives, creating what its address or capabilities ask for. */
import { stringValue, symbolValue, type Value } from '@warren/amqp10-codec'
import { LinkError } from '../frames/errors.ts'
import { Code, described, uint } from '../frames/performatives.ts'
import { SettleMode, type Terminus, withAddress } from '../links/attach.ts'
import { BufferedSource } from '../links/buffered-source.ts'
import type { Link } from '../links/link.ts'
import { type Address, checkName, parseAddress, queueAddress } from './addresses.ts'
import { consume, toMessage } from './queue-source.ts'
import { checkDynamic, declareIfMissing, declareTemporary, deleteQueue, isDurableQueue, isTopic } from './queues.ts'
import { readFilters } from './stream-filters.ts'

const UNSETTLED_STATE = 2
const PASSIVE = { durable: false, exclusive: false, autoDelete: false, arguments: [], passive: true }

export function attachSource(link: Link, terminus: Terminus): void {
  checkSource(terminus)
  if (terminus.isDynamic) {
    checkDynamic(terminus)
    readFilters(terminus.filters, false)
    if (terminus.capabilities.includes('rabbitmq:volatile-queue')) openReplies(link, terminus)
    else
      declareTemporary(link, (queue) =>
        consumeFrom(link, terminus, queue, withAddress(Code.source, terminus, queueAddress(queue))),
      )
    return
  }
  const address = parseAddress(terminus.address ?? '', isTopic(terminus))
  const queue = address.routingKey ?? ''
  const found = (): void => openQueue(link, terminus, queue)
  if (address.exchange !== '') subscribe(link, terminus, address)
  else if (address.isDeclared) declareIfMissing(link.host, queue, isDurableQueue(terminus), found)
  // The passive declaration finds a queue that this node has not learned of yet, so that its type is known.
  else link.host.channel.declareQueue({ queue, ...PASSIVE, noWait: true }, found)
}

/** JMS unsubscribes by attaching to a durable subscription without a source, and closing that link. */
export function attachWithoutSource(link: Link): void {
  const queue = subscriptionQueue(link)
  whenUnused(link, queue, () => {
    const source = described(Code.source, [
      stringValue(queueAddress(queue)),
      uint(UNSETTLED_STATE),
      symbolValue('never'),
    ])
    deleteWhenClosed(link, queue)
    consume(link, { queue, source, selection: readFilters([], false) })
  })
}

function checkSource({ capabilities }: Terminus): void {
  if (capabilities.includes('shared'))
    throw new LinkError('not-implemented', 'shared subscriptions are not supported: bind a queue to amq.topic')
}

function openQueue(link: Link, terminus: Terminus, queue: string): void {
  if (terminus.distributionMode === 'copy' && !isStream(link, queue)) browse(link, terminus, queue)
  else consumeFrom(link, terminus, queue, link.attach.source)
}

function isStream({ host }: Link, queue: string): boolean {
  return host.channel.findQueue(queue)?.settings.type === 'stream'
}

function consumeFrom(link: Link, terminus: Terminus, queue: string, source: Value | undefined): void {
  const selection = readFilters(terminus.filters, isStream(link, queue))
  consume(link, { queue, source, selection })
}

/** Binds a queue to the exchange. The queue of a durable subscription stays until the client closes its link. */
function subscribe(link: Link, terminus: Terminus, { exchange, routingKey = '', isLegacy }: Address): void {
  if (!isLegacy) throw new LinkError('invalid-field', 'an exchange cannot be a source: use /queues/QUEUE')
  readFilters(terminus.filters, false)
  const { host, attach } = link
  const bind = (name: string): void => {
    const binding = { source: exchange, destination: { kind: 'queue', name }, routingKey, arguments: [] } as const
    host.channel.changeBinding('bind', binding, () => consumeFrom(link, terminus, name, attach.source))
  }
  if (!isTopic(terminus) || !terminus.isDurable || terminus.expiryPolicy !== 'never') {
    declareTemporary(link, bind)
    return
  }
  const queue = subscriptionQueue(link)
  const declare = (): void =>
    declareIfMissing(host, queue, true, () => {
      deleteWhenClosed(link, queue)
      whenUnused(link, queue, () => bind(queue))
    })
  // In JMS, a subscription to another topic replaces the one of the same name.
  host.channel.listBindings(exchange, { kind: 'queue', name: queue }, (bindings) => {
    if (bindings.length === 0 || bindings.some((binding) => binding.routingKey === routingKey)) declare()
    else whenUnused(link, queue, () => deleteQueue(host, queue, declare))
  })
}

function whenUnused({ host, attach }: Link, queue: string, done: () => void): void {
  host.channel.declareQueue({ queue, ...PASSIVE }, ({ consumerCount }) => {
    if (consumerCount > 0) throw new LinkError('resource-locked', `the subscription '${attach.name}' is in use`)
    done()
  })
}

function subscriptionQueue({ host, attach }: Link): string {
  const escaped = (part: string): string => part.replace(/[%.\r\n]/g, (char) => `%${char.charCodeAt(0).toString(16)}`)
  return checkName(`jms.subscription.${escaped(host.connection.containerId)}.${escaped(attach.name)}`)
}

function deleteWhenClosed(link: Link, queue: string): void {
  link.onEnd((done, isClosed) => (isClosed ? deleteQueue(link.host, queue, done) : done()))
}

/** A browser receives copies of the ready messages, and later of new ones. */
function browse(link: Link, terminus: Terminus, queue: string): void {
  readFilters(terminus.filters, false)
  const { host } = link
  let next = 0
  const fetch = (max: number, done: (hasMore: boolean) => void): void => {
    host.onRefusal = link.refused
    host.channel.browse(queue, next, max, (page) => {
      next = page.next
      for (const { redelivered, content } of page.messages) {
        if (!source.push(toMessage(host.connection.workspace, redelivered, content, 0, content.length)))
          throw new LinkError('resource-limit-exceeded', 'the browsed messages exceed the buffer of the connection')
      }
      done(!page.isLast)
    })
  }
  let source: BufferedSource
  // An empty page checks the permission.
  host.channel.browse(queue, 0, 0, () => {
    source = new BufferedSource(link, link.attach.source, { queue, fetch })
  })
}

/** Direct reply-to. A reply is lost if too many already wait for credit. */
function openReplies(link: Link, terminus: Terminus): void {
  if (link.attach.senderSettleMode !== SettleMode.settled)
    throw new LinkError('precondition-failed', 'a link for direct replies must have the sender settle mode settled')
  const { channel, connection } = link.host
  const { name, close } = channel.openReplyAddress((content, start, end) => {
    source.push(toMessage(connection.workspace, false, content, start, end))
  })
  link.onRelease(close)
  const source = new BufferedSource(link, withAddress(Code.source, terminus, queueAddress(name)))
}
