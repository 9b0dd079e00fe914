// Performs the steps of a script, and keeps the clients that they start.
import { assertNever } from '@warren/kernel'
import { connectAmqp } from '../clients/amqp.ts'
import type { Send } from '../clients/connection.ts'
import type { VirtualCluster } from '../machine/virtual-cluster.ts'
import type { Batch, Fact } from '../outcome.ts'
import { type Contender, isDisturbed, type Publisher, type Step, type Worker } from '../script.ts'
import { Ledger } from './ledger.ts'
import { RecoveringClient } from './recovering-client.ts'
import { REQUESTS, takeLock } from './requests.ts'
import { RunningWorker } from './running-worker.ts'
import { CONNECT, type Note, Session } from './session.ts'

type StepOf<Kind> = Extract<Step, { readonly kind: Kind }>

export class ScriptClients {
  readonly facts = new Map<string, Fact>()
  readonly ledger = new Ledger()
  readonly workers: RunningWorker[] = []
  readonly recovering = new Map<Worker | Publisher | Contender, RecoveringClient>()
  /** When the cluster confirmed the revocation. */
  revokedAtMs: number | undefined = undefined
  readonly #cluster: VirtualCluster
  readonly #note: Note
  readonly #senders = new Map<Session, Send>()

  constructor(cluster: VirtualCluster, note: Note) {
    this.#cluster = cluster
    this.#note = note
  }

  /** The script does not wait for the result, because a fault or a limit can block a step. */
  async perform(step: Step, name: string): Promise<void> {
    switch (step.kind) {
      case 'work':
        return this.#work(step.client)
      case 'contend':
        return this.#contend(step.client)
      case 'connect':
        return this.#connect(step.client)
      case 'publish':
        return this.#publish({ name, publisher: step.client, phase: step.phase }, step.count)
      case 'job':
        return this.#runJob({ name, publisher: step.client, phase: step.phase }, step)
      case 'reconnect':
        return this.#reconnect(step.client, step.isOrderly)
      case 'request':
        return this.#request(step, name)
      case 'revoke':
        await this.#cluster.propose('clearPermissions', { user: 'contractor', vhost: '/' })
        this.revokedAtMs = Date.now()
        return
      default:
        return assertNever(step)
    }
  }

  #work(worker: Worker): void {
    const { queue } = worker
    const isShared = queue !== undefined && queue.type !== 'stream'
    const destination = isShared ? { name: queue.name, queue, worker: undefined } : { name: worker.name, queue, worker }
    const running = new RunningWorker(worker, destination, this.ledger, this.#note)
    this.workers.push(running)
    this.recovering.set(worker, running.client)
  }

  #contend(contender: Contender): Promise<void> {
    const client = new RecoveringClient()
    this.recovering.set(contender, client)
    return client.run(contender, connectAmqp, this.#note, ({ channel }, session) =>
      takeLock(channel, contender, () => {
        session.error ??= 'basic.cancel'
      }),
    )
  }

  #connect(publisher: Publisher): Promise<void> {
    const client = new RecoveringClient()
    this.recovering.set(publisher, client)
    return client.run(publisher, CONNECT[publisher.protocol], this.#note, async (connection, session) =>
      this.#senders.set(session, await connection.openPublisher(publisher)),
    )
  }

  async #publish(batch: Batch, count: number): Promise<void> {
    const session = this.recovering.get(batch.publisher)?.current
    const value = session === undefined ? 'disconnected' : 'connected'
    if (!isDisturbed(batch.phase)) this.facts.set(`publisher of ${batch.name}`, { kind: 'publisher', batch, value })
    if (session?.isIntact === true && !session.isAbandoned) await this.#send(batch, session, count)
  }

  /** Resolves when all messages have the answers that the publisher waits for. */
  #send(batch: Batch, session: Session, count: number): Promise<void> {
    return new Promise((resolve) => {
      let answers = 0
      const messages = this.ledger.create(batch, session, count, ({ id, answer }) => {
        this.#note(batch.publisher.name, 'has', id, 'of', batch.name, answer)
        answers += 1
        if (answers === count) resolve()
      })
      this.#senders.get(session)?.(messages)
      if (batch.publisher.mode === 'unconfirmed') resolve()
    })
  }

  async #runJob(batch: Batch, { client, count, rounds }: StepOf<'job'>): Promise<void> {
    const record = (value: string): void => void this.facts.set(`job of ${batch.name}`, { kind: 'job', batch, value })
    record('waiting')
    for (let round = 0; round < rounds; round += 1) {
      const session = new Session(client, CONNECT[client.protocol], this.#note)
      const isSent = await session.attempt(async (connection) => {
        this.#senders.set(session, await connection.openPublisher(client))
        await this.#send(batch, session, count)
      })
      await session.close()
      if (!isSent) return record(this.#senders.has(session) ? 'failed' : 'refused')
    }
    record('completed')
  }

  async #reconnect(client: Worker | Publisher, isOrderly: boolean): Promise<void> {
    const session = this.recovering.get(client)?.current
    if (session === undefined) return
    if (isOrderly) return session.close()
    session.isAbandoned = true
    this.#cluster.network.reset(client.name)
  }

  async #request({ client, request, queue, phase }: StepOf<'request'>, name: string): Promise<void> {
    const record = (value: string): void =>
      void this.facts.set(`response to ${name}`, { kind: 'response', client, request, queue, phase, value })
    record('unanswered')
    const session = new Session(client, connectAmqp, this.#note)
    const isDone = await session.attempt(({ channel }) => REQUESTS[request](channel, queue, client.name))
    record(isDone ? 'ok' : (session.error ?? 'disconnected'))
    await session.close()
  }
}
