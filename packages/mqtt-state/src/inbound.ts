/**
 * The messages that one MQTT client publishes. Most go straight to the channel's publisher. The others pass through two
 * lines, which keep their order while many are in progress: the first until they may be stored, the second until they are.
 *
 * INBOUND-1 A retained message is safe in the retained store before it is routed.
 * INBOUND-2 In a persistent session, a QoS 2 message gets a deduplication id, which is recorded under its packet id
 * before the message goes anywhere. A repeated PUBLISH gets the same id on any node, so MQTT's queues discard it.
 * INBOUND-3 That record is deleted before PUBCOMP is sent, so the next message with that packet id gets a new id.
 * INBOUND-4 Queues may forget an id once its record says that the message was routed, because no connection repeats it
 * then.
 */

import {
  contentBitsOffset,
  contentBodyBytes,
  EXTENSION_MQTT,
  extensionKind,
  PUBLISH_MANDATORY,
  withMqttPublishId,
} from '@warren/codec'
import { EXPIRY_MS_MAX, MQTT_RETAINED_QUEUE } from '@warren/model'
import { type ChannelSink, type ConfirmSink, copyContent, PLAIN_PUBLISH, type SessionError } from '@warren/session'
import type { ClientContext } from './client-context.ts'
import type { SessionStore } from './cluster/session-store.ts'
import type { SessionState } from './leader/session-notes.ts'
import type { PublishOutcome } from './rules/contract.ts'
import type { PublishingChannel } from './rules/host-session.ts'
import type { CheckedContent } from './rules/permissions.ts'

/** The connection is not read while more than this waits in the lines. */
const WAITING_MAX = 256
const WAITING_BYTES_MAX = 1024 ** 2
/** Replaces the deduplication id in the record once all queues have the message. */
const ROUTED = 'routed'
/** A deduplication id outlasts its publisher's session by this much, because a leader change restarts the session's expiry. */
const ID_MARGIN_MS = 3_600_000

interface Publish {
  content: Buffer
  readonly packetId: number
  readonly retain: boolean
  /** The content of a retained message, from the step `allowed` on. */
  checked?: CheckedContent
  /** A retained message passes the rate limits before it is stored, and not again before it is routed. */
  isMetered?: boolean
  /** The first line has `recording` to `allowed`, and the second line the others. */
  step: 'recording' | 'new' | 'checking' | 'allowed' | 'storing' | 'ready' | 'answered'
}

/** A message of a closed connection that still has to be routed. */
export interface Unsent {
  readonly content: Buffer
  /** Storing it as retained again could replace a later message. */
  readonly isStored: boolean
}

/** An open QoS 2 exchange. `unanswered` counts the PUBLISH packets of this connection that wait for their PUBREC. */
interface Exchange {
  id: string
  /** The last part of the id; 0 if an earlier connection assigned it. */
  readonly serial: number
  unanswered: number
}

export class Inbound implements ChannelSink, ConfirmSink {
  readonly #client: ClientContext
  #store: SessionStore | undefined = undefined
  readonly #exchanges = new Map<number, Exchange>()
  /** The serials of this connection's ids that queues must still remember, in ascending order (INBOUND-4). */
  readonly #repeatable = new Set<number>()
  /** Packet ids by sequence number; negative for a message that reached no queue. */
  readonly #unconfirmed = new Map<number, number>()
  readonly #arrived: Publish[] = []
  readonly #admitted: Publish[] = []
  #channel: PublishingChannel | undefined = undefined
  #waitingBytes = 0
  #lastSeqNo = 0
  #confirmedTo = 0
  /** The packet id of the publish that the channel has, or had last. */
  #packetId = 0
  #resumeInput: (() => void) | undefined = undefined
  #whenIdle: (() => void) | undefined = undefined
  #whenStored: (() => void) | undefined = undefined
  #isAdvancing = false
  #awaitsAlarm = false
  /** The first message of the first line waits for a rate limit. */
  #isThrottled = false

  constructor(client: ClientContext) {
    this.#client = client
  }

  /** In a persistent session this precedes the first QoS 2 message. */
  useStore(store: SessionStore, incoming: SessionState['incoming']): void {
    this.#store = store
    for (const [packetId, id] of incoming) this.#exchanges.set(packetId, { id, serial: 0, unanswered: 0 })
  }

