/** The target of a link that publishes: a queue, an exchange, or the address in each message (the anonymous relay). */
import {
  appendOriginal,
  bytesEnd,
  bytesStart,
  FormatCode,
  HeaderField,
  integerAt,
  Property,
  PUBLISHER_HEADER,
  type Sections,
  textEquals,
  valueEnd,
  X_ROUTING_KEY,
} from '@warren/amqp10-codec'
import { ByteWriter, contentBodyOffset, contentHeaderOffset, type FieldTable, longstr } from '@warren/codec'
import { hasPriorities, JMS_GROUP_HEADER, NAME_BYTES_MAX, SCHEDULE_QUEUE } from '@warren/model'
import { PLAIN_PUBLISH, randomName, type SessionError } from '@warren/session'
import type { LargeBody } from '../deliveries/large-body.ts'
import { ABSENT } from '../frames/delivery-frames.ts'
import { failureOf, LinkError } from '../frames/errors.ts'
import { Code, described } from '../frames/performatives.ts'
import { type Terminus, withAddress } from '../links/attach.ts'
import type { Link } from '../links/link.ts'
import type { LinkHost } from '../links/link-host.ts'
import { type MessageTarget, ReceivingLink, SECTIONS_BYTES_MAX } from '../links/receiving-link.ts'
import { ActiveMqFields } from './activemq-fields.ts'
import { type Address, checkAddressFormat, checkName, parseAddress, parseTarget, queueAddress } from './addresses.ts'
import { checkDynamic, declareIfMissing, declareTemporary, isDurableQueue, isTopic } from './queues.ts'

const DELIVERY_TIME = Buffer.from('x-opt-delivery-time')
const DELIVERY_DELAY = Buffer.from('x-opt-delivery-delay')
/** Its values are 0 for a queue, 1 for a topic, 2 for a temporary queue and 3 for a temporary topic. */
const JMS_DESTINATION = Buffer.from('x-opt-jms-dest')
const CC_KEYS = Buffer.from('x-cc')
const LIST_CODES: readonly number[] = [
  FormatCode.LIST0,
  FormatCode.LIST8,
  FormatCode.LIST32,
  FormatCode.ARRAY8,
  FormatCode.ARRAY32,
]
/** Qpid JMS omits this priority, which is the default of AMQP 1.0. RabbitMQ treats no priority as 0. */
const JMS_DEFAULT_PRIORITY = 4
const USER_ID_BYTES_MAX = 255
/** The session refuses a TTL of more than ten years. */
const TTL_MS_MAX = 315_360_000_000

export function attachPublisher(link: Link, terminus: Terminus): void {
  const { host, attach } = link
  const { session } = host.connection
  const accept = (address: Address | undefined, created?: string): void => {
    link.isPublishing = true
    host.channel.publisher.containerId = host.connection.containerId
    const target = created === undefined ? attach.target : withAddress(Code.target, terminus, created)
    const name = address?.exchange === '' ? address.routingKey : undefined
    const queue = name === undefined ? undefined : host.channel.findQueue(name)?.name
    new ReceivingLink(link, target, new PublishTarget(address, isTopic(terminus), queue))
  }
  const check = (address: Address, created?: string): void =>
    host.channel.checkTarget(address.exchange, address.routingKey ?? '', () => accept(address, created))
  const checkCreated = (created: string): void => check(parseAddress(created, false, session), created)
  if (terminus.isDynamic) {
    checkDynamic(terminus)
    if (isTopic(terminus)) checkCreated(`/topic/${randomName('temporary-', host.connection.broker.services.secrets)}`)
    else declareTemporary(link, (queue) => checkCreated(queueAddress(queue)))
  } else if (terminus.address === undefined || terminus.address === '') accept(undefined)
  else {
    const address = parseTarget(terminus.address, isTopic(terminus), session)
    if (address.isDeclared)
      declareIfMissing(host, address.routingKey ?? '', isDurableQueue(terminus, address), () => check(address))
    // Each message names its queue, and is checked like those of the anonymous relay.
    else if (address.exchange === '' && address.routingKey === undefined) accept(address)
    else check(address)
  }
}

