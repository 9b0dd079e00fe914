/**
 * Every cause for which a node nacks or drops a message, or ends a connection, channel or consumer. The metrics, the HTTP
 * API, the manual and the simulator's checks all read this table. The names are public, so a released one never changes.
 */

/**
 * `choice`: the result of a setting, a stated limit, or a request of a client or operator. `failure`: a part of the cluster
 * has failed. `defence`: the node has protected itself or other clients, which ordinary clients must never cause.
 */
export type CauseGroup = 'choice' | 'failure' | 'defence'

interface CauseRow {
  readonly group: CauseGroup
  readonly meaning: string
  readonly remedy: string
}

export const CAUSES = {
  // The user's choice: messages
  unroutable: {
    group: 'choice',
    meaning: 'No binding matched the message or its dead-lettered copy.',
    remedy: 'Add a binding or an alternate exchange.',
  },
  maxLength: {
    group: 'choice',
    meaning: 'The queue was at max-length or max-length-bytes.',
    remedy: 'Add consumers, or raise the limit.',
  },
  storageLimit: {
    group: 'choice',
    meaning: 'The vhost or user was at its storage limit.',
    remedy: 'Drain its queues, or raise the limit.',
  },
  messageExpired: {
    group: 'choice',
    meaning: "The message's TTL ended.",
    remedy: 'Raise the TTL, or set a dead-letter exchange.',
  },
  streamRetention: {
    group: 'choice',
    meaning: 'A stream removed the message before a consumer group had read it.',
    remedy: 'Raise max-age or max-length-bytes, or consume faster.',
  },
  deliveryLimit: {
    group: 'choice',
    meaning: 'The message reached the delivery limit.',
    remedy: 'Fix the consumer, or set a dead-letter exchange.',
  },
  consumerRejected: {
    group: 'choice',
    meaning: 'A consumer rejected the message without requeuing it.',
    remedy: 'Set a dead-letter exchange.',
  },
  duplicate: {
    group: 'choice',
    meaning: 'Deduplication recognised the message.',
    remedy: 'Give different messages different ids.',
  },
  superseded: {
    group: 'choice',
    meaning: 'An MQTT retained message or will was already delivered or outdated.',
    remedy: 'No action is needed.',
  },
  messageTooLarge: {
    group: 'choice',
    meaning: 'The message or frame exceeded a size limit.',
    remedy: 'Send smaller messages, or raise the limit that the error names.',
  },
  transactionRefused: {
    group: 'choice',
    meaning: 'A transaction exceeded a limit, or conflicted with another change.',
    remedy: 'Retry, or commit smaller transactions.',
  },
  queueDeleted: {
    group: 'choice',
    meaning: 'The queue or MQTT session was deleted, renamed or has expired.',
    remedy: 'Check x-expires and auto-delete, and declare it again.',
  },

  // The user's choice: clients
  authenticationFailed: {
    group: 'choice',
    meaning: 'The credentials were missing, wrong or expired.',
    remedy: 'Correct the password, certificate or token.',
  },
  accessRefused: {
    group: 'choice',
    meaning: 'The user lacks a permission.',
    remedy: 'Grant it with set_permissions.',
  },
  notFound: {
    group: 'choice',
    meaning: 'The vhost, exchange or queue does not exist.',
    remedy: 'Declare it, or correct the name.',
  },
  invalidRequest: {
    group: 'choice',
    meaning: 'A request was invalid, or conflicted with an existing object.',
    remedy: 'Correct the request that the error names.',
  },
  protocolError: {
    group: 'choice',
    meaning: 'The client violated the protocol, or its TLS handshake failed.',
    remedy: 'Check the port, the TLS setting and the client library.',
  },
  countLimit: {
    group: 'choice',
    meaning: 'A limit on connections, channels, consumers, queues or requests was reached.',
    remedy: 'Close unused ones, or raise the limit.',
  },
  consumerTimeout: {
    group: 'choice',
    meaning: 'A delivery was not acknowledged within the consumer timeout.',
    remedy: 'Acknowledge sooner, or raise the timeout in the error.',
  },
  takenOver: {
    group: 'choice',
    meaning: 'Another client uses the same client id or publisher name.',
    remedy: 'Give each client a unique id or name.',
  },
  closedByOperator: {
    group: 'choice',
    meaning: 'An operator closed the connection, or deleted its user or vhost.',
    remedy: 'See the audit log.',
  },
  maintenance: {
    group: 'choice',
    meaning: 'The node was stopping, draining or switching sites.',
    remedy: 'Connect to another node.',
  },

  // Failures
  leaderUnreachable: {
    group: 'failure',
    meaning: "The queue's leader was down or unreachable.",
    remedy: 'Restore the node or network, and retry. Replicate the queue.',
  },
  leaderChanged: {
    group: 'failure',
    meaning: "The queue's leader changed during the operation.",
    remedy: 'Retry. The queue may already have the message.',
  },
  tooFewReplicas: {
    group: 'failure',
    meaning: 'Too few replicas of the queue were in sync.',
    remedy: 'Start the nodes of its replicas.',
  },
  diskHung: {
    group: 'failure',
    meaning: "The node's disk did not complete a write.",
    remedy: 'Check the disk, and retry.',
  },
  diskFull: {
    group: 'failure',
    meaning: "The node's disk was full.",
    remedy: 'Free disk space, and raise disk_free_limit.',
  },
  queueNotReady: {
    group: 'failure',
    meaning: 'The queue had not yet stored its definition or loaded its state.',
    remedy: "Retry, and check the leader's disk.",
  },
  commitInterrupted: {
    group: 'failure',
    meaning: 'A stall or failover interrupted a staged commit, which was rolled back.',
    remedy: 'Repeat the transaction.',
  },
  messageLocked: {
    group: 'failure',
    meaning: 'Another transaction had locked a redelivered message.',
    remedy: 'Repeat the transaction.',
  },
  exclusiveConflict: {
    group: 'failure',
    meaning: 'A consumer could not resume, because it or another consumer is exclusive.',
    remedy: 'Subscribe again, or use a single active consumer.',
  },
  noMetadataQuorum: {
    group: 'failure',
    meaning: 'The node could not reach a majority of the disc nodes.',
    remedy: 'Restore the nodes or the network.',
  },
  nodeIsolated: {
    group: 'failure',
    meaning: 'The cluster continued without this node during a partition or stall.',
    remedy: 'Reconnect, and check the network and CPU.',
  },
  outageBufferFull: {
    group: 'failure',
    meaning: 'Too many publishes without confirms waited for an unreachable node.',
    remedy: 'Restore the node. Use publisher confirms.',
  },
  messageDamaged: {
    group: 'failure',
    meaning: 'The message could not be read from disk.',
    remedy: 'Replace the disk. Replicate the queue.',
  },
  internalError: {
    group: 'failure',
    meaning: 'An unexpected exception occurred.',
    remedy: 'Report it with the log.',
  },
  unreported: {
    group: 'failure',
    meaning: "The queue's leader runs a newer version, and reported an unknown cause.",
    remedy: 'Finish the upgrade.',
  },

  // Defences
  streamBufferFull: {
    group: 'defence',
    meaning: 'The buffer of uncommitted writes to a stream was full.',
    remedy: 'Limit the unconfirmed publishes of each client.',
  },
  notificationBufferFull: {
    group: 'defence',
    meaning: 'The buffer of firehose, event or log messages was full.',
    remedy: 'Bind fewer queues to that exchange.',
  },
  memoryLimit: {
    group: 'defence',
    meaning: 'The share of memory that the error names was used up.',
    remedy: 'Add memory, or reduce that use.',
  },
  resourceAlarm: {
    group: 'defence',
    meaning: 'A closed connection still had publishes that an alarm blocked.',
    remedy: 'Clear the alarm. Wait for confirms before closing.',
  },
  stalledReader: {
    group: 'defence',
    meaning: 'The client stopped reading from its socket.',
    remedy: 'Lower its prefetch count, or read in a separate thread.',
  },
  stalledSender: {
    group: 'defence',
    meaning: 'The client left a large message incomplete while others needed the memory.',
    remedy: "Check the client's network.",
  },
  slowSubscriber: {
    group: 'defence',
    meaning: 'The backlog of an MQTT subscriber or direct reply consumer was full.',
    remedy: 'Consume faster, or use a persistent session or a queue.',
  },
  missedHeartbeats: {
    group: 'defence',
    meaning: 'The client sent nothing within the heartbeat or keep-alive timeout.',
    remedy: 'Send heartbeats during long jobs, or raise the timeout.',
  },
  handshakeTimeout: {
    group: 'defence',
    meaning: 'The client did not complete its handshake in time.',
    remedy: 'Check the network and the TLS setting.',
  },
  closeTimeout: {
    group: 'defence',
    meaning: 'The remaining input of a closed connection could not be processed in time.',
    remedy: 'Wait for confirms before closing.',
  },
} as const satisfies Record<string, CauseRow>

export type Cause = keyof typeof CAUSES

/** A node of another version may name a cause that this one lacks. */
export function isCause(name: unknown): name is Cause {
  return typeof name === 'string' && Object.hasOwn(CAUSES, name)
}
