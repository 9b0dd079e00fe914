/** Quorum queues, as with rabbitmq-queues: quorum_status add_member delete_member grow shrink peek reclaim_quorum_memory. */
import { type NodeId, withoutPort } from '@warren/kernel'
import { domainErrorText, type QueueRecord } from '@warren/model'
import {
  askLeader,
  growQueues,
  lookAtMessages,
  MESSAGES_MAX,
  type MessageView,
  type ReplicaChange,
  type ReplicationFacts,
  replicaStatus,
  shrinkQueues,
} from '@warren/operations'
import type { ControlReply, Json } from '@warren/rpc'
import {
  type AppContext,
  CommandRefusal,
  type ControlCommandTable,
  DONE,
  done,
  exactArguments,
  flagOption,
  patternOption,
  positiveArgument,
  vhostOption,
} from '../../adapter/command.ts'
import { badArgument, changeRefused, refused } from '../../adapter/failures.ts'
import { findQueue } from './queue-commands.ts'

export const QUORUM_COMMANDS: ControlCommandTable = {
  quorum_status: { needs: 'running', run: quorumStatus },
  add_member: { needs: 'running', run: addMember },
  delete_member: { needs: 'running', run: deleteMember },
  grow: { needs: 'running', run: grow },
  shrink: { needs: 'running', run: shrink },
  peek: { needs: 'running', run: peek },
  reclaim_quorum_memory: { needs: 'running', run: reclaimMemory },
}

/** Of a queue that nobody has used: its leader has not opened it. */
const UNUSED: ReplicationFacts = { last: 0, safe: 0, reached: {} }
const MEMBERS_REFUSAL = 'Cannot add members to a classic queue' // RabbitMQ says so of both commands.

/** RabbitMQ's. */
const PEEKED_BYTES = 64

async function quorumStatus(context: AppContext): Promise<ControlReply> {
  const { app, request } = context
  exactArguments(request, 1)
  const queue = await quorumQueue(context, 'Cannot get quorum status of a classic queue')
  const answers = await askLeader(context, queue.leader, [queue.uid], false)
  const members = new Map([...app.metadata.members()].map((member) => [member.id, member]))
  const replication = typeof answers === 'string' ? undefined : (answers[0]?.replication ?? UNUSED)
  const known = (index: number | undefined): Json => index ?? 'undefined'
  return done(
    replicaStatus(queue, members, replication).map(({ node, state, logIndex, commitIndex, epoch }) => ({
      'Node Name': node,
      'Raft State': state,
      'Log Index': known(logIndex),
      'Commit Index': known(commitIndex),
      'Snapshot Index': 'undefined', // There are none: what is consumed is gone.
      Term: epoch,
      'Machine Version': 0,
    })),
  )
}

async function addMember(context: AppContext): Promise<ControlReply> {
  const [, name = ''] = exactArguments(context.request, 2)
  const queue = await quorumQueue(context, MEMBERS_REFUSAL)
  const node = memberNamed(context, name)
  if (node === undefined) return refused('node_not_running')
  return changed(context, { kind: 'addReplica', uid: queue.uid, node })
}

/** A node without a replica is no error, nor is one that is unknown. */
async function deleteMember(context: AppContext): Promise<ControlReply> {
  const [, name = ''] = exactArguments(context.request, 2)
  const queue = await quorumQueue(context, MEMBERS_REFUSAL)
  const node = memberNamed(context, name)
  return node === undefined ? DONE : changed(context, { kind: 'removeReplica', uid: queue.uid, node })
}

async function changed(
  { app }: AppContext,
  command: { readonly kind: 'addReplica' | 'removeReplica'; readonly uid: QueueRecord['uid']; readonly node: NodeId },
): Promise<ControlReply> {
  const outcome = await app.propose(command)
  if (outcome.ok) return DONE
  if (outcome.error.kind === 'nodeNotRunning') return refused('node_not_running')
  return outcome.error.kind === 'lastReplica' ? refused('last_node') : changeRefused(outcome.error)
}

