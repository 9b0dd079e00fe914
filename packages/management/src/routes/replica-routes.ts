/** Replicas of quorum queues (RabbitMQ 3.13): one is added or taken out, of one queue or of all. */

import type { NodeId } from '@warren/kernel'
import { compilePattern, domainErrorText, type Pattern, type QueueRecord } from '@warren/model'
import { askLeader, growQueues, replicaStatus, shrinkQueues } from '@warren/operations'
import { z } from 'zod'
import { type Answer, DONE, json } from '../http/answer.ts'
import { type Call, parameter } from '../http/call.ts'
import { endpoint, type Resources, required } from '../http/endpoint.ts'
import { badRequest, HttpRefusal, notFound } from '../http/refusal.ts'
import { type JsonObject, textOf } from '../http/request-body.ts'
import { change } from './action-endpoint.ts'
import { membersOf, queueOf } from './queue-lookup.ts'

const REPLICA_BODY = z.object({ node: required(z.string()) })
const GROW_BODY = z.object({
  strategy: z.enum(['all', 'even']).default('all').describe('even: only queues with an even number of replicas'),
  vhost_pattern: z.string().default('.*'),
  queue_pattern: z.string().default('.*'),
})

export const REPLICA_ROUTES: Resources = {
  '/queues/quorum/:vhost/:name/status': {
    GET: endpoint('management', 'List the replicas of a quorum queue', showStatus),
  },
  '/queues/quorum/:vhost/:name/replicas/add': {
    POST: endpoint(
      'administrator',
      'Add a replica to a quorum queue',
      (call, body) => changeReplica(call, body, 'addReplica'),
      { body: REPLICA_BODY, status: [204] },
    ),
  },
  '/queues/quorum/:vhost/:name/replicas/delete': {
    DELETE: endpoint(
      'administrator',
      'Remove a replica from a quorum queue',
      (call, body) => changeReplica(call, body, 'removeReplica'),
      { body: REPLICA_BODY },
    ),
  },
  '/queues/quorum/replicas/on/:node/grow': {
    POST: endpoint('administrator', 'Add replicas of matching quorum queues to a node', grow, {
      body: GROW_BODY,
      status: [204],
    }),
  },
  '/queues/quorum/replicas/on/:node/shrink': {
    DELETE: endpoint('administrator', 'Remove all quorum queue replicas from a node', shrink),
  },
}

const SERVICE_UNAVAILABLE = 503

async function showStatus(call: Call): Promise<Answer> {
  const queue = quorumQueue(call)
  const answers = await askLeader(call, queue.leader, [queue.uid], false)
  const facts = typeof answers === 'string' ? undefined : answers[0]?.replication
  const replicas = replicaStatus(queue, membersOf(call), facts)
  return json(
    replicas.map(({ node, state, logIndex, commitIndex, epoch }) => ({
      'Node Name': node,
      'Raft State': state,
      'Log Index': logIndex ?? null,
      'Commit Index': commitIndex ?? null,
      Term: epoch,
    })),
  )
}

async function changeReplica(call: Call, body: JsonObject, kind: 'addReplica' | 'removeReplica'): Promise<Answer> {
  const { uid } = quorumQueue(call)
  const node = memberNamed(call, textOf(body['node'], 'node'))
  if (node === undefined)
    throw new HttpRefusal(SERVICE_UNAVAILABLE, { error: 'service_unavailable', reason: 'node_not_running' })
  await change(call, { kind, uid, node }, (error) => {
    const reason = error.kind === 'lastReplica' ? 'last_node' : domainErrorText(error).text
    return new HttpRefusal(SERVICE_UNAVAILABLE, { error: 'service_unavailable', reason })
  })
  return DONE
}

async function grow(call: Call, body: JsonObject): Promise<Answer> {
  const { strategy = 'all', vhost_pattern, queue_pattern } = body
  if (strategy !== 'all' && strategy !== 'even')
    throw badRequest(`strategy '${textOf(strategy, 'strategy')}' is not recognised.`)
  const [vhosts, names] = [patternOf(vhost_pattern), patternOf(queue_pattern)]
  const node = runningNode(call)
  await growQueues(call.app, node, (queue, size) => {
    return (strategy === 'all' || size % 2 === 0) && vhosts.matches(queue.vhost) && names.matches(queue.name)
  })
  return DONE
}

/** What cannot leave stays; the queues tell. */
async function shrink(call: Call): Promise<Answer> {
  const node = memberNamed(call, parameter(call, 'node'))
  if (node === undefined) throw notFound()
  await shrinkQueues(call.app, node)
  return DONE
}

function quorumQueue(call: Call): QueueRecord {
  const queue = queueOf(call)
  if (queue.settings.type !== 'quorum') throw badRequest('not a quorum queue')
  return queue
}

function runningNode(call: Call): NodeId {
  const node = memberNamed(call, parameter(call, 'node'))
  if (node === undefined || membersOf(call).get(node)?.running !== true) throw notFound()
  return node
}

function memberNamed(call: Call, name: string): NodeId | undefined {
  return [...membersOf(call).values()].find((member) => member.name === name)?.id
}

function patternOf(text: unknown): Pattern {
  const pattern = compilePattern(typeof text === 'string' && text !== '' ? text : '.*')
  if (!pattern.ok) throw badRequest(`invalid pattern: ${pattern.error.reason}`)
  return pattern.value
}
