/**
 * Declares the queue of a shovel's backlog.
 *
 * SHOVEL-19 A full backlog rejects publishes, and no backlog expires by default, so that no confirmed message is lost.
 * SHOVEL-20 Only a lasting refusal makes a shovel use a temporary queue. It waits for a backlog that is unavailable, and
 * never deletes one that has messages.
 */
import { type Method, plainToTable } from '@warren/codec'
import { findQueue } from '../client/channel-calls.ts'
import { type ClientConnection, Refused } from '../client/client-connection.ts'
import type { JsonObject } from '../parameters/field-rules.ts'

/** An hour of 300 messages of 1 kB a second. */
const BYTES_MAX = 1_073_741_824
/** The queue survives the node that runs its shovel, and failed runs use up no delivery limit. */
const REPLICATED = { 'x-queue-type': 'quorum', 'x-delivery-limit': -1 }

export interface BacklogWish {
  readonly queue: string
  /** `src-queue-args`. */
  readonly arguments: JsonObject
  /** Whether this cluster has enough nodes for a quorum queue to survive the loss of one. */
  readonly mayReplicate: boolean
}

/** Why a shovel's queue is not the one that it has asked for. It is JSON, because other nodes ask for it. */
export type BacklogProblem = {
  /** True: messages do not outlast the shovel's connection. False: the queue exists with other arguments. */
  readonly isTemporary: boolean
  readonly reason: string
}

export interface DeclaredBacklog {
  readonly ready: number
  readonly problem?: BacklogProblem
}

/** Resolves with a temporary `problem` if the source refuses the queue. Rejects if a later attempt may succeed. */
export async function declareBacklog(source: ClientConnection, wish: BacklogWish): Promise<DeclaredBacklog> {
  const { queue } = wish
  const found = await findQueue(source, queue).catch((error: unknown) => {
    if (error instanceof Refused && (error.isNotFound || error.isLasting)) return undefined
    throw error
  })
  const hasArguments = Object.keys(wish.arguments).length > 0
  if (found !== undefined && !hasArguments) return { ready: found.ready }

  const flags = { passive: false, durable: true, exclusive: false, autoDelete: false, noWait: false }
  let reason: string | undefined
  for (const table of argumentChoices(source, wish)) {
    reason = await refusalOf(source, { kind: 'queue.declare', queue, ...flags, arguments: plainToTable(table) })
    if (reason === undefined) break
  }
  if (found === undefined && reason === undefined) {
    // A user may be allowed to declare a queue that it cannot read. The queue is empty, because it has no binding yet.
    reason = await refusalOf(source, { kind: 'basic.get', queue, noAck: false })
    if (reason !== undefined) await deleteQueue(source, queue)
  }
  const ready = found?.ready ?? 0
  return reason === undefined ? { ready } : { ready, problem: { isTemporary: found === undefined, reason } }
}

/** As `declareBacklog`, and binds the queue. */
export async function bindBacklog(
  source: ClientConnection,
  wish: BacklogWish,
  binding: { readonly exchange: string; readonly routingKey: string },
): Promise<DeclaredBacklog> {
  const { queue } = wish
  const declared = await declareBacklog(source, wish)
  if (declared.problem?.isTemporary === true) return declared

  const { exchange, routingKey } = binding
  const bind = { kind: 'queue.bind', queue, exchange, routingKey, noWait: false, arguments: [] } as const
  const reason = await refusalOf(source, bind)
  if (reason === undefined) return declared

  const { ready, consumers } = await findQueue(source, queue)
  if (ready > 0 || consumers > 0) throw new Error(reason)
  await deleteQueue(source, queue)
  return { ready, problem: { isTemporary: true, reason } }
}

/** A missing queue is no error. */
export async function deleteQueue(source: ClientConnection, queue: string): Promise<void> {
  await source.ask({ kind: 'queue.delete', queue, ifUnused: false, ifEmpty: false, noWait: false }, 'queue.delete-ok')
}

/** The preferred one first. The user's arguments may not suit a quorum queue, or the queue may be older than a join. */
function argumentChoices(source: ClientConnection, wish: BacklogWish): readonly JsonObject[] {
  const isLocal = source.address.host === undefined
  const limits = { 'x-max-length-bytes': BYTES_MAX, 'x-overflow': 'reject-publish' }
  const plain = { ...limits, ...wish.arguments }
  const isReplicated = isLocal && wish.mayReplicate && wish.arguments['x-queue-type'] === undefined
  return isReplicated ? [{ ...REPLICATED, ...plain }, plain] : [plain]
}

/** Resolves to the broker's text if it refuses the method for a lasting reason. */
async function refusalOf(
  source: ClientConnection,
  method: Extract<Method, { kind: 'queue.declare' | 'queue.bind' | 'basic.get' }>,
): Promise<string | undefined> {
  try {
    await source.ask(method, method.kind === 'basic.get' ? 'basic.get-empty' : `${method.kind}-ok`)
    return undefined
  } catch (error) {
    if (error instanceof Refused && error.isLasting) return error.message
    throw error
  }
}
