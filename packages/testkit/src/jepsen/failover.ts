// Measures failover on two nodes with mirrored queues: how long clients of the survivor cannot enqueue or dequeue after
// the other node was killed, or vanished without closing its sockets.
import { type ClientNode, pause, type Session } from '../chaos/chaos-clients.ts'
import { until } from '../nodes/index.ts'
import type { ClusterUnderTest } from './cluster-under-test.ts'
import { type System, startUnderTest } from './jepsen-rounds.ts'
import { answered, closeSession, openSession } from './workloads/timed-session.ts'

export const FAILURES = ['kill', 'vanish'] as const
export type Failure = (typeof FAILURES)[number]

const QUEUE = 'failover'
/** Twice the resolution of the measurement. */
const ENQUEUE_EVERY_MS = 5
const AGAIN_MS = 60_000
const IN_SYNC_MS = 90_000
const REST_MS = 700
const VANISH_ONE_IN = 2
const ASK_EVERY_MS = 300

export interface Failover {
  readonly system: System
  readonly failure: Failure
  /** The node that failed led the queue. */
  readonly wasLeader: boolean
  /** From the failure to the first confirm of a message published after it. */
  readonly enqueueMs: number
  /** From the failure to the first delivery of a message published after it. */
  readonly dequeueMs: number
}

interface FailoverOptions {
  readonly system: System
  /** The number of kills. Nodes vanish half as often, because each time the failure detector has to time out. */
  readonly times: number
  readonly ticktimeSeconds: number
  readonly onFailover?: (failover: Failover) => void
}

/** Starts and closes its own cluster. Each node fails twice in a row: as the queue's leader, and then as its mirror. */
export async function measureFailover(options: FailoverOptions): Promise<Failover[]> {
  const { system, times, ticktimeSeconds, onFailover } = options
  // Each system runs with its default partition handling, which is `ignore` for RabbitMQ.
  const mode = system === 'warren' ? 'auto' : 'ignore'
  const cluster = await startUnderTest(system, { mode, nodes: 2, ticktimeSeconds })
  const failovers: Failover[] = []
  try {
    await cluster.mirror(QUEUE)
    const session = await openSession(cluster.node(1))
    await session.channel.assertQueue(QUEUE, { durable: true })
    await closeSession(session)
    for (const failure of FAILURES) {
      const count = failure === 'vanish' ? Math.ceil(times / VANISH_ONE_IN) : times
      for (let i = 0; i < count; i += 1) {
        const each = { system, ...(await failOver(cluster, failure, (Math.floor(i / 2) % 2) + 1)) }
        failovers.push(each)
        onFailover?.(each)
      }
    }
  } finally {
    await cluster.close()
  }
  return failovers
}

async function failOver(
  cluster: ClusterUnderTest,
  failure: Failure,
  victim: number,
): Promise<Omit<Failover, 'system'>> {
  const leader = await inSync(cluster)
  if (failure === 'vanish') await cluster.setTieBreaker?.(3 - victim)
  const watch = new FailoverClients(cluster.node(3 - victim))
  try {
    await watch.start()
    await pause(REST_MS)
    const failedMs = performance.now()
    if (failure === 'vanish') {
      await cluster.unplug(victim)
    }
    watch.failedMs = failedMs
    await cluster.node(victim).kill()
    await until('the survivor serves', () => watch.enqueuedMs > 0 && watch.dequeuedMs > 0, AGAIN_MS)
    const wasLeader = leader === cluster.node(victim).name
    return { failure, wasLeader, enqueueMs: watch.enqueuedMs - failedMs, dequeueMs: watch.dequeuedMs - failedMs }
  } finally {
    await watch.stop()
    if (failure === 'vanish') await cluster.plug(victim)
    cluster.start(victim)
  }
}

/** Waits until both nodes run and the mirror is in sync. Returns the leader's name. */
async function inSync(cluster: ClusterUnderTest): Promise<string> {
  const deadlineMs = performance.now() + IN_SYNC_MS
  while (performance.now() < deadlineMs) {
    if ((await cluster.whyNotWhole()) === undefined) {
      const places = await cluster.places(QUEUE)
      if (places?.inSync.length === 1) return places.leader
    }
    await pause(ASK_EVERY_MS)
  }
  throw new Error(`not within ${IN_SYNC_MS} ms: ${(await cluster.whyNotWhole()) ?? 'the mirror is in sync'}`)
}

/** A publisher and a consumer on one connection. Both restart when it breaks. */
class FailoverClients {
  failedMs = Number.POSITIVE_INFINITY
  /** The first success of a message published after the failure, or 0 until then. */
  enqueuedMs = 0
  dequeuedMs = 0
  readonly #node: ClientNode
  #session: Session | undefined = undefined
  #isStopping = false
  #run: Promise<void> = Promise.resolve()

  constructor(node: ClientNode) {
    this.#node = node
  }

  /** Resolves once messages go through. */
  async start(): Promise<void> {
    this.failedMs = performance.now()
    this.#run = this.#lives()
    await until('messages go through', () => this.enqueuedMs > 0 && this.dequeuedMs > 0, AGAIN_MS)
    this.failedMs = Number.POSITIVE_INFINITY
    this.enqueuedMs = 0
    this.dequeuedMs = 0
  }

  async stop(): Promise<void> {
    this.#isStopping = true
    await this.#run
    if (this.#session !== undefined) await closeSession(this.#session)
  }

  async #lives(): Promise<void> {
    while (!this.#isStopping) {
      try {
        this.#session = await openSession(this.#node)
        await this.#live(this.#session)
      } catch {
        await pause(ENQUEUE_EVERY_MS)
      }
    }
  }

  async #live(session: Session): Promise<void> {
    const { channel } = session
    let isActive = true
    const consumed = channel.consume(
      QUEUE,
      (raw) => {
        if (raw === null) isActive = false
        else if (Number(raw.content.toString()) > this.failedMs && this.dequeuedMs === 0)
          this.dequeuedMs = performance.now()
      },
      { noAck: true },
    )
    await answered('basic.consume', session, consumed)
    while (isActive && !session.isBroken && !this.#isStopping) {
      const sentMs = performance.now()
      const confirmed = (error: unknown): void => {
        const isConfirmed = error === null || error === undefined
        if (isConfirmed && sentMs > this.failedMs && this.enqueuedMs === 0) this.enqueuedMs = performance.now()
      }
      const body = Buffer.from(String(sentMs))
      session.try((open) => open.sendToQueue(QUEUE, body, { persistent: true, mandatory: true }, confirmed))
      await pause(ENQUEUE_EVERY_MS)
    }
    session.tearOff()
  }
}
