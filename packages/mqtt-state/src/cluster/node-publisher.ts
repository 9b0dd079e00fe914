/** Publishes that need no open connection: retained messages to their store, wills, and a closed connection's last messages. */

import {
  contentHeaders,
  InternalPublisher,
  type PartFailure,
  type Publication,
  PublishQueue,
  routingSource,
  takeContent,
} from '@warren/broker'
import {
  ByteWriter,
  contentBodyBytes,
  contentRoutingKey,
  exactTopicOf,
  type FieldTable,
  MqttContent,
  plainToTable,
  rewriteContent,
  withRetainedStamp,
} from '@warren/codec'
import { MessageRef, NO_TTL, type QueueUid, type VhostName, WORK } from '@warren/kernel'
import { MQTT_RETAINED_QUEUE, type QueueRecord } from '@warren/model'
import type { BrokerContext } from '@warren/session'
import { EXPIRES_AT_HEADER, TTL_HEADER } from '../leader/retained-index.ts'
import type { TopicSpace } from '../rules/names.ts'
import type { CheckedContent } from '../rules/permissions.ts'
import { propose, retry } from '../rules/retry.ts'
import { declareQuorumQueue } from './durable-queues.ts'

/** The limits of one vhost. The leader's index takes about 600 bytes of memory for each message. */
const RETAINED_LIMITS = { 'x-max-length': 250_000, 'x-max-length-bytes': 1024 ** 3, 'x-overflow': 'reject-publish' }
/** A stamp's serial has 32 bits, and its source 48. The source is drawn again long before the serials end. */
const STAMPS_PER_SOURCE = 2 ** 24
const HALF_SOURCE = 2 ** 24
const LOGGED_TOPIC_MAX = 255
/** How long a fence's verdict holds. It is short enough for `WILL_FENCE_MS` to cover a will that is sent at its end. */
const VERDICT_MS = 10_000

/** Decides before each attempt whether a message may still be published. After `unknown` it is asked again. */
export type Fence = (decided: (verdict: 'current' | 'obsolete' | 'unknown') => void) => void

/** Calls `sent` with the result of a publish, or `again` if nothing was sent, which repeats the attempt at any QoS. */
type Attempt = (sent: (isDone: boolean) => void, again: () => void) => void

const NO_FENCE: Fence = (decided) => decided('current')

export class NodePublisher {
  readonly #broker: BrokerContext
  readonly #isRunning: () => boolean
  readonly #publisher: InternalPublisher<Publication>
  readonly #queue: PublishQueue
  /** Separate from `#publisher`, so that a retained message does not wait for a will with many subscribers. */
  readonly #retainedPublisher: InternalPublisher<Publication>
  readonly #message = new MessageRef()
  readonly #content = new MqttContent()
  /** The callers that wait for the retained queue of a vhost. */
  readonly #declaring = new Map<VhostName, (() => void)[]>()
  #stamp = { source: 0, serial: STAMPS_PER_SOURCE }

  constructor(broker: BrokerContext, isRunning: () => boolean) {
    this.#broker = broker
    this.#isRunning = isRunning
    this.#publisher = new InternalPublisher(broker.directory.publishing)
    this.#queue = new PublishQueue(broker.directory.publishing, this.#publisher)
    this.#retainedPublisher = new InternalPublisher(broker.directory.publishing)
  }

  /** The largest body of a retained message. */
  get retainedBytesMax(): number {
    return this.#broker.config.messageBytesMax
  }

