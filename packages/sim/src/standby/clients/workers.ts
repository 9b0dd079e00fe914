/** The consumers of the standby workload. Each one ends with its connection. */
import type { Stream } from '@warren/broker'
import type { QueueName } from '@warren/kernel'
import type { SimBroker } from '../../cluster/sim-broker.ts'
import { CROWD_SIZE } from '../../commits/group-counts.ts'
import type { Hop, WorkQueue } from '../scenario/work-plan.ts'
import type { ClientContext } from './client-context.ts'
import { type Received, WorkConnection } from './work-connection.ts'

/** The name of the consumer group, and the name under which the reader stores its offset. */
const POSITION_NAME = 'workers'
/** With the longest, a root is confirmed before the reported lag and processed after it. */
const HOLD_MS = [1, 20, 150, 700]
const PREFETCH = [3, 10, 30]
const AUDIT_PREFETCH = 100
/** The workers of a crowd commit at the multiples of this time. */
const CROWD_PERIOD_MS = 20

export interface Consumer {
  readonly isClosed: boolean
  leave(): void
}

/** Starts the consumer that the queue's `consumption` asks for. */
export function startConsumer(host: SimBroker, queue: WorkQueue, context: ClientContext): Consumer {
  if (queue.consumption === 'reader') return new OffsetStoringReader(host, queue, context)
  if (queue.consumption === 'crowd') return startCrowd(host, queue, context)

  const { world, ledger } = context
  const isTransactional = queue.consumption !== 'sink' && queue.consumption !== 'rejecter' && world.chance(0.35)
  const connection = new WorkConnection(host, queue.vhost, isTransactional ? 'transactions' : 'confirms', context)
  const process = (received: Received): void => {
    const { root } = received.message
    if (queue.consumption === 'sink') {
      ledger.completed(root)
      connection.acknowledge(received)
    } else if (queue.consumption === 'rejecter') connection.reject(received)
    else if (isTransactional) connection.commit(received, nextHop(received, context))
    else connection.publish(root, nextHop(received, context), () => connection.acknowledge(received))
  }
  const table = queue.consumption === 'group' ? { 'x-stream-group': POSITION_NAME, 'x-stream-offset': 'first' } : {}
  consumeSlowly(connection, queue, table, context, process)
  return connection
}

/** Each worker holds one message at a time, so that a burst is spread over all of them. */
function startCrowd(host: SimBroker, queue: WorkQueue, context: ClientContext): Consumer {
  const connections = Array.from({ length: CROWD_SIZE }, () => {
    const connection = new WorkConnection(host, queue.vhost, 'transactions', context)
    connection.consume(queue, 1, {}, (received) => {
      const holdMs = CROWD_PERIOD_MS - (context.world.nowMs % CROWD_PERIOD_MS)
      host.timers.after(holdMs, () => connection.isClosed || connection.commit(received, nextHop(received, context)))
    })
    return connection
  })
  return {
    get isClosed() {
      return connections.every(({ isClosed }) => isClosed)
    },
    leave: () => {
      for (const connection of connections) connection.leave()
    },
  }
}

/** Reads a stream from `offset` on without delay, so that the checks learn the offsets of all committed messages. */
export function startTail(
  host: SimBroker,
  stream: WorkQueue,
  offset: number,
  context: ClientContext,
  read: (offset: number) => void,
): Consumer {
  const connection = new WorkConnection(host, stream.vhost, 'confirms', context)
  connection.consume(stream, AUDIT_PREFETCH, { 'x-stream-offset': offset }, (received) => {
    connection.acknowledge(received)
    read(received.offset ?? 0)
  })
  return connection
}

/** Asks for the stored position in the stream, and checks it. `done` receives undefined if the stream is unavailable. */
export function queryPosition(
  host: SimBroker,
  stream: WorkQueue,
  { world, history, offsets }: ClientContext,
  done: (offset: number | undefined) => void = () => {},
): void {
  const [tenure, askedMs] = [history.tenureOf(host.metadata()), world.nowMs]
  handleOf(host, stream).tracked('offset', POSITION_NAME, (result) => {
    // A client would receive no answer from a node that has stopped serving.
    const offset = result.ok && host.takesRequests ? Number(result.value ?? -1) : undefined
    if (offset !== undefined) offsets.get(stream)?.positionReported(tenure, offset, askedMs)
    done(offset)
  })
}

/** Continues behind its stored offset, and stores an offset once the results of all messages up to it are confirmed. */
class OffsetStoringReader implements Consumer {
  readonly #connection: WorkConnection
  readonly #stream: Stream
  /** The messages whose offsets are not stored yet, oldest first. */
  readonly #pending: { readonly offset: number; isDone: boolean }[] = []
  #storingCount = 0

  constructor(host: SimBroker, queue: WorkQueue, context: ClientContext) {
    const connection = new WorkConnection(host, queue.vhost, 'confirms', context)
    this.#connection = connection
    this.#stream = handleOf(host, queue)
    queryPosition(host, queue, context, (offset) => {
      if (offset === undefined) connection.leave()
      else
        consumeSlowly(connection, queue, { 'x-stream-offset': offset + 1 }, context, (each) =>
          this.#process(each, context),
        )
    })
  }

  /** A successor must wait for the offsets that are being stored, which would otherwise overwrite its higher ones. */
  get isClosed(): boolean {
    return this.#connection.host.isEnded || (this.#connection.isClosed && this.#storingCount === 0)
  }

  leave(): void {
    this.#connection.leave()
  }

  #process(received: Received, context: ClientContext): void {
    const pending = { offset: received.offset ?? 0, isDone: false }
    this.#pending.push(pending)
    this.#connection.publish(received.message.root, nextHop(received, context), () => {
      pending.isDone = true
      this.#connection.acknowledge(received)
      this.#store()
    })
  }

  #store(): void {
    let offset: number | undefined
    while (this.#pending[0]?.isDone === true) offset = this.#pending.shift()?.offset
    if (offset === undefined || !this.#connection.host.takesRequests) return

    this.#storingCount += 1
    this.#stream.track([{ kind: 'offset', name: POSITION_NAME, value: BigInt(offset) }], () => {
      this.#storingCount -= 1
    })
  }
}

/** Processes the deliveries in their order, each after the same time. */
function consumeSlowly(
  connection: WorkConnection,
  queue: WorkQueue,
  table: Parameters<WorkConnection['consume']>[2],
  { world, activity }: ClientContext,
  process: (received: Received) => void,
): void {
  const holdMs = activity === 'audit' ? 0 : (world.pick(HOLD_MS) ?? 0)
  const prefetch = activity === 'audit' ? AUDIT_PREFETCH : (world.pick(PREFETCH) ?? 1)
  connection.consume(queue, prefetch, table, (received) => {
    if (holdMs === 0) process(received)
    else connection.host.timers.after(holdMs, () => connection.isClosed || process(received))
  })
}

function nextHop({ message: { id, root }, queue }: Received, { world }: ClientContext): Hop {
  const step = root.route.findIndex((hop) => hop.queue === queue)
  return (step < 0 ? undefined : root.route[step + 1]) ?? world.fail(`${id} was not routed to ${queue.name}`)
}

function handleOf(host: SimBroker, { vhost, name }: WorkQueue): Stream {
  const record = host.metadata().queue(vhost, name as QueueName)
  if (record === undefined) throw new Error(`${host.id} serves clients without the stream ${name}`)
  return host.directory.streams.get(record)
}
