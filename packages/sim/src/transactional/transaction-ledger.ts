/**
 * The application's database, and the rules of the transactional workload.
 *
 * SIM-TX-1 No message of a transaction that the database has not committed reaches a target.
 * SIM-TX-2 Each confirmed message of a committed transaction reaches its targets. It is dead-lettered instead only if
 * no decision was confirmed.
 * SIM-TX-3 No queue or stream has a message twice, and a random exchange gives it to only one.
 * SIM-TX-4 A decision that contradicts a confirmed one is never confirmed.
 * SIM-TX-5 The confirmed messages of a transaction that nobody decides are dead-lettered.
 */
import type { World } from '../world/world.ts'

export const TARGETS = ['classic', 'mirrored', 'quorum', 'stream'] as const
export const DEAD_QUEUE = 'dead'
export type Outcome = 'commit' | 'rollback'

export interface SimTransaction {
  readonly id: string
  /** Neither its producer nor a checker sends a decision. */
  readonly isForgotten: boolean
  /** In the database. Undefined while the transaction runs. */
  outcome: Outcome | undefined
  confirmedOutcome: Outcome | undefined
  readonly messages: SimMessage[]
}

interface SimMessage {
  readonly body: string
  readonly transaction: SimTransaction
  isConfirmed: boolean
  readonly foundIn: string[]
}

export class TransactionLedger {
  readonly counts = { transactions: 0, decisions: 0, checks: 0, delivered: 0, deadLettered: 0, refused: 0 }
  readonly transactions = new Map<string, SimTransaction>()
  readonly #messages = new Map<string, SimMessage>()
  /**
   * The exchange forgets decisions early. A message or a contrary decision that arrived afterwards would begin a new
   * transaction, so the application sends neither. It also forgets a confirmed decision, and answers no check for it.
   */
  readonly isForgetful: boolean
  readonly #world: World
  readonly #copies: number

  /** `copies`: the number of targets to which the exchange routes a message. */
  constructor(world: World, copies: number, isForgetful: boolean) {
    this.isForgetful = isForgetful
    this.#world = world
    this.#copies = copies
  }

  begin(): SimTransaction {
    this.counts.transactions += 1
    const id = `t${this.counts.transactions}`
    const isForgotten = this.#world.chance(0.04)
    const transaction = { id, isForgotten, outcome: undefined, confirmedOutcome: undefined, messages: [] }
    this.transactions.set(id, transaction)
    return transaction
  }

  addMessage(transaction: SimTransaction): SimMessage {
    const message = {
      body: `${transaction.id}.${transaction.messages.length}`,
      transaction,
      isConfirmed: false,
      foundIn: [],
    }
    transaction.messages.push(message)
    this.#messages.set(message.body, message)
    return message
  }

  decisionConfirmed(transaction: SimTransaction, outcome: Outcome): void {
    if ((transaction.confirmedOutcome ?? outcome) !== outcome)
      this.#world.fail(`SIM-TX-4: both decisions of ${transaction.id} were confirmed`)
    transaction.confirmedOutcome = outcome
    this.counts.decisions += 1
  }

  found(queue: string, body: string): void {
    const message = this.#messages.get(body) ?? this.#world.fail(`${queue} has the unknown message '${body}'`)
    if (message.foundIn.includes(queue)) this.#world.fail(`SIM-TX-3: ${queue} has ${body} twice`)
    if (queue !== DEAD_QUEUE && message.transaction.outcome !== 'commit')
      this.#world.fail(`SIM-TX-1: ${queue} has ${body}, which was not committed`)
    message.foundIn.push(queue)
    this.counts[queue === DEAD_QUEUE ? 'deadLettered' : 'delivered'] += 1
  }

  /** Called when all queues have been read. */
  checkAll(): void {
    for (const { body, transaction, isConfirmed, foundIn } of this.#messages.values()) {
      const isDead = foundIn.includes(DEAD_QUEUE)
      const where = `${body} is in [${foundIn.join(', ')}]`
      if (foundIn.length > (isDead ? 1 : this.#copies)) this.#world.fail(`SIM-TX-3: ${where}`)
      if (isDead && transaction.confirmedOutcome !== undefined) this.#world.fail(`SIM-TX-2: decided, but ${where}`)
      if (isDead || (!isConfirmed && foundIn.length === 0)) continue
      if (transaction.isForgotten) this.#world.fail(`SIM-TX-5: ${where}`)
      if (transaction.outcome === 'commit' && foundIn.length < this.#copies) this.#world.fail(`SIM-TX-2: ${where}`)
    }
  }
}