  /** Declares the vhost's retained queue if necessary. `done` is also called if that fails. */
  prepareRetained(vhost: VhostName, done: () => void): void {
    const waiting = this.#declaring.get(vhost)
    if (waiting !== undefined) waiting.push(done)
    else if (this.#retainedQueue(vhost) !== undefined) done()
    else {
      const callers = [done]
      this.#declaring.set(vhost, callers)
      const end = (): void => {
        this.#declaring.delete(vhost)
        for (const caller of callers) caller()
      }
      const command = declareQuorumQueue(
        this.#broker,
        { vhost, name: MQTT_RETAINED_QUEUE },
        plainToTable(RETAINED_LIMITS),
      )
      retry(this.#broker, { subject: MQTT_RETAINED_QUEUE, isWanted: this.#isRunning, failed: end }, (again) =>
        propose(this.#broker, command, { again, failed: end }, end),
      )
    }
  }

  /**
   * Follows `prepareRetained`. `done` means the same as a confirm or a nack, and gets the failure of a refusal.
   * After a success it gets the content to route, which has the stamp of the stored one (RETAINED-7).
   */
  retain(
    vhost: VhostName,
    checked: CheckedContent,
    done: (isSafe: boolean, failure?: PartFailure, stamped?: Buffer) => void,
  ): void {
    const content = this.#stamped(checked)
    const queue = this.#retainedQueue(vhost)
    if (queue === undefined || contentBodyBytes(content, 0) > this.retainedBytesMax) {
      done(false, { cause: queue === undefined ? 'noMetadataQuorum' : 'messageTooLarge' })
      return
    }
    takeContent(this.#message, content, 0, content.length)
    const { ttlMs } = this.#message
    this.#message.dropSource()
    const stored = ttlMs === NO_TTL ? content : withHeaders(content, this.#expiryHeaders(ttlMs))

    let refusal: PartFailure | undefined
    const publication: Publication = {
      refused: (_queue, failure) => {
        refusal = failure
      },
      ended: (isSafe) => done(isSafe, refusal, isSafe ? content : undefined),
    }
    this.#retainedPublisher.publishTo([queue], publication, stored, 0, stored.length)
  }

  /** A queue that does not confirm the message is tried again for a while. */
  publish(
    space: TopicSpace,
    content: CheckedContent,
    done: () => void,
    { isStored = false, fence = NO_FENCE }: { readonly isStored?: boolean; readonly fence?: Fence },
  ): void {
    const { retain, qos } = this.#content.read(content, 0, content.length)
    const topic = this.#content.topicText().slice(0, LOGGED_TOPIC_MAX)
    // Without a refusal by a queue, only the fence can have failed.
    let refusal: PartFailure = { cause: 'noMetadataQuorum' }
    const refused = (_queue: QueueUid, failure: PartFailure): void => {
      refusal = failure
    }
    const recordDrop = (): void =>
      this.#broker.refusals.record({
        cause: refusal.cause,
        outcome: 'drop',
        queue: refusal.queue,
        detail: refusal.limit,
      })
    const insist = (attempt: Attempt, ended: () => void): void => {
      const failed = (): void => {
        this.#broker.log.warn('MQTT message of a closed connection was not confirmed', { vhost: space.vhost, topic })
        recordDrop()
        ended()
      }
      retry(this.#broker, { subject: topic, isWanted: this.#isRunning, failed }, (again) =>
        fence((verdict) => {
          const sent = (isDone: boolean): void => {
            if (!isDone && qos === 0) recordDrop()
            this.#broker.timers.soon(isDone || qos === 0 ? ended : again)
          }
          if (verdict === 'current') attempt(sent, again)
          else if (verdict === 'unknown') again()
          else done()
        }),
      )
    }
    let routed: Buffer = content
    const store: Attempt = (sent) =>
      this.retain(space.vhost, content, (isSafe, failure, stamped) => {
        refusal = failure ?? refusal
        routed = stamped ?? content
        sent(isSafe)
      })
    const route = (): void => {
      let targets: readonly QueueRecord[] | undefined
      const reached = new Set<QueueUid>()
      const send = (ended: (isSafe: boolean) => void): void => {
        targets ??= this.#route(space, content)
        this.#publisher.publishTo(targets, { reached, refused, ended }, routed, 0, routed.length)
      }
      insist((ended, again) => this.#sendInTurn(space.vhost, fence, send, ended, again), done)
    }
    if (retain && !isStored && !space.discardsRetained) this.prepareRetained(space.vhost, () => insist(store, route))
    else route()
  }

  /** The fence has just allowed the message. It is asked again if the message then waits too long for its turn. */
  #sendInTurn(
    vhost: VhostName,
    fence: Fence,
    send: (ended: (isDone: boolean) => void) => void,
    ended: (isDone: boolean) => void,
    again: () => void,
  ): void {
    const { clock } = this.#broker
    const allowedUntilMs = clock.nowMs() + VERDICT_MS
    this.#queue.add(vhost, () => {
      if (clock.nowMs() <= allowedUntilMs) {
        send(ended)
        return false
      }

      const resume = this.#queue.pause(vhost)
      fence((verdict) => {
        if (verdict === 'current') send(ended)
        else if (verdict === 'unknown') again()
        else ended(true)
        resume()
      })
      return false
    })
  }

  #route({ vhost, exchange }: TopicSpace, content: Buffer): QueueRecord[] {
    const records: QueueRecord[] = []
    const { router } = this.#broker.metadata.current
    const topic = exactTopicOf(content, 0, content.length) ?? '' // A will that an old release has stored is not marked.
    router.route(vhost, exchange, contentRoutingKey(content, 0), routingSource(content, 0), records, undefined, topic)
    this.#broker.turn.scheduler.charge(router.takeExaminedCount() * WORK.binding)
    return records
  }

  /** The TTL lets each replica count by its own clock. */
  #expiryHeaders(ttlMs: number): FieldTable {
    return plainToTable({ [EXPIRES_AT_HEADER]: this.#broker.clock.wallMs() + ttlMs, [TTL_HEADER]: ttlMs })
  }

  #stamped(content: Buffer): Buffer {
    const { random } = this.#broker
    if (this.#stamp.serial === STAMPS_PER_SOURCE)
      this.#stamp = { source: random.below(HALF_SOURCE) * HALF_SOURCE + random.below(HALF_SOURCE), serial: 0 }
    this.#stamp.serial += 1
    return withRetainedStamp(content, this.#stamp)
  }

  #retainedQueue(vhost: VhostName): QueueRecord | undefined {
    return this.#broker.metadata.current.queue(vhost, MQTT_RETAINED_QUEUE)
  }
}

/** A copy of the content without its expiration, and with further headers, which take precedence. */
function withHeaders(content: Buffer, added: FieldTable): Buffer {
  const writer = new ByteWriter(content.length + 128)
  rewriteContent(
    content,
    0,
    content.length,
    { headers: [...added, ...contentHeaders(content, 0)], isWithoutExpiration: true },
    writer,
  )
  return writer.buffer.subarray(0, writer.length)
}
