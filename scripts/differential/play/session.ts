// One connection of a client, from the attempt to open it until it closes.
import type { Channel } from 'amqplib'
import { connectAmqp } from '../clients/amqp.ts'
import { connectAmqp10 } from '../clients/amqp10.ts'
import type { Connect, Connection } from '../clients/connection.ts'
import { connectMqtt } from '../clients/mqtt.ts'
import { connectStomp } from '../clients/stomp.ts'
import { connectStream } from '../clients/stream.ts'
import { portOf } from '../machine/virtual-cluster.ts'
import type { Client, Protocol } from '../script.ts'

export const CONNECT: Readonly<Record<Protocol, Connect>> = {
  amqp: connectAmqp,
  amqp10: connectAmqp10,
  mqtt: connectMqtt,
  stomp: connectStomp,
  stream: connectStream,
}

/** Adds a line to the trace. */
export type Note = (...words: readonly unknown[]) => void

export class Session<Opened extends Connection = Connection> {
  /** The first error that the broker has sent. */
  error: string | undefined = undefined
  isClosed = false
  /** Set if the client or the script, and not the broker, has ended the connection. */
  isAbandoned = false
  readonly #client: Client
  readonly #note: Note
  readonly #closed = Promise.withResolvers<void>()
  readonly #interrupted = Promise.withResolvers<false>()
  readonly #connecting: Promise<Opened>

  constructor(client: Client, connect: Connect<Opened>, note: Note) {
    this.#client = client
    this.#note = note
    this.#connecting = connect(client, portOf(client.protocol, client.node), {
      failed: (code) => this.#failed(code),
      closed: () => this.#ended(),
    })
    this.#connecting.catch(() => this.#ended())
  }

  get closed(): Promise<void> {
    return this.#closed.promise
  }

  get isIntact(): boolean {
    return !this.isClosed && this.error === undefined
  }

  /** Runs `action` on the open connection. Returns false if it fails, or an error or a close interrupts it. */
  attempt(action: (connection: Opened) => Promise<unknown>): Promise<boolean> {
    const refused = (error: unknown): false => {
      // A bug in a client must not look like a refusal, on which both versions would agree.
      if (error instanceof TypeError || error instanceof ReferenceError) throw error
      this.#note(this.#client.name, 'fails:', String(error))
      return false
    }
    return Promise.race([this.#connecting.then(action).then(() => true, refused), this.#interrupted.promise])
  }

  async close(): Promise<void> {
    if (this.isClosed || this.isAbandoned) return
    this.isAbandoned = true
    await this.attempt((connection) => connection.close())
  }

  #failed(code: string): void {
    this.#note(this.#client.name, 'receives', code)
    this.error ??= code
    this.#interrupted.resolve(false)
  }

  #ended(): void {
    if (!this.isClosed) this.#note(this.#client.name, 'is disconnected')
    this.isClosed = true
    this.#interrupted.resolve(false)
    this.#closed.resolve()
  }
}

/** Runs an operator's action on a connection of its own. Throws if it fails. */
export async function withChannel(
  node: number,
  note: Note,
  action: (channel: Channel) => Promise<unknown>,
): Promise<void> {
  const session = new Session({ name: 'operator', protocol: 'amqp', node, user: 'guest' }, connectAmqp, note)
  const isDone = await session.attempt(({ channel }) => action(channel))
  if (!isDone) throw new Error(`the operator's request to node ${node} failed: ${session.error ?? 'disconnected'}`)
  await session.close()
}
