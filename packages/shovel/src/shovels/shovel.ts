/** A shovel on the node that runs it. After a failure it restarts once its reconnect delay has passed. */
import type { Timer } from '@warren/kernel'
import { Rotation } from '../amqp10/rotation.ts'
import type { BacklogProblem } from '../backlog/backlog-queue.ts'
import type { ShovelIdentity } from '../backlog/shovel-backlog.ts'
import type { StreamPosition } from '../carrying/stream-cursor.ts'
import type { Tally } from '../carrying/tally.ts'
import type { ShovelSettings } from '../parameters/shovel-parameter.ts'
import { type LinkParts, RecurringRun } from './recurring-run.ts'
import type { WantedBacklog } from './shovel-ends.ts'
import { COUNT_MS, POSITION_MS, type Progress, ReleasedPosition, type WatchRelease } from './shovel-progress.ts'
import { type Past, ShovelRun } from './shovel-run.ts'
import { needsPosition } from './stream-start.ts'

/** The addresses of the source and the destination. */
interface Ends {
  readonly source: string
  readonly destination: string
}

interface ShovelOwner {
  /** Keeps counting across runs. */
  readonly tally: Tally
  /** Replaces the stored position at the first start. */
  readonly position?: StreamPosition | undefined
  readonly watchRelease?: WatchRelease | undefined
  stored(): Progress
  backlog(): Promise<WantedBacklog | undefined>
  isLocalQueue(vhost: string, name: string): boolean
  /** False for a static shovel on a node that has no file for positions. */
  readonly canStore: boolean
  /** Called at the times of SHOVEL-7, also after `stop`. Calls `settled` when the write has succeeded or failed. */
  progressed(progress: Progress, settled: () => void): void
  /** Called when the shovel has moved all the messages that it was meant to. */
  done(): void
}

export class Shovel {
  readonly #identity: ShovelIdentity
  readonly #settings: ShovelSettings
  readonly #life: RecurringRun<Ends, ShovelRun>
  readonly #owner: ShovelOwner
  readonly #released: ReleasedPosition
  #past: Progress & Pick<Past, 'rotation' | 'isQueue'>
  #countTimer: Timer | undefined
  #backlog: Pick<ShovelStatus, 'hasBacklog' | 'backlogProblem'> = {}
  /** Set while a stopped run waits for its last confirms, which the next run must not count again. */
  #afterStop: 'restart' | 'end' | undefined

  constructor(identity: ShovelIdentity, settings: ShovelSettings, parts: LinkParts, owner: ShovelOwner) {
    const { tally, done } = owner
    this.#owner = owner
    this.#released = new ReleasedPosition(owner.watchRelease)
    this.#identity = identity
    this.#settings = settings
    const stored = owner.stored()
    const rotation = settings.keepsProtocol?.inspects === true ? new Rotation() : undefined
    this.#past = { ...stored, stream: owner.position ?? stored.stream, rotation }
    tally.source.restart()
    const { timers, clock, log } = parts
    const { reconnectMs: pauseMs } = settings
    this.#life = new RecurringRun<Ends, ShovelRun>({
      timers,
      clock,
      pauseMs,
      failed: (reason, retryInMs) => log.warn('shovel failed', { ...identity, reason, retryInMs }),
      begin: ({ recovery, running, waiting, interrupted }) =>
        new ShovelRun(identity, settings, { ...this.#past, recovery, tally }, parts, {
          stored: owner.stored,
          backlog: owner.backlog,
          backlogOpened: (problem) => this.#backlogOpened(problem, parts),
          isLocalQueue: owner.isLocalQueue,
          ensureStored: async (progress) => {
            const isMissing = (): boolean => owner.canStore && !owner.stored().stream
            if (isMissing()) await new Promise<void>((resolve) => owner.progressed(progress, resolve))
            return !isMissing()
          },
          running: (source, destination) => {
            log.info('shovel started', { ...identity, source, destination })
            running({ source, destination })
            this.#report()
          },
          stopped: (atStop) => {
            const isRestart = this.#afterStop === 'restart'
            this.#afterStop = undefined
            this.#past = { ...this.#past, ...atStop }
            this.#report()
            if (isRestart) this.#life.restart()
          },
          waiting: (reason) => {
            log.warn('shovel blocked: the destination has not accepted a message', {
              ...identity,
              reason,
              retryInMs: pauseMs,
            })
            waiting(reason)
          },
          ended: ({ reason, ...past }) => {
            this.#past = past
            if (reason === undefined) done()
            else interrupted(reason)
          },
        }),
    })
    const isCounted = settings.source.endsAfter !== undefined
    const reportLater = (): void => {
      this.#countTimer = timers.after(isCounted ? COUNT_MS : POSITION_MS, () => {
        reportLater()
        this.#report()
      })
    }
    if (isCounted || needsPosition(settings)) reportLater()
  }

  get status(): ShovelStatus {
    const { life, run, sinceMs } = this.#life
    const { confirmed, nacked, open } = this.#owner.tally
    const ends = life.kind === 'running' ? life.facts : undefined
    return {
      ...this.#identity,
      ...this.#backlog,
      state: life.kind,
      sinceMs,
      reason: life.kind === 'terminated' ? life.reason : null,
      isBlocked: ends !== undefined && run?.isBlocked === true,
      nackedSinceMs: (ends && run?.nackedSinceMs) ?? null,
      willRetry: run !== undefined || this.#settings.reconnectMs > 0,
      traffic: { confirmed, nacked, unconfirmed: open },
      source: ends?.source ?? null,
      destination: ends?.destination ?? null,
      ...routeOf(this.#settings),
    }
  }

  get position(): StreamPosition | undefined {
    return this.#past.stream
  }

  restart(): void {
    if (this.#afterStop !== undefined) return
    const { run } = this.#life
    this.#past = { ...this.#past, ...run?.progress }
    const hasProgress = this.#past.left !== undefined || (needsPosition(this.#settings) && this.#past.isQueue !== true)
    if (run === undefined || !hasProgress) this.#life.restart()
    else {
      this.#afterStop = 'restart'
      this.#life.stop()
    }
  }

  stop(): void {
    this.#countTimer?.cancel()
    this.#past = { ...this.#past, ...this.#life.run?.progress }
    this.#report()
    this.#afterStop = 'end'
    this.#life.stop()
  }

  #backlogOpened(problem: BacklogProblem | undefined, { log }: LinkParts): void {
    if (problem !== undefined && this.#backlog.backlogProblem === undefined) {
      const fields = { ...this.#identity, reason: problem.reason }
      if (problem.isTemporary) log.warn('shovel queue refused: messages are lost while the shovel is down', fields)
      else log.warn('shovel queue arguments refused: the queue keeps its settings', fields)
    }
    this.#backlog = { hasBacklog: problem?.isTemporary !== true, ...(problem && { backlogProblem: problem }) }
  }

  #report(): void {
    const { left, stream, start } = this.#life.run?.progress ?? this.#past
    this.#owner.progressed({ left, stream, start, released: this.#released.next(stream) }, () => undefined)
  }
}

