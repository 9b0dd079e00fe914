/** The quorum queue commands of rabbitmq-queues. */

import { isStream, needsMajority, type QueueRecord } from '@warren/model'
import {
  type ActionError,
  type ActionOutput,
  actionErrorText,
  addReplica,
  growQueues,
  listReplicas,
  MESSAGES_MAX,
  type MessageView,
  type ReplicaChange,
  readMessagePage,
  removeReplica,
  shrinkQueues,
} from '@warren/operations'
import type { ControlReply, Json } from '@warren/rpc'
import { accepted, actionCommand, queueArgument } from '../../adapter/action-command.ts'
import {
  type AppContext,
  CommandRefusal,
  type ControlCommand,
  type ControlCommandTable,
  DONE,
  done,
  flagOption,
  positiveArgument,
  vhostOption,
} from '../../adapter/command.ts'
import { refused } from '../../adapter/failures.ts'

export const QUORUM_COMMANDS: ControlCommandTable = {
  quorum_status: actionCommand(listReplicas, {
    queue: (context) => quorumQueue(context, 'Cannot get quorum status of a classic queue'),
    reply: statusTable,
  }),
  add_member: memberCommand(addReplica, refused('node_not_running')),
  delete_member: memberCommand(removeReplica, DONE),
  grow: actionCommand(growQueues, { reply: changeRows, refused: noRowsWithoutNode }),
  shrink: actionCommand(shrinkQueues, { reply: changeRows, refused: noRowsWithoutNode }),
  peek: { needs: 'running', arguments: 2, run: peek },
  reclaim_quorum_memory: { needs: 'running', arguments: 1, run: reclaimMemory },
}

/** RabbitMQ truncates the payload to this size. */
const PEEKED_BYTES = 64

function statusTable({ replicas, isIdle }: ActionOutput<typeof listReplicas>): ControlReply {
  const rows = replicas.map(({ node, state, logIndex, commitIndex, epoch }, position) => {
    const unknown = isIdle && position === 0 ? 0 : 'undefined' // The leader is the first.
    return {
      'Node Name': node,
      'Raft State': state,
      'Log Index': logIndex ?? unknown,
      'Commit Index': commitIndex ?? unknown,
      'Snapshot Index': 'undefined', // Warren's queues have no snapshots.
      Term: epoch,
      'Machine Version': 0,
    }
  })
  return done(rows)
}

/** RabbitMQ refuses a classic queue with the same text in both commands. */
function memberCommand(action: typeof addReplica, unknownNode: ControlReply): ControlCommand {
  return actionCommand(action, {
    queue: (context) => replicatedQueue(context, 'Cannot add members to a classic queue'),
    refused({ kind }) {
      if (kind === 'missing') return unknownNode
      if (kind === 'nodeNotRunning') return refused('node_not_running')
      return kind === 'lastReplica' ? refused('last_node') : undefined
    },
  })
}

function noRowsWithoutNode({ kind }: ActionError): ControlReply | undefined {
  return kind === 'missing' ? done([]) : undefined
}

function changeRows(changes: readonly ReplicaChange[], { request }: AppContext): ControlReply {
  const shown = flagOption(request, 'errors-only') ? changes.filter(({ error }) => error !== undefined) : changes
  return done(shown.map(({ vhost, name, size, error }) => ({ vhost, name, size, result: resultText(error) })))
}

function resultText(error: ReplicaChange['error']): string {
  if (error === undefined) return 'ok'
  if (error.kind === 'lastReplica') return 'error: the last node cannot be removed'
  return `error: ${actionErrorText(error)}`
}

/** Positions include unacknowledged messages, which are still in the queue. */
async function peek(context: AppContext): Promise<ControlReply> {
  const position = positiveArgument(context.request, 1)
  const missing = `Target queue was not found in virtual host '${vhostOption(context.request)}'`
  const queue = await quorumQueue(context, 'Cannot peek into a classic queue', missing)
  let [passed, from] = [0, 0]
  for (;;) {
    const count = Math.min(position - passed, MESSAGES_MAX)
    const form = { isBackwards: false, bytesMax: PEEKED_BYTES, isBase64: false }
    const { items, next } = accepted(await readMessagePage(context, queue, { from, count, ...form }))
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

/** Only checks that the quorum queue exists, because Warren frees memory automatically. */
async function reclaimMemory(context: AppContext): Promise<ControlReply> {
  await quorumQueue(context, 'This operation is not applicable to classic queues')
  return DONE
}

async function quorumQueue(context: AppContext, otherwise: string, missing?: string): Promise<QueueRecord> {
  const record = await replicatedQueue(context, otherwise, missing)
  if (isStream(record)) throw new CommandRefusal(refused('This operation is not applicable to streams'))
  return record
}

async function replicatedQueue(context: AppContext, otherwise: string, missing = 'not_found'): Promise<QueueRecord> {
  const record = await queueArgument(context, refused(missing))
  if (!needsMajority(record)) throw new CommandRefusal(refused(otherwise))
  return record
}
