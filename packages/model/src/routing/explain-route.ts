/** Traces a message from exchange to exchange, with the bindings that match and those that nearly match. */
import { type FieldValue, tableLookup } from '@warren/codec'
import type { ExchangeName, NodeId } from '@warren/kernel'
import { type MessageProperty, routingType } from '../arguments/exchange-arguments.ts'
import { delayQueueName, transactionQueueName } from '../schema/names.ts'
import type { BindingRecord, QueueRecord } from '../schema/record.ts'
import { headersAfterDelay, isDelayed, routedHeaders } from './delay/delay-headers.ts'
import type { BindingNode, ExchangeNode, QueueNode, RouteTarget, RouteVisitor } from './graph/node.ts'
import type { SlotList } from './graph/slot-list.ts'
import { type ExplainedMessage, headersByName, type Mismatch, mismatchOf } from './mismatch.ts'
import type { VhostTopology } from './topology.ts'

interface RouteStep {
  readonly exchange: ExchangeName
  /**
   * Undefined for a step without a binding: to an alternate exchange or internal queue, or through the default
   * exchange.
   */
  readonly binding: BindingRecord | undefined
  readonly isTaken: boolean
  readonly why: string
}

export interface ExplainedRoute {
  readonly steps: readonly RouteStep[]
  /** Without duplicates. */
  readonly queues: readonly QueueRecord[]
  /** True if `steps` was truncated. */
  readonly isCut: boolean
}

const STEPS_MAX = 1_000
/** The most near misses reported per exchange. */
const MISSES_MAX = 10
/** The most bindings compared per exchange. */
const COMPARED_MAX = 5_000

export function explainRoute(vhost: VhostTopology, start: ExchangeNode, published: ExplainedMessage): ExplainedRoute {
  let message = published
  const steps: RouteStep[] = []
  const queues = new Set<QueueNode>()
  const exchanges = new Set([start]) // Grows during the iteration.
  for (const exchange of exchanges) {
    const { matcher, record } = exchange
    if (record.type === 'x-delayed-message' && isDelayed((name) => tableLookup(message.headers, name))) {
      message = { ...message, headers: routedHeaders(headersAfterDelay(message.headers)) }
      const why = `the message waits in ${delayQueueName(record.name)} until it is due`
      steps.push({ exchange: record.name, binding: undefined, isTaken: true, why })
    }
    if (record.type === 'x-transactional') {
      const why = `the message waits in ${transactionQueueName(record.name)} until its transaction commits`
      steps.push({ exchange: record.name, binding: undefined, isTaken: true, why })
    }
    const reached = new Reached(message)
    const extraKeys = matcher.ignoresKey ? [] : message.extraKeys
    for (const key of [message.routingKey, ...extraKeys]) matcher.match(key, reached)
    const alternate = reached.isMatched
      ? undefined
      : vhost.exchanges.get(record.alternateExchange ?? ('' as ExchangeName))
    for (const target of [...reached.targets, ...reached.aside]) {
      if (target.kind === 'queue') queues.add(target)
      else exchanges.add(target)
    }
    if (steps.length < STEPS_MAX) steps.push(...stepsOf(exchange, reached, message))
    // As in RabbitMQ, the default exchange cannot be an alternate exchange.
    if (alternate === undefined || alternate.record.name === '') continue
    exchanges.add(alternate)
    const why = `no binding matches: routed to the alternate exchange ${alternate.record.name}`
    steps.push({ exchange: record.name, binding: undefined, isTaken: true, why })
  }
  const records = Array.from(queues, (queue) => queue.record)
  return { steps: steps.slice(0, STEPS_MAX), queues: records, isCut: steps.length >= STEPS_MAX }
}

function stepsOf(exchange: ExchangeNode, reached: Reached, message: ExplainedMessage): RouteStep[] {
  const { record, matcher } = exchange
  const step = ({ record: binding }: BindingNode, mismatch: Mismatch | undefined): RouteStep => ({
    exchange: record.name,
    binding,
    isTaken: mismatch === undefined,
    why: mismatch?.why ?? TAKEN[routingType(record)] ?? 'it matches',
  })
  const taken = new Set<BindingNode>()
  const steps: RouteStep[] = []
  for (const target of reached.targets) {
    const bindings = [...target.inbound.values()].filter((binding) => binding.source === exchange)
    const fitting = bindings.filter((binding) => mismatchOf(binding, message) === undefined)
    for (const binding of fitting) taken.add(binding)
    steps.push(...fitting.map((binding) => step(binding, undefined)))
    if (record.name === '')
      steps.push({ exchange: record.name, binding: undefined, isTaken: true, why: 'the key is the name of the queue' })
  }
  for (const queue of reached.aside)
    steps.push({
      exchange: record.name,
      binding: undefined,
      isTaken: true,
      why: `a copy is stored in ${queue.record.name}`,
    })
  const misses = matcher
    .bindings()
    .slice(0, COMPARED_MAX)
    .flatMap((binding) => {
      const mismatch = taken.has(binding) ? undefined : mismatchOf(binding, message)
      return mismatch === undefined || mismatch.distance > 0.5 ? [] : [{ binding, mismatch }]
    })
  misses.sort((one, other) => one.mismatch.distance - other.mismatch.distance)
  return [...steps, ...misses.slice(0, MISSES_MAX).map(({ binding, mismatch }) => step(binding, mismatch))]
}

const TAKEN: { readonly [type: string]: string } = {
  direct: 'the keys are equal',
  fanout: 'matches every message',
  'x-message-deduplication': 'matches every message with a new deduplication id',
  topic: 'the key matches',
  headers: 'the headers match',
  'x-consistent-hash': 'chosen by hash',
  'x-modulus-hash': 'chosen by hash',
  'x-random': 'chosen at random for each message',
  'x-local-random': 'chosen at random among the queues on this node',
  'x-recent-history': 'matches every message',
}

/** Collects the destinations that one exchange routes the message to. */
class Reached implements RouteVisitor {
  readonly isCommitted = true
  readonly targets = new Set<RouteTarget>()
  readonly aside = new Set<QueueNode>()
  readonly #message: ExplainedMessage

  constructor(message: ExplainedMessage) {
    this.#message = message
  }

  isLocal(node: NodeId): boolean {
    return this.#message.isLocal?.(node) === true
  }

  /** As in `RouteWalk`, a queue that is down does not count as a match. */
  get isMatched(): boolean {
    return [...this.targets].some((target) => target.kind === 'exchange' || target.record.state === 'running')
  }

  reach(target: RouteTarget): void {
    this.targets.add(target)
  }

  reachAll(bindings: SlotList<BindingNode>): void {
    for (const { target } of bindings.items) this.reach(target)
  }

  reachAside(queue: QueueNode): void {
    this.aside.add(queue)
  }

  headers(): ReadonlyMap<string, FieldValue> {
    return headersByName(this.#message.headers)
  }

  property(name: MessageProperty): string | undefined {
    const value = tableLookup(this.#message.properties, name)
    return value?.type === 'longstr' ? value.value : undefined
  }

  markUncacheable(): void {}
}