class PublishTarget implements MessageTarget {
  readonly takesLargeBodies = true
  /** Undefined for the anonymous relay. */
  readonly #address: Address | undefined
  readonly #isTopic: boolean
  /** The link ends when this queue is deleted. */
  readonly #queue: string | undefined
  readonly #options = {
    exchange: '',
    routingKey: '',
    usesAnnotatedAddress: false,
    headers: undefined as FieldTable | undefined,
    defaultTtlMs: undefined as number | undefined,
    defaultPriority: undefined as number | undefined,
  }
  readonly #activeMq = new ActiveMqFields()
  #receiver: ReceivingLink | undefined = undefined
  #publisherHeader: FieldTable | undefined = undefined
  #lastRelayed: { readonly to: string; readonly isTopic: boolean; readonly address: Address } | undefined = undefined

  constructor(address: Address | undefined, topic: boolean, queue: string | undefined) {
    this.#address = address
    this.#isTopic = topic
    this.#queue = queue
  }

  /** Hot. */
  receive(receiver: ReceivingLink, source: Buffer, start: number, end: number, body?: LargeBody): void {
    const { host } = receiver.link
    const { workspace, broker } = host.connection
    const { sections } = workspace
    if (!sections.scan(source, start, end)) throw new LinkError('decode-error', `malformed message: ${sections.error}`)
    checkSections(sections)
    const { buffer } = sections
    const jmsDestination = sections.annotation(JMS_DESTINATION)
    const jmsKind = this.#address === undefined ? numberAt(buffer, jmsDestination) : undefined
    const isMarkedTopic = this.#isTopic || jmsKind === 1 || jmsKind === 3
    const address = this.#address ?? this.#relayed(sections, isMarkedTopic, host)
    const toTopic = address.form === 'topic' || (isMarkedTopic && address.form !== 'queue')
    const { isForwarder } = host.connection.session
    this.#activeMq.read(sections, isForwarder)
    const options = this.#options
    options.exchange = address.exchange
    options.routingKey = address.routingKey ?? checkName(textAt(buffer, sections.property(Property.subject)) ?? '')
    this.#readTimes(sections, broker.services.clock, isForwarder)
    this.#receiver = receiver
    host.onRefusal = this.#refused
    const transaction = receiver.transactionId === ABSENT ? undefined : host.transactions.get(receiver.transactionId)
    const isScheduled = options.headers !== undefined
    options.defaultPriority = jmsDestination < 0 ? undefined : JMS_DEFAULT_PRIORITY
    const isGrouping = this.#addGroup(sections, address, jmsDestination >= 0, host)
    // A durable subscription with no-local also excludes what its client publishes while it has no consumer.
    if (address.exchange !== '' && (toTopic || host.connection.hasNoLocal))
      this.#addPublisher(host.connection.containerId)
    // A topic may have no subscriber. In a transaction, only a missing queue is worth failing the commit.
    const needsQueue = transaction === undefined ? !receiver.isSettled && !toTopic : address.exchange === ''
    // As in ActiveMQ, a message that has already expired is accepted, but not delivered.
    const isExpired =
      options.defaultTtlMs === 0 &&
      !isScheduled &&
      address.form !== undefined &&
      sections.headerField(HeaderField.ttl) < 0
    const isPlain = !isScheduled && !isGrouping && !isExpired
    const mode = isPlain ? PLAIN_PUBLISH : { isScheduling: isScheduled, isGrouping, isExpired }
    const isMandatory = needsQueue && !isExpired
    const isRelayedToQueue = jmsKind === 0 || (this.#address === undefined && address.form === 'queue')
    const isQueueMissing = isRelayedToQueue && address.isDeclared && !host.channel.findQueue(options.routingKey)
    const isScheduleMissing = isScheduled && host.channel.findQueue(SCHEDULE_QUEUE) === undefined
    const writer = isQueueMissing || isScheduleMissing ? new ByteWriter() : workspace.emptyContent()
    workspace.toContent.convert(sections, options, writer)
    appendOriginal(sections, writer)
    checkHeaderSize(writer)
    const content = body?.fill(writer, sections) ?? writer
    if (isQueueMissing || isScheduleMissing) {
      body?.retain()
      const queue = isQueueMissing ? options.routingKey : undefined
      declareNodes(
        receiver,
        queue,
        isScheduleMissing,
        host.publishes.publish.bind(host.publishes, receiver, content, isMandatory, mode, transaction),
      )
    } else host.publishes.publish(receiver, content, isMandatory, mode, transaction)
  }

  tick(link: Link): void {
    if (this.#queue === undefined || link.host.channel.findQueue(this.#queue) !== undefined) return
    link.fail({ condition: 'resource-deleted', description: `queue '${this.#queue}' was deleted` })
  }

  /** An error that every later message would repeat also ends the link. */
  readonly #refused = (error: SessionError): void => {
    const failure = failureOf(error)
    const isFixed = this.#address !== undefined
    const isGone = isFixed && error.kind === 'notFound'
    const endsLink =
      isGone ||
      (isFixed && failure.condition === 'unauthorized-access') ||
      error.kind === 'userIdMismatch' ||
      error.kind === 'messageTooLarge'
    const receiver = this.#receiver
    if (receiver === undefined) return
    receiver.link.host.publishes.abandon()
    // As in RabbitMQ, a message for a deleted exchange is released, because the message itself is valid.
    if (isGone && this.#address.exchange !== '' && receiver.transactionId === ABSENT) {
      receiver.settle(described(Code.released, []))
      receiver.link.fail(failure)
    } else receiver.reject(isGone ? { ...failure, condition: 'resource-deleted' } : failure, endsLink)
  }

  /** A client whose container id is too long for a name cannot use no-local. */
  #addPublisher(containerId: string): void {
    const options = this.#options
    this.#publisherHeader ??=
      Buffer.byteLength(containerId) > NAME_BYTES_MAX ? [] : [{ name: PUBLISHER_HEADER, value: longstr(containerId) }]
    options.headers =
      options.headers === undefined ? this.#publisherHeader : [...options.headers, ...this.#publisherHeader]
  }

  /**
   * Returns true if the message belongs to a JMS group, and gives it the header that other protocols use for that. With
   * RabbitMQ's addresses `group-id` has no effect, and in a message that a broker has converted it is the `app_id`. A bare
   * name is also an address of RabbitMQ, so there `group-id` must not cost a queue its priorities.
   */
  #addGroup(
    sections: Sections,
    { form, isDeclared, routingKey = '' }: Address,
    isFromJms: boolean,
    host: LinkHost,
  ): boolean {
    const at = this.#activeMq.group
    if (at < 0) return false
    const mayBeConverted = host.connection.session.isForwarder || sections.annotation(X_ROUTING_KEY) >= 0
    if (!isFromJms && (form === undefined || mayBeConverted)) return false
    const mayBeForRabbitMq = !isFromJms && form === 'bare' && isDeclared && at === sections.property(Property.groupId)
    const queue = mayBeForRabbitMq ? host.channel.findQueue(routingKey) : undefined
    if (queue !== undefined && hasPriorities(queue)) return false

    const group = textAt(sections.buffer, at)
    if (group === undefined) return false
    this.#options.headers = [...(this.#options.headers ?? []), { name: JMS_GROUP_HEADER, value: longstr(group) }]
    return true
  }

  #relayed(sections: Sections, topic: boolean, { connection }: LinkHost): Address {
    const to = textAt(sections.buffer, sections.property(Property.to))
    if (to === undefined)
      throw new LinkError('precondition-failed', "a message on a link without an address needs 'to'")
    if (this.#lastRelayed?.to !== to || this.#lastRelayed.isTopic !== topic) {
      checkAddressFormat(to, connection.broker.services.config)
      this.#lastRelayed = { to, isTopic: topic, address: parseAddress(to, topic, connection.session) }
    }
    return this.#lastRelayed.address
  }

  /**
   * Turns a delivery time into the header `x-deliver-at`, and an absolute expiry time into a TTL. A forwarded message
   * without a TTL had none at its source, for example because it was dead-lettered there, so it gets none.
   */
  #readTimes(sections: Sections, clock: { wallMs(): number }, isForwarded: boolean): void {
    const options = this.#options
    const { buffer } = sections
    const expiresAtMs = isForwarded ? 0 : (numberAt(buffer, sections.property(Property.absoluteExpiryTime)) ?? 0)
    const delayMs = numberAt(buffer, sections.annotation(DELIVERY_DELAY)) ?? this.#activeMq.delayMs
    const timeMs = numberAt(buffer, sections.annotation(DELIVERY_TIME)) ?? 0
    options.headers = undefined
    options.defaultTtlMs = undefined
    if (expiresAtMs <= 0 && delayMs <= 0 && timeMs <= 0) return
    const nowMs = Math.floor(clock.wallMs())
    const dueMs = Math.min(Math.max(nowMs, timeMs > 0 ? timeMs : nowMs + delayMs), Number.MAX_SAFE_INTEGER)
    if (dueMs > nowMs) options.headers = [{ name: 'x-deliver-at', value: { type: 'long', value: dueMs } }]
    if (expiresAtMs > 0) options.defaultTtlMs = Math.min(Math.max(0, expiresAtMs - dueMs), TTL_MS_MAX)
  }
}

