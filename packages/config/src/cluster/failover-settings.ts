/** The timeouts after which a node that does not respond is unreachable, and then gone. */
import { duration } from '../values/amount.ts'
import { optional, single } from '../values/setting.ts'

const TICKTIME_SECONDS = 5

export const FAILOVER_SETTINGS = {
  failoverTimeoutSeconds: optional({
    key: 'failover_timeout',
    type: duration('s', 1, 120, 5),
    defaultText: '5, or 1 per 40,000 replicated queues if that is more; `net_ticktime` if that is below 5',
    text: "Time without heartbeats after which a node is unreachable, and its replicated queues and the metadata fail over. A node's lease on the metadata lasts half as long. A node whose process has exited counts as down at once. The lowest value of all nodes applies.",
  }),
  netTicktimeSeconds: single({
    key: 'net_ticktime',
    type: duration('s', 1, 120, TICKTIME_SECONDS),
    default: TICKTIME_SECONDS,
    text: 'Time without heartbeats after which `unreachable_node_timeout` starts, unless `failover_timeout` is longer. As in RabbitMQ, a high value does not delay the failover of quorum queues.',
  }),
  unreachableNodeTimeoutSeconds: single({
    key: 'unreachable_node_timeout',
    type: duration('s', 0, 3600, 60),
    default: 60,
    text: 'Time after `net_ticktime` in which a stalled or unreachable node can return with its transient queues, transient messages and clients. Afterwards its transient queues are deleted, and it restarts its application when it returns. The value of the metadata leader applies, so set the same value on all nodes.',
  }),
}

/** For `Config.notices`. */
export function failoverNotices(values: {
  readonly netTicktimeSeconds: number
  readonly failoverTimeoutSeconds: number | undefined
}): readonly string[] {
  const { netTicktimeSeconds: seconds, failoverTimeoutSeconds } = values
  if (seconds <= TICKTIME_SECONDS || failoverTimeoutSeconds !== undefined) return []
  return [
    `replicated queues and the metadata fail over after ${TICKTIME_SECONDS} s, or later in very large clusters, whatever net_ticktime is. To keep waiting ${seconds} s, set failover_timeout = ${seconds}`,
  ]
}
