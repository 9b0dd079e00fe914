/** The leader of a transactional exchange's queue. The test decides when a note is safe, and what the targets answer. */

import type { ConfirmParts } from '@warren/broker'
import { Turn } from '@warren/broker'
import type { Admittance } from '@warren/broker/transactions'
import { fake } from '@warren/fakes'
import type { ExchangeName, LogIndex, MessageRef } from '@warren/kernel'
import { COMMIT_QUEUE, type QueueRecord, transactionSettings } from '@warren/model'
import type { PeekedMessage } from '../../broker/src/index.ts'
import { PublishingNode } from '../../broker/test-support/fake-nodes/publishing-node.ts'
import { type MessageOptions, messageOf } from '../../broker/test-support/fake-nodes/test-message.ts'
import { FakeNotes } from '../../broker/test-support/queue-fakes.ts'
import { headAndContent } from '../../broker/test-support/wire-records.ts'
import { ExchangeTransactions } from '../src/transactional-exchange/exchange-transactions.ts'
import { TransactionMessages } from '../src/transactional-exchange/transaction-messages.ts'

/** The default routing key leads to the queue `q`. */
export function transactional(
  id: string,
  body: string | Buffer,
  routingKey = 'q',
  options: MessageOptions = {},
): MessageRef {
  return messageOf(body, {
    exchange: 'x',
    routingKey,
    ...options,
    headers: { 'x-transaction-id': id, ...options.headers },
  })
}

export function decisionOf(id: string, outcome: string, exchange = 'x'): MessageRef {
  return messageOf('', { exchange, headers: { 'x-transaction-id': id, 'x-transaction-outcome': outcome } })
}

export class TransactionNode extends PublishingNode {
  readonly counts = { committed: 0, rolledBack: 0, deadLettered: 0, checks: 0, unroutable: 0 }
  /** The entries of the exchange's queue by index, and its notes. */
  readonly entries = new Map<number, object>()
  readonly notes = new FakeNotes()
  /** The callbacks that wait for `stored`. */
  readonly storing: ((isSafe: boolean) => void)[] = []
  readonly queue
  transactions!: ExchangeTransactions
  #nextIndex = 1
  readonly #settings

  /** The queue has the uid 1, and the target `q` has the uid 2. Without an exchange, the queue is a commit queue. */
  constructor(settings: object = {}, exchange = 'x') {
    super()
    this.#settings = { ...transactionSettings([]), checkQueue: 'checks', ...settings }
    const { entries, notes } = this
    const record = this.declare(exchange === '' ? COMMIT_QUEUE : `amq.transactions.${exchange}`, 1) as QueueRecord
    this.queue = {
      record: Object.assign(record, { epoch: 0, epochs: [] }),
      uid: 1,
      isClosed: false,
      closedWith: undefined as { kind: 'unavailable' } | undefined,
      notes,
      note: (key: string, text: string) => (text === '' ? notes.delete(key) : notes.set(key, text)),
      holds: (index: number) => entries.has(index),
      remove: (index: number) => entries.delete(index),
      positionOf: () => undefined,
      peek: () => ({
        near: (from: number, _: boolean, count: number) =>
          [...entries.keys()].filter((at) => at >= from).slice(0, count),
        read: (index: number, take: (entry: PeekedMessage | undefined) => void) => take(fake(entries.get(index))),
      }),
    }
    this.declare('q', 2)
    this.lead()
  }

  /** The release plans in the notes, by their first sequence and lineage. */
  get plans(): Record<string, unknown> {
    const prefix = 'transaction plan '
    return Object.fromEntries(
      this.queue.notes.startingWith(prefix).map(([key, text]) => [key.slice(prefix.length), JSON.parse(text)]),
    )
  }

  /** A new leader takes over the entries and notes. */
  lead(): void {
    this.transactions?.close()
    this.storing.length = 0
    const directory = {
      publishing: this.dependencies,
      turn: new Turn(this.time),
      noteSafely: (_: unknown, [key, text]: [string, string], done: (isSafe: boolean) => void) => {
        this.queue.note(key, text)
        this.storing.push(done)
      },
      dispatcher: {
        publish: (_targets: unknown, _count: number, message: MessageRef, tracker: ConfirmParts, seqNo: number) => {
          tracker.expect(seqNo, 1)
          if (this.publish(message)[0] === 'refused') tracker.partFailed(seqNo, { cause: 'maxLength' })
          else tracker.partDone(seqNo)
          return undefined
        },
      },
    }
    const exchange = (this.queue.record.name === COMMIT_QUEUE ? '' : 'x') as ExchangeName
    const dependencies = { ...this.dependencies, directory }
    const stored = new TransactionMessages(
      fake(this.queue),
      fake({}),
      exchange,
      fake(this.#settings),
      fake(dependencies),
    )
    this.transactions = new ExchangeTransactions(stored, this.counts)
  }

  /** Writes the messages that the exchange takes. */
  publish(...messages: MessageRef[]): Admittance[] {
    return messages.map((message) => {
      const admittance = this.transactions.admit(message, false)
      if (admittance === 'taken') this.transactions.written(this.append(message), this.time.wallMs())
      return admittance
    })
  }

  /** Adds an entry without checking it. */
  append(message: MessageRef): LogIndex {
    const [index, source] = [this.#nextIndex++, headAndContent(message)]
    const contentStart = source.length - (message.contentEnd - message.contentStart)
    const arrivedMs = this.time.wallMs()
    this.entries.set(index, { index, source, recordStart: 0, contentStart, contentEnd: source.length, arrivedMs })
    return index as LogIndex
  }

  /** Lets a round begin, and answers whether its notes are safe. */
  stored(isSafe = true): void {
    this.run()
    for (const done of this.storing.splice(0)) done(isSafe)
    this.run()
  }

  tick(ms = 0): void {
    this.time.advance(ms)
    this.transactions.tick()
    this.run()
  }
}
