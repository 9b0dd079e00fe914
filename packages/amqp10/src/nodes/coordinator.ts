/** The target of a link that declares and discharges transactions (AMQP 1.0 §4.2, §4.3). */
import { transactionIdValue } from '../deliveries/transactions.ts'
import { failureOf, LinkError } from '../frames/errors.ts'
import { Code, described, fieldsOf, symbols } from '../frames/performatives.ts'
import type { Link } from '../links/link.ts'
import { bodyValue, type MessageTarget, ReceivingLink } from '../links/receiving-link.ts'

const CAPABILITIES = ['amqp:local-transactions', 'amqp:multi-txns-per-ssn']

export function attachCoordinator(link: Link): void {
  new ReceivingLink(link, described(Code.coordinator, [symbols(CAPABILITIES)]), new Coordinator(link))
}

class Coordinator implements MessageTarget {
  /** The open transactions that this link has declared. They are rolled back when it ends. */
  readonly #declared = new Set<number>()

  constructor(link: Link) {
    link.onEnd((done) => {
      for (const id of this.#declared) link.host.transactions.rollBack(id)
      done()
    })
  }

  receive(receiver: ReceivingLink, buffer: Buffer, start: number, end: number): void {
    const { transactions, connection } = receiver.link.host
    const request = bodyValue(connection.workspace, buffer, start, end)
    const declare = fieldsOf(request, Code.declare)
    const discharge = fieldsOf(request, Code.discharge)
    if (discharge !== undefined) {
      const id = discharge.binary(0)
      this.#discharge(receiver, id?.length === 4 ? id.readUInt32BE() : 0, discharge.flag(1))
      return
    }
    if (declare === undefined) throw new LinkError('decode-error', 'a coordinator takes only declare and discharge')
    if (declare.value(0) !== undefined)
      throw new LinkError('not-implemented', 'distributed transactions are not supported')
    if (receiver.isSettled) throw new LinkError('illegal-state', 'a declare must not be settled')
    const id = transactions.declare()
    this.#declared.add(id)
    receiver.settle(described(Code.declared, [transactionIdValue(id)]))
  }

  #discharge(receiver: ReceivingLink, id: number, isRollback: boolean): void {
    const { host } = receiver.link
    const accept = (): void => receiver.settle(described(Code.accepted, []))
    if (!this.#declared.delete(id)) throw new LinkError('transaction:unknown-id', 'this link has no such transaction')
    if (isRollback) {
      host.transactions.rollBack(id, true)
      accept()
      return
    }
    host.onRefusal = (error) => {
      host.transactions.rollBack(id)
      receiver.reject(failureOf(error))
    }
    host.transactions.commit(id, accept)
  }
}