/** The status of a shovel that this node would run if it were not suspended. */
export function suspendedStatus(identity: ShovelIdentity, settings: ShovelSettings, sinceMs: number): ShovelStatus {
  const idle = {
    reason: null,
    isBlocked: false,
    nackedSinceMs: null,
    willRetry: false,
    source: null,
    destination: null,
  }
  const traffic = { confirmed: 0, nacked: 0, unconfirmed: 0 }
  return { ...identity, state: 'suspended', sinceMs, ...idle, traffic, ...routeOf(settings) }
}

function routeOf({ source: { origin }, destination: to }: ShovelSettings) {
  return {
    ...(origin.kind === 'address' ? { sourceAddress: origin.address } : {}),
    ...(to.amqp10 === undefined ? {} : { destinationAddress: to.amqp10.address }),
    sourceQueue: origin.kind === 'queue' ? origin.queue : null,
    sourceExchange: origin.kind === 'exchange' ? origin.exchange : null,
    sourceExchangeKey: origin.kind === 'exchange' ? origin.routingKey : null,
    destinationQueue: to.queue ?? null,
    destinationExchange: to.queue === undefined ? (to.exchange ?? null) : null,
    destinationExchangeKey: to.queue === undefined ? (to.routingKey ?? null) : null,
  }
}

/** The status of a shovel on this node. It is JSON, because other nodes ask for it. */
export type ShovelStatus = {
  readonly vhost: string
  readonly name: string
  readonly state: 'starting' | 'running' | 'terminated' | 'suspended'
  /** When the state last changed, in milliseconds since 1970. */
  readonly sinceMs: number
  /** Why the shovel is not running. */
  readonly reason: string | null
  /** Whether the destination has blocked the connection. */
  readonly isBlocked: boolean
  /** Since when the destination has nacked every message. */
  readonly nackedSinceMs: number | null
  /** False if a failure has stopped the shovel until it is restarted. */
  readonly willRetry: boolean
  /** The messages since the shovel started on this node. */
  readonly traffic: { readonly confirmed: number; readonly nacked: number; readonly unconfirmed: number }
  /** Whether the source kept the shovel's messages across runs, when a run last opened it. */
  readonly hasBacklog?: boolean
  readonly backlogProblem?: BacklogProblem
  /** The addresses without credentials, while the shovel runs. */
  readonly source: string | null
  readonly destination: string | null
  /** Only for a static shovel, whose addresses are not in the metadata: the other brokers, as `host:port`. */
  readonly brokers?: readonly string[]
  /** Only for an end with the protocol `amqp10`. */
  readonly sourceAddress?: string
  readonly destinationAddress?: string
  readonly sourceQueue: string | null
  readonly sourceExchange: string | null
  readonly sourceExchangeKey: string | null
  readonly destinationQueue: string | null
  readonly destinationExchange: string | null
  readonly destinationExchangeKey: string | null
}
