/** The applications that use one site during one of its tenures. They connect to any of its nodes that accepts them. */
import { EMPTY_TABLE } from '@warren/codec'
import { present, type QueueName, type VhostName } from '@warren/kernel'
import type { SimBroker } from '../../cluster/sim-broker.ts'
import { VHOST } from '../../combined/queue-plan.ts'
import { CROWD_SIZE } from '../../commits/group-counts.ts'
import type { Root } from '../checks/work-ledger.ts'
import type { Tenure } from '../scenario/site-history.ts'
import {
  DEDUPLICATED,
  drawCrowdRoute,
  drawRoute,
  drawTransientRoute,
  STREAMS,
  WORK_QUEUES,
  type WorkQueue,
} from '../scenario/work-plan.ts'
import type { ClientContext } from './client-context.ts'
import type { MqttClients } from './mqtt-clients.ts'
import { WorkConnection } from './work-connection.ts'
import { type Consumer, queryPosition, startConsumer, startTail } from './workers.ts'

/** The queue that is declared and deleted in turn. No work passes through it. */
const SCRATCH_QUEUE = 'scratch' as QueueName

export class SiteClients {
  readonly #tenure: Tenure
  readonly #context: ClientContext
  readonly #mqtt: MqttClients
  /** The roots that begin in the deduplicating queue, which any site may be sent again. */
  readonly #repeatable: Root[]
  readonly #publishers = new Map<VhostName, WorkConnection>()
  readonly #consumers = new Map<WorkQueue, Consumer>()
  readonly #tails = new Map<WorkQueue, { consumer: Consumer | undefined; nextOffset: number }>()
  /** The activity for which the consumers were started. */
  #activity: ClientContext['activity'] = 'none'

  constructor(tenure: Tenure, context: ClientContext, mqtt: MqttClients, repeatable: Root[]) {
    this.#tenure = tenure
    this.#context = context
    this.#mqtt = mqtt
    this.#repeatable = repeatable
    for (const stream of STREAMS) this.#tails.set(stream, { consumer: undefined, nextOffset: 0 })
  }

  /** `hosts` are the site's nodes that take requests now. There is at least one. */
  act(hosts: readonly SimBroker[]): void {
    const { world, history, activity, rate } = this.#context
    const isReplaced = this.#tenure !== history.current
    if (activity === 'audit' && isReplaced) return // An audit finds what the promoted site has, without the old one.

    const anyHost = (): SimBroker => world.pick(hosts) as SimBroker // Not empty.
    if (activity !== this.#activity) for (const consumer of this.#consumers.values()) consumer.leave()
    this.#activity = activity

    if (activity !== 'audit' && rate === 'low' && world.chance(0.85)) return
    if (activity === 'work' || activity === 'audit') this.#runConsumers(anyHost)
    if (activity === 'work' || activity === 'backlog') this.#publishRoots(anyHost)
    if (activity === 'work' && world.chance(0.3)) this.#publishForCrowd(anyHost)
    if (activity === 'work' && world.chance(0.03)) this.#declareOrDelete(anyHost())
    this.#mqtt.act(this.#tenure, anyHost())
  }

  #runConsumers(anyHost: () => SimBroker): void {
    const { world, activity, rate } = this.#context
    const isAudit = activity === 'audit'
    for (const queue of WORK_QUEUES) {
      const consumer = this.#consumers.get(queue)
      // A queue that stays without a consumer for a while falls asleep.
      const isWanted =
        isAudit ||
        queue.consumption === 'crowd' ||
        (queue.consumption !== 'sink' && (rate === 'burst' || world.chance(0.2)))
      if (consumer?.isClosed === false) {
        if (!isAudit && world.chance(0.01)) consumer.leave()
      } else if (isWanted) this.#consumers.set(queue, startConsumer(anyHost(), queue, this.#context))
    }

    for (const [stream, tail] of this.#tails) {
      if (world.chance(0.1)) queryPosition(anyHost(), stream, this.#context)
      if (tail.consumer?.isClosed === false) continue
      tail.consumer = startTail(anyHost(), stream, tail.nextOffset, this.#context, (offset) => {
        tail.nextOffset = offset + 1
      })
    }
  }

  #publishRoots(anyHost: () => SimBroker): void {
    const { world, activity, rate } = this.#context
    for (let left = activity === 'backlog' || rate === 'burst' || world.chance(0.05) ? 6 : 1; left > 0; left -= 1) {
      const root = this.#drawRoot()
      const [hop] = root.route
      if (hop !== undefined) this.#publisherFor(hop.queue.vhost, anyHost).publish(root, hop)
    }
  }

  #publishForCrowd(anyHost: () => SimBroker): void {
    const { world, ledger } = this.#context
    const route = drawCrowdRoute(world)
    const hop = present(route[0], 'a route has a first queue')
    for (let left = CROWD_SIZE; left > 0; left -= 1)
      this.#publisherFor(hop.queue.vhost, anyHost).publish(ledger.addRoot(route, true), hop)
  }

  #drawRoot(): Root {
    const { world, ledger } = this.#context
    const repeated = world.chance(0.1) ? world.pick(this.#repeatable) : undefined
    if (repeated !== undefined) return repeated
    if (world.chance(0.1)) return ledger.addRoot(drawTransientRoute(world), false)

    const root = ledger.addRoot(drawRoute(world), true)
    if (root.route[0]?.queue === DEDUPLICATED) this.#repeatable.push(root)
    return root
  }

  #publisherFor(vhost: VhostName, anyHost: () => SimBroker): WorkConnection {
    const known = this.#publishers.get(vhost)
    if (known?.isClosed === false && known.host.takesRequests && !known.host.process.isStopped) return known
    const publisher = new WorkConnection(anyHost(), vhost, 'confirms', this.#context)
    this.#publishers.set(vhost, publisher)
    return publisher
  }

  /** Each new queue also needs a standby replica, in whatever state the standby site is. */
  #declareOrDelete(host: SimBroker): void {
    const queue = { vhost: VHOST, name: SCRATCH_QUEUE }
    const flags = { durable: true, autoDelete: false, exclusive: false, serverNamed: false }
    const command =
      host.metadata().queue(VHOST, SCRATCH_QUEUE) === undefined
        ? ({ kind: 'declareQueue', ...queue, ...flags, arguments: EMPTY_TABLE, leader: host.id, mirrors: [] } as const)
        : ({ kind: 'deleteQueue', ...queue, force: true } as const)
    const request = this.#context.answers.sent(`${command.kind} on ${host.id}`, this.#tenure)
    host.service.propose(command, (outcome) => {
      request.outcome = outcome.ok || outcome.error.kind !== 'unavailable' ? 'confirmed' : 'refused'
    })
  }
}
