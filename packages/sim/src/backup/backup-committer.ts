/** A client of the backup workload that publishes each message to several queues in one AMQP transaction. */
import type { Method } from '@warren/codec'
import { AmqpClient } from '../clients/amqp-client.ts'
import type { SimBroker } from '../cluster/sim-broker.ts'
import type { World } from '../world/world.ts'
import type { BackupLedger } from './backup-ledger.ts'

export class BackupCommitter {
  isClosed = false
  readonly #world: World
  readonly #ledger: BackupLedger
  readonly #client: AmqpClient
  #isSelected = false
  /** Defined while a commit has no outcome. */
  #committed: (() => void) | undefined = undefined

  constructor(host: SimBroker, world: World, ledger: BackupLedger) {
    this.#world = world
    this.#ledger = ledger
    this.#client = new AmqpClient(host, {
      opened: () => {
        this.#client.send(1, { kind: 'channel.open' })
        this.#client.send(1, { kind: 'tx.select' })
      },
      received: (_channel, method) => this.#received(method),
      closed: () => {
        this.isClosed = true
      },
    })
  }

  /** Does nothing while the client connects, or waits for its last commit. */
  commitTo(queues: readonly string[]): void {
    if (!this.#isSelected || this.#committed !== undefined) return
    const name = this.#ledger.nextName()
    this.#world.note('commit', queues, name)
    for (const routingKey of queues) {
      const method = { kind: 'basic.publish', exchange: '', routingKey, mandatory: false, immediate: false } as const
      this.#client.send(1, method, { properties: { deliveryMode: 2 }, body: Buffer.from(name) })
    }
    this.#client.send(1, { kind: 'tx.commit' })
    this.#committed = () => this.#ledger.confirmed(name, queues)
  }

  #received({ kind }: Method): void {
    if (kind === 'tx.select-ok') this.#isSelected = true
    if (kind !== 'tx.commit-ok') return
    this.#committed?.()
    this.#committed = undefined
  }
}
