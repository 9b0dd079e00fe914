/**
 * A queue with a backlog, a publisher that stays, and a service whose instance is replaced. They go through one wait with
 * any combination of second events (SIM-WAIT-1 to SIM-WAIT-3). Only the successor acknowledges messages.
 */
import { present } from '@warren/kernel'
import { LIMITS_NAME, VHOST_LIMITS } from '@warren/model'
import type { RecoveringClient } from '../../clients/recovering-client.ts'
import { deliveryProblems } from './delivery-problems.ts'
import { QUEUE, type WaitCause, type WaitSite } from './wait-causes.ts'
import { RECOVERY_MS_MAX, type WaitVhost } from './wait-vhost.ts'

/** A closed connection is examined once a second. */
const RELEASE_MS_MAX = 3_000
const EVENT_GAP_MS_MAX = 200
/** On either side of the time in which a node that has crashed is declared down. */
const DOWNTIME_MS_MAX = 2_500
/** The instance holds the first of these if it consumes, so that one is requeued. */
const [HELD, BACKLOG] = ['held', ['backlog 1', 'backlog 2', 'backlog 3']]
const WAITING = ['waiting 1', 'waiting 2', 'waiting 3']
const LAST = ['last 1', 'last 2']

type SecondEvents = Readonly<Record<'limitReached' | 'clientLeaves' | 'nodeRestarts' | 'successorArrives', boolean>>

/** Returns the number of second events. */
export async function checkQueueWait(vhost: WaitVhost, cause: WaitCause): Promise<number> {
  const { world } = vhost
  const site = chooseSite(vhost)
  const isRemote = site.leader !== site.home
  if (cause.isOutage && !isRemote) return 0

  const clientLeaves = world.chance(0.8)
  const events = {
    limitReached: world.chance(0.6),
    clientLeaves,
    nodeRestarts: isRemote && world.chance(cause.isOutage ? 0.5 : 0.2),
    successorArrives: clientLeaves && !cause.isOutage && world.chance(0.8),
  }
  world.note('wait', vhost.name, JSON.stringify(events))
  await new QueueWaitProbe(site, cause, events).run()
  return Object.values(events).filter(Boolean).length
}

/** The queue's node may fail, so the others must keep their Raft leader and their majority, and must not pause. */
function chooseSite(vhost: WaitVhost): WaitSite {
  const { world, cluster, nodes } = vhost
  const home = vhost.pickNode()
  const hasSpareVoter = present(home.service).status().voters.length >= 3
  const spare = nodes
    .filter(({ group }) => !group.some((node) => node === home || node.service?.isLeader === true))
    .filter((node) => !cluster.pausesWithout(node))
  return { vhost, home, leader: (hasSpareVoter ? world.pick(spare) : undefined) ?? home }
}

class QueueWaitProbe {
  readonly #site: WaitSite
  readonly #cause: WaitCause
  readonly #events: SecondEvents
  readonly #received: string[] = []
  /** An instance whose subscription has ended with the queue's node may still be reconnecting when it leaves. */
  #hasPublishedLast = false

  constructor(site: WaitSite, cause: WaitCause, events: SecondEvents) {
    this.#site = site
    this.#cause = cause
    this.#events = events
  }

