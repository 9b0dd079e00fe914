/** How often somebody has logged in, or tried to. */
export type LoginCounts = { readonly succeeded: number; readonly failed: number }

/** What queues have given to the clients of a node since it started. */
export type DeliveryTotals = {
  /** To consumers and by basic.get. */
  readonly delivered: number
  /** Of those the ones that needed no acknowledgement. */
  readonly deliveredNoAck: number
  /** Of `delivered` those by basic.get, with and without an acknowledgement to come. */
  readonly got: number
  readonly gotNoAck: number
  readonly getsEmpty: number
  readonly acknowledged: number
  readonly redelivered: number
}

/** What one node has now, and what has happened on it since it started; JSON, for it travels between nodes. */
export type NodeTotals = DeliveryTotals & {
  readonly connections: number
  readonly channels: number
  readonly consumers: number
  /** Channels that have published. */
  readonly publishers: number
  /** Of the queues that it leads. */
  readonly messagesReady: number
  readonly messagesUnacknowledged: number
  /** Absent from older nodes. */
  readonly messagesDelayed?: number
  readonly messagesDeadLettered?: number
  readonly messageBytesReady: number
  readonly messageBytesUnacknowledged: number
  readonly queueConsumers: number
  /** Only on its disk: those of its mirrors too, and once what is in several queues. Absent from older nodes. */
  readonly messagesPagedOut?: number

  /** By protocol, since they were last forgotten; absent from older nodes. */
  readonly logins?: { readonly amqp091: LoginCounts; readonly http: LoginCounts }

  readonly connectionsOpened: number
  readonly connectionsClosed: number
  readonly channelsOpened: number
  readonly channelsClosed: number
  readonly queuesDeclared: number
  readonly queuesCreated: number
  readonly queuesDeleted: number

  readonly published: number
  /** Of those the ones that ask for a confirm. */
  readonly publishedConfirm: number
  readonly confirmed: number
  readonly dropped: number
  readonly returned: number
  /** What of the deliveries came from quorum queues; absent from older nodes. */
  readonly ofQuorum?: DeliveryTotals
  /** Of the queues that it leads, or has led. */
  readonly enqueued: number
  readonly diskWrites: number
  /** Reads of paged-out messages from the message log. Absent from older nodes. */
  readonly diskReads?: number
  /** Traffic of closed connections. Absent from older nodes. */
  readonly vhostBytes?: readonly (readonly [vhost: string, received: number, sent: number])[]
}
