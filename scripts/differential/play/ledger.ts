// Records each message with its answer and its deliveries.
import type { Delivery, Outgoing } from '../clients/connection.ts'
import type { Batch, Destination } from '../outcome.ts'
import type { Session } from './session.ts'

export interface SentMessage {
  /** Rises in the order of sending. */
  readonly id: number
  /** The position in its batch. */
  readonly index: number
  readonly batch: Batch
  readonly session: Session
  readonly sentAtMs: number
  answer: string | undefined
  /** By the name of the destination. */
  readonly arrivals: Map<string, 'arrived' | 'dead-lettered'>
}

export class Ledger {
  readonly batches = new Map<Batch, SentMessage[]>()
  /** By the name of the destination. */
  readonly disorders = new Map<string, 'reordered' | 'repeated'>()
  readonly #messages: SentMessage[] = []
  /** `DESTINATION ID` for each message that a queue has delivered. */
  readonly #delivered = new Set<string>()
  /** The last message that each consumer has received from each publisher's connection. */
  readonly #lastIds = new Map<Session, Map<Session, number>>()

  /** `onAnswer` is called for each answer. */
  create(batch: Batch, session: Session, count: number, onAnswer: (message: SentMessage) => void): Outgoing[] {
    const messages = this.batches.get(batch) ?? []
    this.batches.set(batch, messages)
    return Array.from({ length: count }, (_, index) => {
      const id = this.#messages.length
      const message: SentMessage = {
        id,
        index,
        batch,
        session,
        sentAtMs: Date.now(),
        answer: undefined,
        arrivals: new Map(),
      }
      this.#messages.push(message)
      messages.push(message)
      const answered = (answer: string): void => {
        if (batch.publisher.mode === 'unconfirmed') return
        message.answer = answer
        onAnswer(message)
      }
      return { body: bodyOf(message), answered }
    })
  }

  /** Throws if no client has sent this body. */
  identify(body: string): SentMessage {
    const message = this.#messages[Number.parseInt(body, 10)]
    if (message === undefined || bodyOf(message) !== body) throw new Error(`corrupt body: ${body.slice(0, 80)}`)
    return message
  }

  checkOrder({ name, queue }: Destination, consumer: Session, message: SentMessage, { isRedelivered }: Delivery): void {
    const key = `${name} ${message.id}`
    const isRepeated = this.#delivered.has(key)
    if (queue?.type !== 'stream') this.#delivered.add(key) // Each connection reads a stream from its start.
    if (isRedelivered) return

    const lastIds = this.#lastIds.get(consumer) ?? new Map<Session, number>()
    if (isRepeated) this.disorders.set(name, 'repeated')
    else if (message.id <= (lastIds.get(message.session) ?? -1)) this.disorders.set(name, 'reordered')
    this.#lastIds.set(consumer, lastIds.set(message.session, message.id))
  }
}

function bodyOf({ id, batch }: SentMessage): string {
  return ''.padEnd(batch.publisher.bodyBytes, `${id} `)
}
