/**
 * A consumer with automatic acknowledgement in STOMP, AMQP 1.0 or the stream protocol. Like `RecoveringClient`, it
 * connects again after a close or a refusal, and a cancel needs a lost queue (SIM-SERVED-1).
 */
import { present } from '@warren/kernel'
import type { SimBroker } from '../cluster/sim-broker.ts'
import type { SimNode } from '../cluster/sim-node.ts'
import type { World } from '../world/world.ts'
import type { Dialect, Login } from './dialect.ts'
import { RawClient } from './raw-client.ts'
import { SubscriptionWatch } from './subscription-watch.ts'

const POLL_MS = 50
const TAG = ''

interface Connection {
  readonly host: SimBroker
  readonly client: RawClient
  readonly watch: SubscriptionWatch
  sentSteps: number
  awaitsResponse: boolean
}

export class RawConsumer {
  connections = 0
  readonly node: SimNode
  readonly #world: World
  readonly #dialect: Dialect
  readonly #login: Login
  readonly #steps: readonly Buffer[]
  readonly #received: (output: string) => void
  #connection: Connection | undefined = undefined
  #isStopped = false

  /** `received` gets the node's output, which contains the bodies of the deliveries. */
  constructor(world: World, node: SimNode, dialect: Dialect, login: Login, received: (output: string) => void) {
    this.node = node
    this.#world = world
    this.#dialect = dialect
    this.#login = login
    this.#steps = present(dialect.subscription).steps(login)
    this.#received = received
    this.#poll()
  }

  get isOpen(): boolean {
    return this.#connection?.client.isClosed === false && !this.#connection.host.isEnded
  }

  get isReady(): boolean {
    return this.isOpen && this.#connection?.sentSteps === this.#steps.length && !this.#connection.awaitsResponse
  }

  stop(): void {
    this.#isStopped = true
    this.#connection?.client.destroy()
  }

  #poll(): void {
    if (this.#isStopped) return
    const { application: host, isHealthy, isServing } = this.node
    if (host !== undefined && isHealthy && isServing && host.takesRequests) {
      if (this.isOpen) this.#advance(present(this.#connection))
      else this.#connect(host)
    }
    this.#world.schedule(POLL_MS, () => this.#poll())
  }

  #connect(host: SimBroker): void {
    const watch = new SubscriptionWatch(host, this.#login.vhost)
    const client = new RawClient(host, this.#dialect.protocol, () => watch.closed())
    this.connections += 1
    this.#connection = { host, client, watch, sentSteps: 0, awaitsResponse: false }
  }

  #advance(connection: Connection): void {
    const { client, watch } = connection
    const { refusals, cancel } = present(this.#dialect.subscription)
    const output = client.received
    client.received = ''
    this.#received(output)
    if (output !== '') connection.awaitsResponse = false
    if (output.includes(cancel(this.#login.topic))) watch.cancelled(TAG, () => client.destroy())
    else if (refusals.some((refusal) => output.includes(refusal))) client.destroy()

    const step = this.#steps[connection.sentSteps]
    if (step === undefined || connection.awaitsResponse || client.isClosed) return
    connection.awaitsResponse = connection.sentSteps !== this.#dialect.unansweredStep
    connection.sentSteps += 1
    if (connection.sentSteps === this.#steps.length) watch.subscribed(TAG, this.#login.topic)
    client.send(step)
  }
}
