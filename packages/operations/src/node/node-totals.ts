export type LoginCounts = { readonly succeeded: number; readonly failed: number }

/** Deliveries to a node's clients since it started. */
export type DeliveryTotals = {
  /** To consumers and by `basic.get`. */
  readonly delivered: number
  /** The part of `delivered` that needed no acknowledgement. */
  readonly deliveredNoAck: number
  /** The part of `delivered` by `basic.get`, with and without acknowledgement. */
  readonly got: number
  readonly gotNoAck: number
  readonly getsEmpty: number
  readonly acknowledged: number
  readonly redelivered: number
}

/** A node's gauges, and its counters since it started. Nodes send them to each other as JSON. */
export type NodeTotals = DeliveryTotals & {
  readonly connections: number
  readonly channels: number
  readonly consumers: number
  /** Channels that have published. */
  readonly publishers: number
  /** The message counts cover the queues that the node leads. */
  readonly messagesReady: number
  readonly messagesUnacknowledged: number
  /** Absent from older nodes. */
  readonly messagesDelayed?: number
  readonly messagesDeadLettered?: number
  readonly messageBytesReady: number
  readonly messageBytesUnacknowledged: number
  readonly queueConsumers: number
  /**
   * Messages that are only on disk, those of mirrors included. A message in several queues counts once. Absent from
   * older nodes.
   */
  readonly messagesPagedOut?: number

  /** By protocol, since the last reset. Absent from older nodes. */
  readonly logins?: { readonly amqp091: LoginCounts; readonly http: LoginCounts }

  readonly connectionsOpened: number
  readonly connectionsClosed: number
  readonly channelsOpened: number
  readonly channelsClosed: number
  readonly queuesDeclared: number
  readonly queuesCreated: number
  readonly queuesDeleted: number

  readonly published: number
  /** The part of `published` that requested a confirm. */
  readonly publishedConfirm: number
  readonly confirmed: number
  readonly dropped: number
  readonly returned: number
  /** The deliveries from quorum queues. Absent from older nodes. */
  readonly ofQuorum?: DeliveryTotals
  /** Into queues while this node was their leader. */
  readonly enqueued: number
  readonly diskWrites: number
  /** Reads of paged-out messages from the message log. Absent from older nodes. */
  readonly diskReads?: number
  /** Traffic of closed connections. Absent from older nodes. */
  readonly vhostBytes?: readonly (readonly [vhost: string, received: number, sent: number])[]
}
