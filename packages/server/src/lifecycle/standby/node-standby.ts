/** Connects the package `standby` to this node's broker, listeners and salvager. */
import type { LocalMember, MetadataService } from '@warren/cluster'
import { type Clock, type Disk, errorMessage, type Log, type QueueUid, type Timer, type Timers } from '@warren/kernel'
import type { Salvager } from '@warren/salvage'
import type { Broker } from '@warren/session'
import { type PausableClients, type Readiness, Standby } from '@warren/standby'
import { awaitPromotedQueues } from './promoted-queues.ts'

const OPEN_AGAIN_MS = 1000
const CLOSE_TEXT = 'the cluster is switching over to its other site'

interface NodeStandbyOptions {
  readonly self: LocalMember
  readonly metadata: MetadataService
  readonly broker: Broker
  readonly salvager: Salvager
  readonly fence: { isInputHeld: boolean }
  readonly clientListeners: {
    open(closure: 'switchover'): Promise<void>
    close(closure: 'switchover'): void
    readonly protocols: readonly string[]
    probe(): Promise<readonly string[]>
  }
  readonly disk: Disk
  readonly clock: Clock
  readonly timers: Timers
  readonly log: Log
}

export async function startStandby(options: NodeStandbyOptions): Promise<Standby> {
  const { self, metadata, broker, salvager, disk, clock, timers, log } = options
  const { scheduler } = broker.turn
  const standby = await Standby.start({
    self: self.id,
    incarnation: self.incarnation,
    isStandby: metadata.isStandby,
    cluster: metadata,
    disk,
    clock,
    timers,
    log: log.scope('cluster'),
    sources: [broker.directory.standby.feeds, broker.directory.streams.standby],
    stores: [broker.directory.standby, broker.directory.streams],
    clients: new NodeClients(options),
    readiness: () => readiness(options),
    isSalvaging: watchSalvage(salvager),
    messageCount: (uid) => messageCount(broker, metadata, uid),
    nextSlice: () => scheduler.nextSlice(scheduler.broker),
  })
  await awaitPromotedQueues(metadata, options)
  return standby
}

async function readiness({ metadata, broker, clientListeners }: NodeStandbyOptions): Promise<Readiness> {
  const { hasDiskAlarm, hasMemoryAlarm } = broker.directory.standby.replicas.capacity.resources()
  const problems = metadata.isStandby ? await clientListeners.probe() : []
  return { protocols: clientListeners.protocols, problems, hasAlarm: hasDiskAlarm || hasMemoryAlarm }
}

/**
 * Files are added only at a start. Once all that remain are kept for an operator, they are no longer listed, because a
 * site that has lost to a promotion may keep one for each queue for days.
 */
function watchSalvage(salvager: Salvager): () => boolean {
  let mayRepublish = true
  return () => {
    if (!mayRepublish) return false

    const states = salvager.facts().map(({ state }) => state)
    mayRepublish = states.some((state) => state !== 'kept')
    return states.includes('publishing')
  }
}

function messageCount({ directory }: Broker, { current: metadata }: MetadataService, uid: QueueUid): number {
  const record = metadata.queueByUid(uid)
  if (record === undefined || directory.isIdle(record)) return 0

  const statistics = directory.observe(uid)?.numbers()
  if (statistics === undefined) return 0
  const { messagesReady, messagesUnacknowledged, messagesDelayed = 0, messagesDeadLettered = 0 } = statistics
  return messagesReady + messagesUnacknowledged + messagesDelayed + messagesDeadLettered
}

class NodeClients implements PausableClients {
  readonly #options: NodeStandbyOptions
  #retry: Timer | undefined = undefined

  constructor(options: NodeStandbyOptions) {
    this.#options = options
  }

  get connectionCount(): number {
    return this.#options.broker.connectionCount
  }

  stopInput(): void {
    const { broker, clientListeners, fence } = this.#options
    this.#retry?.cancel()
    clientListeners.close('switchover')
    broker.refuseConnections(CLOSE_TEXT)
    fence.isInputHeld = true
  }

  hasUnconfirmed(): boolean {
    for (const { messagesUnconfirmed } of this.#options.broker.eachChannel()) if (messagesUnconfirmed > 0) return true
    return false
  }

  close(): void {
    const { broker, fence } = this.#options
    broker.closeConnections(CLOSE_TEXT, 'maintenance')
    fence.isInputHeld = false // A closing connection reads only its client's response.
  }

  seal(): void {
    const { broker } = this.#options
    broker.destroyConnections()
    broker.refuseConfirms(true, 'switchover')
  }

  resume(): void {
    const { broker, fence } = this.#options
    fence.isInputHeld = false
    broker.refuseConfirms(false, 'switchover')
    broker.refuseConnections(undefined)
    void this.#openListeners()
  }

  async #openListeners(): Promise<void> {
    const { broker, clientListeners, timers, log } = this.#options
    if (broker.isStopped || broker.connectionRefusal !== undefined) return
    try {
      await clientListeners.open('switchover')
    } catch (error) {
      log.error('client listeners not reopened: retrying', { reason: errorMessage(error) })
      this.#retry = timers.after(OPEN_AGAIN_MS, () => void this.#openListeners())
    }
  }
}
