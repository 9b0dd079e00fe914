/** Moves the selected messages of a queue, on its leader. Messages that arrive after the start are not selected. */

import { setTimeout as sleep } from 'node:timers/promises'
import { mayAccess, publishRefusal } from '@warren/auth'
import {
  forwardedFrom,
  type MessageMover,
  type MessagePeek,
  type MoveOutcome,
  type MoveTarget,
  type PeekedMessage,
  routingSource,
  TargetSelectors,
  wasUnacked,
} from '@warren/broker'
import {
  contentExchange,
  contentRoutingKey,
  type FieldTable,
  type FieldValue,
  longstr,
  readAcceptedHeaders,
  readContentHeaders,
  tableLookup,
} from '@warren/codec'
import type { ExchangeName, LogIndex, QueueName, QueueUid, UserName, VhostName } from '@warren/kernel'
import {
  delayQueueName,
  deliverAtProblem,
  headersAfterDelay,
  isDelayQueue,
  type Metadata,
  type QueueRecord,
  retainedFrom,
  routedHeaders,
  SCHEDULE_QUEUE,
} from '@warren/model'
import { matchesFilter, stringsIn } from '../messages/message-view.ts'
import { TimedSlices } from '../node/activity.ts'
import type { Job, JobFacts, JobState, MoveDestination, MoveObstacle, SkipReason } from '../node/jobs.ts'
import type { AppControl } from '../node/node-control.ts'
import type { MoveOrder } from './move-order.ts'

const INDEXES_AT_ONCE = 256
/** The polling interval while the job waits for its rate limit or for the destination. */
const PAUSE_MS = 20
/**
 * After this many consecutive refusals a queue is blocked. The job then leaves that queue's messages alone, so that they
 * neither hold up the others nor stay in the source after some of their queues have received them.
 */
const REFUSED_MAX = 20
const NAMED_QUEUES_MAX = 10

export class MoveJob implements Job {
  readonly #app: AppControl
  readonly #record: QueueRecord
  readonly #order: MoveOrder
  readonly #id: string
  readonly #startedMs = Date.now()
  /** The rate is kept by monotonic time, because a clock that is set back would stop the move. */
  readonly #pacedFromMs = performance.now()
  #endedMs: number | undefined = undefined
  #state: JobState = 'running'
  #reason: string | undefined = undefined
  #mover: MessageMover | undefined = undefined
  #isStopping = false
  #total: number
  #done = 0
  #failed = 0
  readonly #skipped: { [reason in SkipReason]?: number } = {}
  #inFlight = 0
  /** The consecutive refusals of each target queue. */
  readonly #refusals = new Map<QueueUid, number>()
  readonly #selectors = new TargetSelectors()
  #endPause: (() => void) | undefined = undefined

  constructor(app: AppControl, record: QueueRecord, order: MoveOrder, { id, total }: { id: string; total: number }) {
    this.#app = app
    this.#record = record
    this.#order = order
    this.#id = id
    this.#total = total
  }