  /** Hot path. */
  publish(source: Buffer, start: number, end: number, packetId: number): void {
    const hasExtension = extensionKind(source, end) === EXTENSION_MQTT
    const content = hasExtension ? this.#client.offered.content.read(source, start, end) : undefined
    const isClear = this.#waitingBytes === 0 && this.#channel?.isBusy === false
    const isPlain = content === undefined || (content.qos < 2 && !content.retain)
    if (isClear && isPlain && !this.#client.session.holdsPublishes()) {
      this.#send(source, start, end, packetId)
      return
    }
    const publish: Publish = {
      content: copyContent(source, start, end),
      packetId,
      retain: content?.retain === true && !this.#client.space.discardsRetained,
      step: 'new',
    }
    if (content?.qos === 2 && this.#client.lacksQueue) {
      this.#publishWithQueue(publish)
      return
    }
    if (content?.qos === 2 && !this.#beginExchange(publish)) return
    this.#arrived.push(publish)
    this.#waitingBytes += publish.content.length
    const { session } = this.#client
    if (session.holdsPublishes()) session.whenAlarmsEnd(() => this.#advance(), publish.content.length)
    if (this.#channel === undefined && this.#arrived.length + this.#admitted.length === 1) this.#openChannel()
    this.#advance()
    if (this.#isFull && this.#resumeInput === undefined) this.#holdInput()
  }

  /**
   * In a persistent session an unknown id counts as known: its PUBCOMP may have been lost with an earlier connection, and
   * MQTT.js would report the delivered message as failed.
   */
  release(packetId: number, done: (wasKnown: boolean) => void): void {
    const isKnown = this.#exchanges.get(packetId)?.unanswered === 0
    if (isKnown) this.#exchanges.delete(packetId)
    // The record is deleted before PUBCOMP, so that the packet id can be used again.
    if (this.#store === undefined) done(isKnown)
    else this.#store.write(isKnown ? [{ kind: 'incoming', packetId, text: '' }] : [], () => done(true))
  }

  /** Calls `done` once the earlier publishes have been routed. The caller holds the input. */
  whenIdle(done: () => void): void {
    if (this.#isIdle) done()
    else this.#whenIdle = done
  }

  /** The messages that were not routed yet, and that the client will not send again: it may not have waited for them. */
  takeUnsent(done: (unsent: readonly Unsent[]) => void): void {
    const { broker, session, space } = this.#client
    const isStoring = this.#admitted.some(({ step }) => step === 'storing')
    this.#whenStored = isStoring ? () => this.takeUnsent(done) : undefined
    if (isStoring) return
    if (this.#isThrottled) this.#arrived.length = 0
    const unsent = [...this.#admitted.splice(0), ...this.#arrived.splice(0)]
      .filter(({ step, packetId }) => step !== 'answered' && (packetId === 0 || this.#store === undefined))
      .filter(
        ({ content }) =>
          (session.isExemptFromAlarms || broker.alarms.reasonFor(space.vhost) === undefined) &&
          contentBodyBytes(content, 0) <= broker.config.messageBytesMax,
      )
    done(unsent.map(({ content, step }) => ({ content, isStored: step === 'ready' })))
  }

  ready(): void {
    this.#advance()
  }

  refused(error: SessionError): void {
    if (this.#packetId !== 0) {
      this.#unconfirmed.delete(this.#lastSeqNo)
      this.#lastSeqNo -= 1
    }
    this.#answer(this.#packetId, error)
  }

  aborted(error: SessionError): void {
    this.#client.end(error)
  }

  returned(seqNo: number): void {
    const packetId = this.#unconfirmed.get(seqNo)
    if (packetId !== undefined) this.#unconfirmed.set(seqNo, -Math.abs(packetId))
  }

  /** Hot path. */
  confirmed(seqNo: number, isMultiple: boolean): void {
    for (let each = isMultiple ? this.#confirmedTo + 1 : seqNo; each <= seqNo; each += 1) {
      const packetId = this.#unconfirmed.get(each)
      if (packetId === undefined) continue
      this.#unconfirmed.delete(each)
      this.#answer(Math.abs(packetId), packetId < 0 ? 'unroutable' : 'accepted')
    }
    if (isMultiple || seqNo === this.#confirmedTo + 1) this.#confirmedTo = seqNo
  }

  rejected(seqNo: number, limit?: string): void {
    const packetId = this.#unconfirmed.get(seqNo)
    this.#unconfirmed.delete(seqNo)
    if (packetId !== undefined) this.#answer(Math.abs(packetId), rejection(limit))
  }

  /** A busy channel has a message that waits for its turn or for a read barrier. */
  get #isIdle(): boolean {
    return this.#waitingBytes === 0 && this.#channel?.isBusy !== true
  }

  get #isFull(): boolean {
    // A busy channel loses its message if the connection closes, so a DISCONNECT has to wait.
    if (this.#channel?.isBusy === true || this.#isThrottled) return true
    return this.#arrived.length + this.#admitted.length >= WAITING_MAX || this.#waitingBytes >= WAITING_BYTES_MAX
  }

  #holdInput(): void {
    this.#client.session.holdInput((resume) => {
      this.#resumeInput = resume
    })
  }

  #publishWithQueue({ content, packetId }: Publish): void {
    this.#client.session.holdInput((resume) =>
      this.#client.withQueue(() => {
        this.publish(content, 0, content.length, packetId)
        resume()
      }),
    )
  }

  #openChannel(): void {
    this.#client.session.admitChannel((create) => {
      const channel = create(1, this)
      channel.enableConfirms(this, () => {})
      channel.publisher.isIntercepting = false
      this.#channel = channel
      this.#advance()
    })
  }

