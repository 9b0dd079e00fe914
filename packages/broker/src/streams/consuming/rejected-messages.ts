/** Publishes the messages that members of groups reject to their dead-letter exchanges. */
import { ByteWriter } from '@warren/codec'
import type { QueueUid } from '@warren/kernel'
import { type DeadLetterFacts, writeDeadLetter } from '../../dead-letters/dead-letter.ts'
import { InternalPublisher, type OutgoingMessage } from '../../publishing/internal-publisher.ts'
import type { ConsumerDependencies, GroupOptions, StreamMessage } from './consume-options.ts'
import type { ContentCache, ContentFormat } from './content-cache.ts'

export class RejectedMessages {
  readonly #dependencies: ConsumerDependencies
  readonly #contents: ContentCache
  readonly #publisher: InternalPublisher
  #isClosed = false

  constructor(dependencies: ConsumerDependencies, contents: ContentCache) {
    this.#dependencies = dependencies
    this.#contents = contents
    this.#publisher = new InternalPublisher({ ...dependencies, onCapacity: () => {} })
  }

  /**
   * `ended` gets true once every target queue has the message, and at once without a dead-letter exchange. `reached`
   * collects the queues that have it, which a retry omits.
   */
  publish(
    message: StreamMessage,
    format: ContentFormat,
    group: GroupOptions | undefined,
    reached: Set<QueueUid>,
    ended: (isSafe: boolean) => void,
  ): void {
    if (this.#isClosed) return
    const exchange = group?.deadLetterExchange
    if (group === undefined || exchange === undefined) {
      ended(true)
      return
    }
    const { name, vhost } = message.stream.record
    const facts: DeadLetterFacts = {
      queue: name,
      ending: 'rejected',
      timeSeconds: Math.floor(this.#dependencies.clock.wallMs() / 1000),
      exchange,
      routingKey: group.deadLetterRoutingKey,
      hiddenKeys: [],
      recentDeaths: 0,
    }
    const contents = this.#contents
    contents.convert(message, format)
    const writer = new ByteWriter(contents.end - contents.start)
    const deadLetter = writeDeadLetter(contents.source, contents.start, contents.end, facts, writer)
    const outgoing: OutgoingMessage = {
      ...deadLetter,
      vhost,
      exchange,
      isDeadLetter: true,
      goesTo: ({ uid }) => !reached.has(uid),
      reached: (uid) => reached.add(uid),
      ended,
    }
    this.#publisher.publish(outgoing, writer.buffer, 0, writer.length)
  }

  close(): void {
    this.#isClosed = true
    this.#publisher.close()
  }
}
