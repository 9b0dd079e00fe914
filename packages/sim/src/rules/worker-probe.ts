/** Workers that stay subscribed, each to a queue of its own on any node (SIM-SERVED-1 to SIM-SERVED-3). */
import { type PlainTable, plainToTable } from '@warren/codec'
import { present } from '@warren/kernel'
import type { Dialect } from '../clients/dialect.ts'
import { DIALECTS } from '../clients/dialects.ts'
import { RawConsumer } from '../clients/raw-consumer.ts'
import type { RecoveringClient } from '../clients/recovering-client.ts'
import type { ProbeVhost } from './probe-vhost.ts'

const JOB_GAP_MS_MAX = 300
/** Long enough that many faults find a worker with an unacknowledged job. */
const WORK_MS_MAX = 1_500
const LAST_JOB = 'last job'

interface WorkerKind {
  readonly name: string
  readonly queueArguments?: PlainTable
  readonly autoDelete?: boolean
  readonly exclusive?: boolean
  /** The default is AMQP 0-9-1. MQTT cannot end a subscription without closing its connection. */
  readonly dialect?: Dialect
}

const KINDS: readonly WorkerKind[] = [
  { name: 'classic' },
  { name: 'auto-delete', autoDelete: true },
  { name: 'exclusive-consumer', exclusive: true },
  { name: 'single-active', queueArguments: { 'x-single-active-consumer': true } },
  { name: 'quorum', queueArguments: { 'x-queue-type': 'quorum' } },
  { name: 'stream', queueArguments: { 'x-queue-type': 'stream' } },
  { name: 'stomp', dialect: DIALECTS.stomp },
  { name: 'amqp10', dialect: DIALECTS.amqp10 },
  { name: 'stream-protocol', queueArguments: { 'x-queue-type': 'stream' }, dialect: DIALECTS.stream },
]

interface Worker {
  readonly queue: string
  readonly client: RecoveringClient | RawConsumer
}

export class WorkerProbe {
  jobs = 0
  readonly #vhost: ProbeVhost
  readonly #workers: Worker[] = []
  readonly #publisher: RecoveringClient
  /** The queues whose workers have received the last job. */
  readonly #served = new Set<string>()
  #isFinishing = false

  private constructor(vhost: ProbeVhost) {
    this.#vhost = vhost
    this.#publisher = vhost.connect(vhost.pickNode())
  }

  static async start(vhost: ProbeVhost, count: number): Promise<WorkerProbe> {
    const first = vhost.world.random.below(KINDS.length)
    const plans = Array.from({ length: count }, (_, number) => {
      const kind = present(KINDS[(first + number) % KINDS.length])
      return { ...kind, name: `${kind.name}-${number}` }
    })
    await vhost.cluster.commit(
      plans.map(({ name, queueArguments, autoDelete }) => vhost.declaration(name, queueArguments, autoDelete)),
    )

    // After a fault, an exclusive consumer is refused until the leader has removed the one of its former connection.
    vhost.cluster.choices.choose(vhost.name, 'invalidRequest')
    const probe = new WorkerProbe(vhost)
    for (const plan of plans) {
      if (plan.dialect === undefined) probe.#addWorker(plan)
      else probe.#addRawWorker(plan.name, plan.dialect)
    }
    await vhost.expect('SIM-SERVED-2: the workers have subscribed', () =>
      probe.#workers.every(({ client }) => client.isReady),
    )
    return probe
  }

  /** Publishes jobs until `finish`. The cluster must have one history. */
  beginJobs(): void {
    const { world, cluster } = this.#vhost
    cluster.metadata.onCommitted((_command, events) => {
      for (const event of events) if (event.kind === 'queueDeleted') this.#checkDeletion(event.queue.name)
    })
    const publish = (): void => this.#publisher.publish(present(world.pick(this.#workers)).queue, 'job')
    world.repeat(JOB_GAP_MS_MAX, () => this.#isFinishing, publish)
  }

  /** As `finish`, after the data lanes between the workers and their queues have broken. */
  async finishAfterLaneBreak(): Promise<void> {
    const before = this.#workers.map(({ queue }) => present(this.#vhost.queue(queue)))
    for (const { queue, client } of this.#workers) {
      const leader = this.#vhost.queue(queue)?.leader ?? client.node.id
      if (leader !== client.node.id) this.#vhost.cluster.fabric.break(leader, client.node.id)
    }
    await this.finish()

    for (const { name, uid } of before)
      if (this.#vhost.queue(name)?.uid !== uid)
        this.#vhost.world.fail(`SIM-SERVED-3: a broken lane has deleted ${name}`)
  }

  /** Checks that every worker receives a new job, and stops the workers. */
  async finish(): Promise<void> {
    this.#isFinishing = true
    this.#publishLastJobs()
    for (const { queue, client } of this.#workers)
      await this.#vhost.expect(`SIM-SERVED-2: the worker of ${queue} on ${client.node.id} is served`, () =>
        this.#served.has(queue),
      )
    for (const { client } of this.#workers) client.stop()
    this.#publisher.stop()
  }

  #checkDeletion(name: string): void {
    const { world, cluster } = this.#vhost
    const client = this.#workers.find(({ queue }) => queue === name)?.client
    // The deletion that the end of an earlier connection causes may follow the next subscription.
    if (client?.connections !== 1 || !client.isOpen || !client.node.isServing) return
    const member = cluster.metadata.committed.member(client.node.id)
    if (member?.running === true || member?.mayReturn === true)
      world.fail(`SIM-SERVED-3: ${name} was deleted although its consumer on ${member.id} has not left`)
  }

  /** Repeats them, because a worker that is still recovering may have no queue yet, or start at a stream's end. */
  #publishLastJobs(): void {
    const waiting = this.#workers.filter(({ queue }) => !this.#served.has(queue))
    for (const { queue } of waiting) this.#publisher.publish(queue, LAST_JOB)
    if (waiting.length > 0) this.#vhost.world.schedule(JOB_GAP_MS_MAX, () => this.#publishLastJobs())
  }

  #addRawWorker(queue: string, dialect: Dialect): void {
    const { world, name } = this.#vhost
    const login = { clientId: queue, user: name, vhost: name, topic: queue }
    const client = new RawConsumer(world, this.#vhost.pickNode(), dialect, login, (output) => {
      if (output.includes(LAST_JOB)) this.#served.add(queue)
    })
    this.#workers.push({ queue, client })
  }

  #addWorker({ name: queue, queueArguments = {}, autoDelete = false, exclusive = false }: WorkerKind): void {
    const { world } = this.#vhost
    const client: RecoveringClient = this.#vhost.connect(this.#vhost.pickNode(), {
      setUp: () => {
        client.declare(queue, { durable: true, autoDelete, arguments: plainToTable(queueArguments) })
        client.setPrefetch(1)
        client.consume(queue, { exclusive })
      },
      delivered: (body, acknowledge) => {
        this.jobs += 1
        if (body === LAST_JOB) this.#served.add(queue)
        world.schedule(this.#isFinishing ? 0 : world.between(0, WORK_MS_MAX), acknowledge)
      },
    })
    this.#workers.push({ queue, client })
  }
}