  /** False for a repeated PUBLISH that must not be routed again (MQTT-4.3.3-10). */
  #beginExchange(publish: Publish): boolean {
    const { packetId } = publish
    const { session, broker, sink } = this.#client
    const known = this.#exchanges.get(packetId)
    const serial = known?.serial ?? broker.nextSerial()
    const exchange = known ?? { id: `${session.ownerId}:${serial}`, serial, unanswered: 0 }
    if (exchange.id === ROUTED) {
      sink.published(packetId, 'accepted')
      return false
    }
    this.#exchanges.set(packetId, exchange)
    exchange.unanswered += 1
    if (exchange.unanswered > 1) return false
    if (this.#store === undefined) return true
    if (serial > 0) this.#repeatable.add(serial)
    publish.content = this.#withId(publish.content, exchange)
    publish.step = 'recording'
    // The id is recorded before routing, so that a repeated PUBLISH is discarded on any node.
    this.#store.write([{ kind: 'incoming', packetId, text: exchange.id }], () => this.#step(publish, 'new'))
    return true
  }

  #withId(content: Buffer, { id, serial }: Exchange): Buffer {
    const { expirySeconds } = this.#client
    const ttlMs = Math.min(1000 * expirySeconds + ID_MARGIN_MS, EXPIRY_MS_MAX)
    const [floor = 0] = serial === 0 ? [] : this.#repeatable
    return withMqttPublishId(content, { id, floor, ttlMs })
  }

  #answer(packetId: number, outcome: PublishOutcome | SessionError): void {
    const client = this.#client
    const exchange = this.#exchanges.size === 0 ? undefined : this.#exchanges.get(packetId)
    if (exchange === undefined || exchange.unanswered === 0) {
      this.#report(packetId, outcome, 1)
      return
    }
    const isRouted = outcome === 'accepted' || outcome === 'unroutable'
    const limit = typeof outcome === 'object' && outcome.kind === 'overQuota' ? outcome.limit : undefined
    if ((outcome === 'rejected' || limit !== undefined) && this.#store !== undefined) {
      // Some queues may have the message. The client sends it again after it has reconnected, under the same id.
      const reason = limit ?? 'a queue did not confirm it'
      client.end({ kind: 'timedOut', subject: 'QoS 2 message', reason, cause: client.session.lastNackCause })
      return
    }
    const { unanswered } = exchange
    exchange.id = ROUTED
    exchange.unanswered = 0
    if (!isRouted) this.#exchanges.delete(packetId)
    const changes = [{ kind: 'incoming', packetId, text: isRouted ? ROUTED : '' } as const]
    this.#store?.write(changes, () => {
      this.#repeatable.delete(exchange.serial) // No connection repeats a message that is recorded as routed.
      if (!isRouted) this.#report(packetId, outcome, unanswered)
    })
    if (isRouted || this.#store === undefined) this.#report(packetId, outcome, unanswered)
  }

  #report(packetId: number, outcome: PublishOutcome | SessionError, times: number): void {
    const { sink } = this.#client
    for (let left = times; left > 0 && this.#client.isOpen; left -= 1) {
      if (typeof outcome !== 'string' && outcome.kind !== 'overQuota') sink.publishRefused(packetId, outcome)
      else if (packetId !== 0) sink.published(packetId, outcome)
    }
  }

  #step(publish: Publish, step: Publish['step']): void {
    publish.step = step
    this.#advance()
  }

  #advance(): void {
    if (this.#isAdvancing) return
    this.#isAdvancing = true
    while (this.#client.isOpen && (this.#admitNext() || this.#sendNext()));
    this.#isAdvancing = false
    const [resume, idle] = [this.#resumeInput, this.#whenIdle]
    if (resume !== undefined && !this.#isFull) {
      this.#resumeInput = undefined
      resume()
    }
    if (idle !== undefined && this.#isIdle) {
      this.#whenIdle = undefined
      idle()
    }
  }

  /** Advances the first message of the first line, and returns whether it could. */
  #admitNext(): boolean {
    const [publish] = this.#arrived
    if (publish === undefined || publish.step === 'recording' || publish.step === 'checking') return false
    if (publish.retain && publish.step === 'new') {
      this.#check(publish)
      return true
    }
    this.#arrived.shift()
    this.#admitted.push(publish)
    if (publish.step === 'new') publish.step = 'ready'
    if (publish.step !== 'allowed' || publish.checked === undefined) return true
    publish.step = 'storing'
    this.#client.node.publisher.retain(
      this.#client.space.vhost,
      publish.checked,
      (isSafe, failure, stamped = publish.content) => {
        this.#waitingBytes += stamped.length - publish.content.length
        publish.content = stamped
        // The store's queue must not be published to while it reports.
        this.#client.broker.timers.soon(() => {
          const outcome = publish.packetId === 0 ? 'drop' : 'nack'
          const message = { source: stamped, contentStart: 0 }
          if (failure !== undefined)
            this.#client.session.record(failure.cause, outcome, failure.limit, failure.queue, message)
          if (!isSafe) this.#answer(publish.packetId, rejection(failure?.limit ?? this.#exceededQuota(publish)))
          // A retained message is routed only once it is safe in the store.
          this.#step(publish, isSafe || publish.packetId === 0 ? 'ready' : 'answered')
          this.#whenStored?.()
        })
      },
    )
    return true
  }

  /** The checks of a publish, which must precede its retention. */
  #check(publish: Publish): void {
    const { session, permissions, node, space } = this.#client
    const max = node.publisher.retainedBytesMax
    const bytes = contentBodyBytes(publish.content, 0)
    publish.step = 'checking'
    if (session.holdsPublishes()) {
      session.whenAlarmsEnd(() => this.#step(publish, 'new'))
      return
    }
    if (this.#client.broker.meters.isOn && !this.#passesRateLimits(publish)) return

    permissions.checkPublish(publish.content, (decision) => {
      if (decision.ok && bytes <= max) {
        publish.checked = decision.value.content
        node.publisher.prepareRetained(space.vhost, () => this.#step(publish, 'allowed'))
        return
      }
      this.#answer(
        publish.packetId,
        decision.ok || bytes > max ? { kind: 'messageTooLarge', bytes, max } : decision.error,
      )
      this.#step(publish, 'answered')
    })
  }

  /** METER-1. If this returns false, the message is checked again once it has passed. */
  #passesRateLimits(publish: Publish): boolean {
    const { throttle } = this.#client.session
    const wasMetered = publish.isMetered === true
    publish.isMetered = true
    if (wasMetered || throttle.tryPass(1, publish.content.length)) return true

    this.#isThrottled = true
    throttle.wait(1, publish.content.length, () => {
      this.#isThrottled = false
      this.#step(publish, 'new')
    })
    if (this.#resumeInput === undefined) this.#holdInput() // A DISCONNECT would discard the message.
    return false
  }

  /** The storage limit that the message probably exceeds. */
  #exceededQuota({ content }: Publish): string | undefined {
    const { broker, space } = this.#client
    const { lengthLimits } = broker.directory
    const store = lengthLimits.isOn ? broker.metadata.current.queue(space.vhost, MQTT_RETAINED_QUEUE) : undefined
    return store && lengthLimits.firstRefusing([[store, content.length]])?.reason
  }

  /** Routes the first message of the second line, and returns whether it could. */
  #sendNext(): boolean {
    const [publish] = this.#admitted
    if (publish === undefined || publish.step === 'storing' || this.#channel?.isBusy !== false) return false
    if (publish.step === 'ready' && this.#waitsForAlarm()) return false
    const { content, packetId, step, isMetered } = publish
    this.#admitted.shift()
    this.#waitingBytes -= content.length
    if (step === 'ready') this.#send(content, 0, content.length, packetId, isMetered)
    return true
  }

  /** ALARM-1. The messages wait in the lines and not in the channel, which would hold the client's acknowledgements. */
  #waitsForAlarm(): boolean {
    const { session } = this.#client
    if (!session.holdsPublishes()) return false
    if (this.#awaitsAlarm) return true
    this.#awaitsAlarm = true
    session.whenAlarmsEnd(() => {
      this.#awaitsAlarm = false
      this.#advance()
    })
    return true
  }

  /** Hot path. */
  #send(source: Buffer, start: number, end: number, packetId: number, isMetered = false): void {
    const publisher = this.#channel?.publisher
    if (publisher === undefined) return
    const bits = contentBitsOffset(source, start)
    this.#packetId = packetId
    if (packetId !== 0) {
      this.#lastSeqNo += 1
      this.#unconfirmed.set(this.#lastSeqNo, packetId)
      source[bits] = (source[bits] as number) | PUBLISH_MANDATORY
    }
    publisher.skipConfirms(packetId === 0)
    publisher.publish(source, start, bits, end, PLAIN_PUBLISH, isMetered)
    if (this.#channel?.isBusy === true && this.#resumeInput === undefined) this.#holdInput()
  }
}

function rejection(limit: string | undefined): PublishOutcome {
  return limit === undefined ? 'rejected' : { kind: 'overQuota', limit }
}
