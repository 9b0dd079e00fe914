// A consumer of the script, and what it has seen.
import type { Delivery } from '../clients/connection.ts'
import type { Destination } from '../outcome.ts'
import type { Publisher, Worker } from '../script.ts'
import type { Ledger, SentMessage } from './ledger.ts'
import { RecoveringClient } from './recovering-client.ts'
import { CONNECT, type Note, type Session } from './session.ts'

/** The body of the messages that show at the end whether a worker is served. */
export const PROBE = 'probe'

export class RunningWorker {
  readonly worker: Worker
  readonly destination: Destination
  readonly client = new RecoveringClient()
  /** The properties of a first delivery from each publisher, as JSON. */
  readonly properties = new Map<Publisher, string>()
  /** When each subscription was confirmed. */
  readonly subscribedAtMs: number[] = []
  readonly receipts: { readonly sentAtMs: number; readonly receivedAtMs: number }[] = []
  deliveries = 0
  hasProbe = false
  readonly #ledger: Ledger
  readonly #note: Note
  readonly #requeued = new Set<SentMessage>()
  /** The acknowledgements that wait for `catchUp`. */
  #withheld: (() => void)[] | undefined

  constructor(worker: Worker, destination: Destination, ledger: Ledger, note: Note) {
    this.worker = worker
    this.destination = destination
    this.#ledger = ledger
    this.#note = note
    this.#withheld = worker.acknowledges === 'late' ? [] : undefined
    void this.client.run(worker, CONNECT[worker.protocol], note, async (connection, session) => {
      // A library would take an exception of its callback for a failure of the connection.
      await connection.subscribe(worker, (delivery) => queueMicrotask(() => this.#receive(delivery, session)))
      this.subscribedAtMs.push(Date.now())
    })
  }

  /** Acknowledges the withheld messages, and all further ones at once. */
  catchUp(): void {
    for (const process of this.#withheld ?? []) process()
    this.#withheld = undefined
  }

  #receive(delivery: Delivery, session: Session): void {
    this.deliveries += 1
    if (delivery.body === PROBE) {
      this.hasProbe = true
      if (this.worker.acknowledges !== 'auto' && !session.isAbandoned) delivery.settle('ack')
      return
    }

    const message = this.#ledger.identify(delivery.body)
    const { name, publisher } = message.batch
    this.#note(this.worker.name, delivery.isRedelivered ? 'receives again' : 'receives', message.id, 'of', name)
    this.receipts.push({ sentAtMs: message.sentAtMs, receivedAtMs: Date.now() })
    if (!this.#readsDeadLetters) {
      this.#ledger.checkOrder(this.destination, session, message, delivery)
      if (!delivery.isRedelivered && !this.properties.has(publisher))
        this.properties.set(publisher, JSON.stringify(delivery.properties))
    }
    if (this.#withheld === undefined) this.#process(message, delivery, session)
    else this.#withheld.push(() => session.isIntact && this.#process(message, delivery, session))
  }

  get #readsDeadLetters(): boolean {
    return this.worker.key === this.destination.queue?.deadLetterQueue
  }

  #process(message: SentMessage, delivery: Delivery, session: Session): void {
    const { acknowledges, queue } = this.worker
    const settle: Delivery['settle'] = (outcome) => {
      if (acknowledges !== 'auto' && !session.isClosed) delivery.settle(outcome)
    }
    if (acknowledges === 'requeue' && !this.#requeued.has(message)) {
      this.#requeued.add(message)
      settle('requeue')
    } else if (queue?.deadLetterQueue !== undefined && !queue.isBounded && message.index % 3 === 2) settle('reject')
    else {
      message.arrivals.set(this.destination.name, this.#readsDeadLetters ? 'dead-lettered' : 'arrived')
      settle('ack')
    }
  }
}
