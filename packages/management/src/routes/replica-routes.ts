/** Adding and removing replicas of one quorum queue or of many (RabbitMQ 3.13). */
import {
  type ActionError,
  type ActionInput,
  type ActionOutput,
  actionErrorText,
  addReplica,
  growQueues,
  listReplicas,
  removeReplica,
  shrinkQueues,
} from '@warren/operations'
import { z } from 'zod'
import { actionEndpoint } from '../endpoint/action-endpoint.ts'
import { type Call, parameter } from '../endpoint/call.ts'
import { type Resources, required } from '../endpoint/endpoint.ts'
import { badRequest, HttpError, notFound } from '../http/http-error.ts'
import { json, type Reply } from '../http/reply.ts'
import { type JsonObject, textOf } from '../http/request-body.ts'

const REPLICA_BODY = z.object({ node: required(z.string()) })
const GROW_BODY = z.object({
  strategy: z.enum(['all', 'even']).default('all').describe('even: only queues with an even number of replicas'),
  vhost_pattern: z.string().default('.*'),
  queue_pattern: z.string().default('.*'),
})

export const REPLICA_ROUTES: Resources = {
  '/queues/quorum/:vhost/:name/status': { GET: actionEndpoint(listReplicas, () => ({}), { reply: statusJson }) },
  '/queues/quorum/:vhost/:name/replicas/add': {
    POST: actionEndpoint(addReplica, nodeOf, { body: REPLICA_BODY, status: [204], refused: replicaRefused }),
  },
  '/queues/quorum/:vhost/:name/replicas/delete': {
    DELETE: actionEndpoint(removeReplica, nodeOf, { body: REPLICA_BODY, refused: replicaRefused }),
  },
  '/queues/quorum/replicas/on/:node/grow': {
    POST: actionEndpoint(growQueues, growInput, { body: GROW_BODY, status: [204], refused: nodeRefused }),
  },
  '/queues/quorum/replicas/on/:node/shrink': {
    DELETE: actionEndpoint(shrinkQueues, (call) => ({ node: parameter(call, 'node') }), { refused: nodeRefused }),
  },
}

function statusJson({ replicas }: ActionOutput<typeof listReplicas>): Reply {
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

function nodeOf(_: Call, { node }: JsonObject): ActionInput<typeof addReplica> {
  return { node: textOf(node, 'node') }
}

/** RabbitMQ responds with 503 to every failure except a classic queue. */
function replicaRefused(error: ActionError): HttpError | undefined {
  if (error.kind === 'rejected' || error.kind === 'unavailable') return undefined
  const reason = error.kind === 'lastReplica' ? 'last_node' : actionErrorText(error)
  return new HttpError(503, { error: 'service_unavailable', reason })
}

function growInput(
  call: Call,
  { strategy = 'all', vhost_pattern, queue_pattern }: JsonObject,
): ActionInput<typeof growQueues> {
  return {
    node: parameter(call, 'node'),
    strategy: textOf(strategy, 'strategy'),
    vhostPattern: typeof vhost_pattern === 'string' ? vhost_pattern : undefined,
    queuePattern: typeof queue_pattern === 'string' ? queue_pattern : undefined,
  }
}

function nodeRefused(error: ActionError): HttpError | undefined {
  if (error.kind === 'invalidRegex') return badRequest(`invalid pattern: ${error.reason}`)
  return error.kind === 'missing' ? notFound() : undefined
}