/** A JMS queue is created by its first message, as it is by a link that names it. */
function declareNodes(
  { link }: ReceivingLink,
  queue: string | undefined,
  hasSchedule: boolean,
  done: () => void,
): void {
  const schedule = (): void => (hasSchedule ? link.host.channel.declareSchedule(done) : done())
  if (queue === undefined) schedule()
  else declareIfMissing(link.host, queue, true, schedule)
}

function checkSections(sections: Sections): void {
  const { buffer, messageAnnotations, messageAnnotationsEnd: end } = sections
  const bodyBytes = sections.bodyKind === 'data' ? sections.dataBytes : sections.bodyEnd - sections.body
  if (sections.end - sections.start - bodyBytes > SECTIONS_BYTES_MAX) throw sectionsTooLarge()
  if (!sections.checkNestedValues()) throw new LinkError('decode-error', `malformed message: ${sections.error}`)
  // The session checks only a user-id that fits the AMQP 0-9-1 property.
  const userId = sections.property(Property.userId)
  if (userId >= 0) {
    const hasBytes = FormatCode.isBinary(buffer[userId]) || FormatCode.isText(buffer[userId])
    if (!hasBytes || bytesEnd(buffer, userId) - bytesStart(buffer, userId) > USER_ID_BYTES_MAX)
      throw new LinkError('invalid-field', `user-id must be a binary of at most ${USER_ID_BYTES_MAX} bytes`)
  }
  if (messageAnnotations < 0) return
  for (let key = sections.entriesOf(messageAnnotations); key < end;) {
    const value = valueEnd(buffer, key, end)
    const name = bytesStart(buffer, key)
    if (!FormatCode.isText(buffer[key]) || value - name < 2 || buffer[name] !== 0x78 || buffer[name + 1] !== 0x2d)
      throw new LinkError('not-implemented', "the key of a message annotation must begin with 'x-'")
    if (textEquals(buffer, key, CC_KEYS) && !isList(buffer[value]))
      throw new LinkError('invalid-field', 'the annotation x-cc must be a list of strings')
    key = valueEnd(buffer, value, end)
  }
}

function isList(code: number | undefined): boolean {
  return LIST_CODES.includes(code ?? 0)
}

/** Small numbers grow in the conversion. */
function checkHeaderSize({ buffer }: ByteWriter): void {
  const header = contentHeaderOffset(buffer, 0)
  if (contentBodyOffset(buffer, header) - header > SECTIONS_BYTES_MAX) throw sectionsTooLarge()
}

function sectionsTooLarge(): LinkError {
  return new LinkError('resource-limit-exceeded', `properties and annotations exceed ${SECTIONS_BYTES_MAX} bytes`)
}

function numberAt(buffer: Buffer, at: number): number | undefined {
  return at < 0 ? undefined : integerAt(buffer, buffer[at] ?? 0, at + 1)
}

function textAt(buffer: Buffer, at: number): string | undefined {
  return at >= 0 && FormatCode.isText(buffer[at])
    ? buffer.toString('utf8', bytesStart(buffer, at), bytesEnd(buffer, at))
    : undefined
}