  async run(): Promise<void> {
    const { vhost, home } = this.#site
    const { world, cluster } = vhost
    const [cause, events] = [this.#cause, this.#events]
    // An exclusive successor is refused until its predecessor has left.
    cluster.choices.choose(vhost.name, 'invalidRequest')
    await this.#fillQueue()
    const isConsuming = cause.holdsPublishes && (cause.isOutage || world.chance(0.3))
    const publisher = vhost.connect(home, {})
    const instance = vhost.connect(home, { setUp: (client) => isConsuming && subscribe(client, 1) })
    await vhost.expect('the clients are connected', () => publisher.isReady && instance.isReady)
    if (events.limitReached) await this.#limitConnections(2)

    const endCause = await cause.begin(this.#site)
    if (cause.holdsPublishes) for (const body of WAITING) publisher.publish(QUEUE, body, true)
    await cluster.pass(world.between(1, EVENT_GAP_MS_MAX))
    if (events.clientLeaves) await this.#leave(instance)
    if (events.nodeRestarts) await this.#restartLeader()
    const early = events.successorArrives ? await this.#startSuccessor() : undefined
    endCause()

    await this.#awaitRecovery()
    if (!events.clientLeaves) await this.#leave(instance)
    const successor = early ?? (await this.#startSuccessor())
    await cluster.eventually(RECOVERY_MS_MAX, () => this.#problems())
    for (const client of [publisher, successor]) client.stop()
  }

  async #fillQueue(): Promise<void> {
    const { vhost, leader } = this.#site
    await vhost.cluster.commit([{ ...vhost.declaration(QUEUE), leader: leader.id }])
    let isConfirmed = false
    const filler = vhost.connect(leader, {
      setUp: (client) => {
        client.request({ kind: 'confirm.select', noWait: false })
        for (const body of [HELD, ...BACKLOG]) client.publish(QUEUE, body)
      },
      confirmed: ({ kind, deliveryTag }) => {
        isConfirmed ||= kind === 'basic.ack' && deliveryTag > BACKLOG.length
      },
    })
    await vhost.expect('the backlog is confirmed', () => isConfirmed)
    filler.stop()
  }

  #limitConnections(max: number): Promise<void> {
    const { cluster, name: vhost } = this.#site.vhost
    cluster.choices.choose(vhost, 'countLimit')
    const value = JSON.stringify({ 'max-connections': max })
    return cluster.commit([{ kind: 'setParameter', component: VHOST_LIMITS, vhost, name: LIMITS_NAME, value }])
  }

  /** The instance publishes, closes, and exits without waiting for the response. */
  async #leave(instance: RecoveringClient): Promise<void> {
    const { world, cluster } = this.#site.vhost
    this.#hasPublishedLast = this.#cause.holdsPublishes && instance.isReady
    if (this.#hasPublishedLast) for (const body of LAST) instance.publish(QUEUE, body, true)
    instance.close()
    await cluster.pass(world.between(EVENT_GAP_MS_MAX / 2, EVENT_GAP_MS_MAX))
    instance.stop()
  }

  async #restartLeader(): Promise<void> {
    const { vhost, leader } = this.#site
    leader.crash()
    await vhost.cluster.pass(vhost.world.between(1, DOWNTIME_MS_MAX))
    leader.start()
    await this.#awaitRecovery()
  }

  #awaitRecovery(): Promise<void> {
    const { vhost, home } = this.#site
    const isAvailable = (): boolean => {
      const queue = home.metadata?.queue(vhost.name, QUEUE)
      return queue === undefined || home.application?.directory.get(queue).takesPublishes === true
    }
    return vhost.cluster.poll(
      'the queue is available',
      RECOVERY_MS_MAX,
      () => vhost.cluster.areServing(vhost.members) && isAvailable(),
    )
  }

  async #startSuccessor(): Promise<RecoveringClient> {
    const { vhost, home } = this.#site
    const successor = vhost.connect(vhost.world.chance(0.5) ? home : vhost.pickNode(), {
      setUp: (client) => subscribe(client, 0),
      delivered: (body, acknowledge) => {
        this.#received.push(body)
        acknowledge()
      },
    })
    await vhost.cluster.until(
      `SIM-WAIT-1: the successor is served (${vhost.name})`,
      RELEASE_MS_MAX,
      () => successor.isReady,
    )
    return successor
  }

  #problems(): readonly string[] {
    const { holdsPublishes } = this.#cause
    const received = this.#received
    return [
      ...deliveryProblems([HELD], received, () => true),
      ...deliveryProblems(BACKLOG, received, () => true),
      ...deliveryProblems(WAITING, received, () => holdsPublishes),
      ...deliveryProblems(LAST, received, () => this.#hasPublishedLast),
    ].map((problem) => `${problem} (${this.#site.vhost.name})`)
  }
}

function subscribe(client: RecoveringClient, prefetch: number): void {
  client.setPrefetch(prefetch)
  client.consume(QUEUE, { exclusive: true })
}