async function grow(context: AppContext): Promise<ControlReply> {
  const { app, request } = context
  const [name = '', strategy = ''] = exactArguments(request, 2)
  if (strategy !== 'all' && strategy !== 'even') return badArgument(`strategy '${strategy}' is not recognised.`)
  const [vhosts, names] = [patternOption(context, 'vhost-pattern'), patternOption(context, 'queue-pattern')]
  const node = memberNamed(context, name)
  if (node === undefined || app.metadata.member(node)?.running !== true) return done([])
  const isMeant = (queue: QueueRecord, size: number): boolean =>
    (strategy === 'all' || size % 2 === 0) && vhosts.matches(queue.vhost) && names.matches(queue.name)
  return done(rows(context, await growQueues(app, node, isMeant)))
}

async function shrink(context: AppContext): Promise<ControlReply> {
  const [name = ''] = exactArguments(context.request, 1)
  const node = memberNamed(context, name)
  return done(node === undefined ? [] : rows(context, await shrinkQueues(context.app, node)))
}

function rows({ request }: AppContext, changes: readonly ReplicaChange[]): Json {
  const shown = flagOption(request, 'errors-only') ? changes.filter(({ error }) => error !== undefined) : changes
  return shown.map(({ vhost, name, size, error }) => ({ vhost, name, size, result: resultText(error) }))
}

function resultText(error: ReplicaChange['error']): string {
  if (error === undefined) return 'ok'
  if (error.kind === 'lastReplica') return 'error: the last node cannot be removed'
  return `error: ${error.kind === 'unavailable' ? error.text : domainErrorText(error).text}`
}

/** Those that are handed out count as well: they have not left the queue. */
async function peek(context: AppContext): Promise<ControlReply> {
  exactArguments(context.request, 2)
  const position = positiveArgument(context.request, 1)
  const missing = `Target queue was not found in virtual host '${vhostOption(context.request)}'`
  const queue = await quorumQueue(context, 'Cannot peek into a classic queue', missing)
  let [passed, from] = [0, 0]
  for (;;) {
    const count = Math.min(position - passed, MESSAGES_MAX)
    const form = { isBackwards: false, bytesMax: PEEKED_BYTES, isBase64: false }
    const page = await lookAtMessages(context, queue, { from, count, ...form })
    if (!page.ok) return refused(page.error.text)
    const { items, next } = page.value
    passed += items.length
    const message = items.at(-1)
    if (passed === position && message !== undefined) return done(peeked(message))
    if (next === null) return refused('Target queue does not have a message at that position')
    from = next
  }
}

function peeked({ exchange, routing_key, payload, properties, delivery_count }: MessageView): Json {
  const given = typeof properties === 'object' && properties !== null && !Array.isArray(properties) ? properties : {}
  const { headers, ...others } = given as Readonly<Record<string, Json>>
  const named = typeof headers === 'object' && headers !== null ? Object.entries(headers) : []
  const message = {
    ...others,
    exchange,
    routing_keys: [routing_key],
    [`payload (max ${PEEKED_BYTES} bytes)`]: payload,
    ...Object.fromEntries(named.map(([name, value]) => [`header.${name}`, value as Json])),
    'header.x-delivery-count': delivery_count ?? 0,
  }
  return { result: 'ok', message }
}

/** It makes sure that there is such a queue; more is not to be done. */
async function reclaimMemory(context: AppContext): Promise<ControlReply> {
  exactArguments(context.request, 1)
  await quorumQueue(context, 'This operation is not applicable to classic queues')
  return DONE
}

async function quorumQueue(context: AppContext, otherwise: string, missing = 'not_found'): Promise<QueueRecord> {
  const record = await findQueue(context)
  if (record === undefined) throw new CommandRefusal(refused(missing))
  if (record.settings.type !== 'quorum') throw new CommandRefusal(refused(otherwise))
  return record
}

function memberNamed({ app }: AppContext, name: string): NodeId | undefined {
  return [...app.metadata.members()].find((member) => member.name === withoutPort(name))?.id
}