  get facts(): JobFacts {
    const { to, isCopy, user } = this.#order
    const seconds = Math.max(1, (this.#endedMs ?? Date.now()) - this.#startedMs) / 1000
    return {
      id: this.#id,
      kind: 'move',
      vhost: this.#record.vhost,
      queue: this.#record.name,
      to,
      copy: isCopy,
      user: user ?? null,
      state: this.#state,
      reason: this.#reason ?? null,
      done: this.#done,
      failed: this.#failed,
      skipped: Object.values(this.#skipped).reduce((sum, count) => sum + count, 0),
      skipped_reasons: { ...this.#skipped },
      total: this.#total,
      rate: Math.round((this.#done / seconds) * 10) / 10,
      started: this.#startedMs,
      ended: this.#endedMs ?? null,
    }
  }

  stop(): void {
    this.#isStopping = true
  }

  /** Never rejects. */
  async run(): Promise<void> {
    try {
      await this.#moveAll()
      while (this.#inFlight > 0 && this.#isLed()) await sleep(PAUSE_MS)
      if (!this.#isLed()) this.#reason = 'the queue was deleted or its leader changed'
      else if (this.#failed > 0) this.#reason = this.#refusalText()
    } catch (error) {
      this.#reason = Error.isError(error) ? error.message : String(error)
    }
    this.#state = this.#reason !== undefined ? 'failed' : this.#isStopping ? 'stopped' : 'done'
    this.#endedMs = Date.now()
  }

  async #moveAll(): Promise<void> {
    const mover = this.#app.leaderQueue(this.#record.uid)?.mover
    this.#mover = mover
    if (mover === undefined) return
    const slices = new TimedSlices()
    for await (const index of selectedIndexes(this.#app, this.#record, this.#order)) {
      while (!this.#canContinue(mover)) {
        if (this.#isOver()) return
        await this.#pause()
      }
      if (this.#isOver()) return
      this.#move(mover, index)
      if (slices.isUsedUp) await slices.next()
    }
  }

  /** Ends early when no message is in flight any more: a search for the first match waits for every disk read. */
  #pause(): Promise<void> {
    return new Promise((resolve) => {
      const timer = setTimeout(resolve, PAUSE_MS)
      this.#endPause = () => {
        clearTimeout(timer)
        resolve()
      }
    })
  }

  #canContinue(mover: MessageMover): boolean {
    const { rate } = this.#order
    const moved = this.#done + this.#inFlight
    if (rate !== undefined && moved >= ((performance.now() - this.#pacedFromMs) / 1000) * rate) return false
    if (moved >= countMaxOf(this.#order)) return this.#inFlight === 0 // Moves in flight may still fail.
    return mover.hasCapacity()
  }

  #isOver(): boolean {
    const { to } = this.#order
    if (to.kind === 'queue' && [...this.#refusals.keys()].some((uid) => this.#isBlocked(uid))) return true
    return this.#isStopping || !this.#isLed() || this.#done >= countMaxOf(this.#order)
  }

  #move(mover: MessageMover, index: LogIndex): void {
    const { isCopy, select } = this.#order
    // A message that a consumer acknowledged meanwhile is only worth reporting if it was selected by its index.
    let reason: SkipReason | undefined = select.kind === 'indexes' ? 'not_found' : undefined
    let isBlocked = false
    this.#inFlight += 1
    mover.move({
      index,
      isCopy,
      targetOf: (message) => {
        const plan = planOf(this.#app.metadata, this.#selectors, this.#record, this.#order, message)
        if (typeof plan === 'string') reason = plan
        else if (message.state === 'unacked') reason = 'unacked'
        else isBlocked = plan.queues.some(({ uid }) => this.#isBlocked(uid))
        return typeof plan === 'string' || isBlocked ? undefined : plan.target
      },
      answered: (queue, isSafe) => {
        if (isSafe) this.#refusals.delete(queue)
        else this.#refusals.set(queue, (this.#refusals.get(queue) ?? 0) + 1)
      },
      done: (outcome) => this.#ended(isBlocked ? 'refused' : outcome, reason),
    })
  }

  #isBlocked(queue: QueueUid): boolean {
    return (this.#refusals.get(queue) ?? 0) >= REFUSED_MAX
  }

  #refusalText(): string {
    const names = [...this.#refusals.keys()].flatMap((uid) => this.#app.metadata.queueByUid(uid)?.name ?? [])
    const queues = names.length === 0 ? '' : `; full or unavailable: ${names.slice(0, NAMED_QUEUES_MAX).join(', ')}`
    return `the destination refused ${this.#failed} ${this.#failed === 1 ? 'message' : 'messages'}${queues}`
  }

  #ended(outcome: MoveOutcome, reason: SkipReason | undefined): void {
    this.#inFlight -= 1
    if (outcome === 'moved') this.#done += 1
    else if (outcome === 'refused') this.#failed += 1
    else if (reason !== undefined) this.#skipped[reason] = (this.#skipped[reason] ?? 0) + 1
    if (outcome === 'skipped' && this.#inFlight === 0) this.#endPause?.()
  }

  /** False after any change of leader, because the moves that were in flight then never complete. */
  #isLed(): boolean {
    return this.#mover !== undefined && this.#app.leaderQueue(this.#record.uid)?.mover === this.#mover
  }
}

/** The most messages that the order may take. */
export function countMaxOf({ select, range }: MoveOrder): number {
  const selected = select.kind === 'first' ? select.count : select.kind === 'indexes' ? select.indexes.length : Infinity
  return Math.min(selected, range?.count ?? Infinity)
}

export function planOf(
  metadata: Metadata,
  selectors: TargetSelectors,
  record: QueueRecord,
  order: MoveOrder,
  message: PeekedMessage,
): MovePlan | MoveObstacle | 'not_matched' {
  if (order.range !== undefined && wasUnacked(order.range, message.index, () => message)) return 'not_matched'
  const filter = 'filter' in order.select ? order.select.filter : undefined
  if (filter !== undefined && !matchesFilter(message, filter)) return 'not_matched'
  if (order.to.kind !== 'origin' || retainedFrom(record.name) !== SCHEDULE_QUEUE)
    return planMove(metadata, selectors, record, order, message, Date.now())
  // The origin of a scheduled message is the exchange to which it was published.
  const to = { kind: 'exchange', name: contentExchange(message.source, message.contentStart) } as const
  return planMove(metadata, selectors, record, { ...order, to }, message, Date.now())
}

/**
 * Ascends to the message that was last at the start, so that a message that returns to the queue is not moved again. An
 * order with a confirmed range selects nothing outside it.
 */
export async function* selectedIndexes(
  app: AppControl,
  record: QueueRecord,
  { select, range }: MoveOrder,
): AsyncGenerator<LogIndex> {
  const peek = (): MessagePeek | undefined => app.messages(record.uid)
  const { first, last: lastConfirmed } = range ?? { first: 0, last: Number.POSITIVE_INFINITY }
  if (select.kind === 'indexes') {
    for (const index of select.indexes) if (index >= first && index <= lastConfirmed) yield index as LogIndex // Only looked up.
    return
  }
  const [last = 0] = peek()?.near(lastConfirmed, true, 1) ?? []
  for (let from = first; from <= last;) {
    const indexes = peek()?.near(from, false, INDEXES_AT_ONCE) ?? []
    for (const index of indexes) {
      if (index > last) return
      yield index
    }
    from = (indexes.at(-1) ?? last) + 1
  }
}

/** This header lists the moves of a message, newest first. */
const MOVES = 'x-moved'
const MOVES_MAX = 10
const DEFAULT_EXCHANGE = '' as ExchangeName

type MoveRoute = Omit<MoveTarget, 'headers'>

interface MovePlan {
  readonly target: MoveTarget | 'nowhere'
  /** The queues that the message is routed to. */
  readonly queues: readonly QueueRecord[]
}

/** Decides the destination of one message, and records the move in its headers. */
function planMove(
  metadata: Metadata,
  selectors: TargetSelectors,
  from: QueueRecord,
  order: Pick<MoveOrder, 'to' | 'user' | 'isLimited'>,
  message: PeekedMessage,
  nowMs: number,
): MovePlan | MoveObstacle {
  if (order.to.kind === 'nowhere') return { target: 'nowhere', queues: [] }
  const { source, contentStart: start, contentEnd: end } = message
  const read = readContentHeaders(source, start, readAcceptedHeaders)
  const headers = read.ok ? read.value : []
  const { hiddenKeys } = forwardedFrom(from, source, message.recordStart)
  const route = routeOf(order.to, headers, contentRoutingKey(source, start), hiddenKeys)
  if (route === undefined) return 'no_origin'
  const { vhost } = from
  // Only looked up.
  if (order.to.kind !== 'exchange' && metadata.queue(vhost, route.routingKey as QueueName) === undefined) return 'gone'
  if (!mayWrite(metadata, vhost, order, route)) return 'refused'
  // A scheduled message that is moved to its own exchange loses its delay. Otherwise it would only be scheduled again.
  const isDue = order.to.kind === 'exchange' && from.name === delayQueueName(route.exchange)
  const newHeaders = withMove(isDue ? routedHeaders(headersAfterDelay(headers)) : headers, from.name, order.user, nowMs)

  const routed: QueueRecord[] = []
  const partOf = routingSource(source, start, () => newHeaders)
  metadata.router.routeInternally(vhost, route.exchange, route.routingKey, partOf, routed, route.extraKeys)
  if (routed.length === 0) return 'unroutable'
  const reached = routed.filter((queue) => selectors.isSelectedBy(queue, source, start, end))
  if (reached.length === 0) return 'excluded'
  if (reached.some(({ name }) => isDelayQueue(name)) && deliverAtProblem(newHeaders) !== undefined)
    return 'invalid_deliver_at'
  return { target: { ...route, headers: newHeaders }, queues: reached }
}

function routeOf(
  to: Exclude<MoveDestination, { kind: 'nowhere' }>,
  headers: FieldTable,
  ownKey: string,
  hiddenKeys: readonly string[],
): MoveRoute | undefined {
  switch (to.kind) {
    case 'queue':
      return { exchange: DEFAULT_EXCHANGE, routingKey: to.name, extraKeys: [] }
    case 'exchange': {
      const address = { exchange: to.name as ExchangeName, routingKey: to.routingKey ?? ownKey }
      if (to.routingKey !== undefined) return { ...address, address, extraKeys: [], hiddenKeys: [] }
      return { ...address, address, extraKeys: [...stringsIn(headers, 'CC'), ...hiddenKeys] }
    }
    case 'origin': {
      const deaths = tableLookup(headers, 'x-death')
      const newest = deaths?.type === 'array' ? deaths.value[0] : undefined
      const death = newest?.type === 'table' ? newest.value : []
      const [queue, exchange] = [textOf(death, 'queue'), textOf(death, 'exchange')]
      if (queue === undefined) return undefined
      const [key = queue] = stringsIn(death, 'routing-keys')
      const address = exchange === undefined ? {} : { address: { exchange, routingKey: key } }
      return { exchange: DEFAULT_EXCHANGE, routingKey: queue, extraKeys: [], ...address }
    }
  }
}

/** The permissions of a publish. A move to a queue also requires the write permission on that queue. */
function mayWrite(
  metadata: Metadata,
  vhost: VhostName,
  { to, user, isLimited }: Pick<MoveOrder, 'to' | 'user' | 'isLimited'>,
  { exchange, routingKey, extraKeys }: MoveRoute,
): boolean {
  if (user === undefined || !isLimited) return true
  const principal = { name: user as UserName, tags: [] } // Only looked up.
  const isRefused = (key: string) => publishRefusal(metadata, principal, { vhost, name: exchange }, key) !== undefined
  if (isRefused(routingKey) || extraKeys.some(isRefused)) return false
  return to.kind === 'exchange' || mayAccess(metadata, principal, { vhost, kind: 'queue', name: routingKey }, 'write')
}

function withMove(headers: FieldTable, queue: string, user: string | undefined, nowMs: number): FieldTable {
  const known = tableLookup(headers, MOVES)
  const before = known?.type === 'array' ? known.value : []
  const move: FieldValue = {
    type: 'table',
    value: [
      { name: 'queue', value: longstr(queue) },
      { name: 'by', value: longstr(user ?? 'ctl') },
      { name: 'time', value: { type: 'timestamp', value: Math.floor(nowMs / 1000) } },
    ],
  }
  const moves: FieldValue = { type: 'array', value: [move, ...before].slice(0, MOVES_MAX) }
  return [{ name: MOVES, value: moves }, ...headers.filter(({ name }) => name !== MOVES)]
}

function textOf(table: FieldTable, name: string): string | undefined {
  const value = tableLookup(table, name)
  return value?.type === 'longstr' ? value.value : undefined
}
