/**
 * Routes without authentication, as in RabbitMQ: the probes of orchestrators, and the version. They contact no other
 * node.
 */
import type { NodeControl } from '@warren/operations'
import type { Resource, Resources } from '../../endpoint/endpoint.ts'
import { json } from '../../http/reply.ts'
import type { JsonObject } from '../../http/request-body.ts'

/** Returns the details of a failure, or undefined. */
type Check = (node: NodeControl) => JsonObject | undefined

export const PROBE_ROUTES: Resources = {
  '/version': {
    GET: {
      needs: 'nobody',
      summary: 'Get the RabbitMQ version that Warren reports',
      run: ({ node }) => json(node.snapshot().rabbitmqVersion),
    },
  },
  '/health/checks/is-in-service': probe('Check that this node is in service', notInService),
  '/health/checks/below-node-connection-limit': probe(
    'Check that this node is below its connection limit',
    atConnectionLimit,
  ),
  '/health/checks/ready-to-serve-clients': probe(
    'Check that this node is ready to serve clients',
    (node) => notInService(node) ?? noListener(node) ?? atConnectionLimit(node),
  ),
  '/health/checks/reached-target-cluster-size': probe('Check that the cluster has its target size', belowTargetSize),
}

function probe(summary: string, check: Check): Resource {
  return {
    GET: {
      needs: 'nobody',
      summary,
      run({ node }) {
        const failure = check(node)
        if (failure === undefined) return json({ status: 'ok' })
        return { kind: 'json', status: 503, value: { status: 'failed', ...failure } }
      },
    },
  }
}

/** Stopped, starting, paused by a partition, or in maintenance mode. */
function notInService(node: NodeControl): JsonObject | undefined {
  const isServing = node.appState === 'running' && node.app()?.metadata.member(node.id)?.isDraining !== true
  return isServing ? undefined : { reason: 'this rabbit node is not currently available to serve' }
}

function noListener(node: NodeControl): JsonObject | undefined {
  const isListening = node.snapshot().listeners.some(({ protocol }) => protocol.startsWith('amqp'))
  return isListening ? undefined : { reason: 'no active listeners for AMQP/AMQPS' }
}

/** The limit is `connection_max`, or what the file descriptors allow. */
function atConnectionLimit(node: NodeControl): JsonObject | undefined {
  const { connectionCount: connections, fileDescriptors } = node.snapshot()
  const configured = Number(node.environment()['connection_max'] ?? Number.POSITIVE_INFINITY)
  const limit = Math.min(configured, fileDescriptors.socketsLimit || Number.POSITIVE_INFINITY)
  return connections < limit ? undefined : { reason: 'node connection limit is reached', connections }
}

/** Counts members whether they run or not, as RabbitMQ does: a restarted node must not wait for the others. */
function belowTargetSize(node: NodeControl): JsonObject | undefined {
  const members = [...(node.app()?.metadata.members() ?? [])]
  const target = node.snapshot().targetClusterSize ?? 1
  if (members.length >= target) return undefined
  const online = members.filter(({ running }) => running).length
  return { reason: `target cluster size not reached: ${online} of ${target} nodes are online`, online, target }
}
