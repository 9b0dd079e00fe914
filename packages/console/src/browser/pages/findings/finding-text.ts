/** The title and advice for each finding type. */
import type { ListedFinding as Finding } from '@warren/operations/types'
import type { Table } from '../../state/api-types.ts'
import { bytesText, counted, countText, isKnown, rateText } from '../../text/amounts.ts'
import { durationText } from '../../text/times.ts'

interface FindingText {
  /** Lower-case, because the object's name usually precedes it. */
  readonly title: string
  readonly advice: string
}

const list = (value: unknown): readonly unknown[] => (Array.isArray(value) ? value : [])
const names = (value: unknown): string => list(value).map(String).join(', ')
const number = (value: unknown): number => (isKnown(value) ? value : 0)

const byQueues = (queues: unknown): string => (list(queues).length === 0 ? '' : ` by ${names(queues)}`)

/** In the notation of `max-delivery-rate`, with the shortest period that has a whole message. */
function limitText(perSecond: number): string {
  const [seconds, unit] = perSecond >= 1 ? [1, 's'] : perSecond * 60 >= 1 ? [60, 'm'] : [3600, 'h']
  return `${Number((perSecond * seconds).toPrecision(6))}/${unit}`
}

const causeText = (obstacle: unknown): string => (typeof obstacle === 'string' ? `Cause: ${obstacle}. ` : '')

/** The broker's own clients, such as shovels, have no user. */
const clientText = (user: unknown, place: unknown): string =>
  `${user === '' ? '' : `${String(user)}, `}on ${String(place)}`

/** The states of a shovel or link that is connected, but cannot deliver. */
const isObstructed = (state: unknown): boolean => state === 'blocked' || state === 'nacked'
const obstructionText = (reason: unknown): string =>
  `${causeText(reason ?? 'the destination has a memory or disk alarm')}The messages wait at the source.`

const HEALTHY = 'healthy'
const ROUND_TRIP = ' With a prefetch of 1, every message waits for a network round trip. Increase the prefetch.'

/** The broker cannot see how many of its unacknowledged messages a consumer works on, so no time is called a job's. */
function consumerPace({ ms_per_message: gapMs, ms_until_ack: ackMs, messages_unacknowledged: count }: Table): string {
  const time = (ms: unknown): string => (number(ms) < 1000 ? `${countText(ms)} ms` : durationText(ms))
  if (!isKnown(ackMs)) return `Each consumer acknowledges a message every ${time(gapMs)}.`
  return `A message takes about ${time(ackMs)} from delivery to acknowledgement, with ${countText(count)} unacknowledged at a time.`
}

const TEXTS: Readonly<Record<string, (facts: Table) => FindingText>> = {
  queue_unavailable: ({ state, leader, durable, in_sync, needed, missing, restoring }) => {
    if (restoring === true)
      return {
        title: `unavailable while ${String(leader)} restores it from other replicas`,
        advice:
          'If this does not end, check that this node, the other replicas and the standby nodes are running and have no disk alarm.',
      }
    return state === 'minority'
      ? {
          title: `only ${countText(in_sync)} of ${countText(needed)} required replicas are in sync, so publishes are not confirmed`,
          advice: `Start the missing nodes: ${names(missing)}. Publishers must resend rejected messages.`,
        }
      : {
          title: `unavailable because ${String(leader)} is down`,
          advice:
            durable === true
              ? 'Persistent messages become available when the node restarts. Unreplicated messages are lost if the node is not recovered.'
              : 'The queue is transient, so its messages are lost.',
        }
  },
  no_consumers: (facts) => {
    const { messages_ready: count, last_consumer: last } = facts
    const messages = counted(number(count), 'message')
    if (facts['dead_letter_queue'] === true)
      return {
        title: `dead-letter queue with ${messages}`,
        advice: 'Inspect or redrive the messages in the “Messages” tab.',
      }
    if (facts['abandoned_by_shovel'] === true)
      return {
        title: `abandoned subscription of a shovel, with ${messages}`,
        advice: 'No shovel will read this queue again. Move any messages that you need, and delete the queue.',
      }
    if (facts['wait_queue'] === true)
      return { title: `wait queue with ${messages}`, advice: 'Each message is dead-lettered when its TTL ends.' }
    if (facts['mqtt_session'] === true)
      return {
        title: `the MQTT client is disconnected, ${ready(count)}`,
        advice: 'The client receives the messages when it resumes its session.',
      }
    return {
      title: `no consumers, ${ready(count)}`,
      advice: isTable(last)
        ? `The last consumer was ${clientText(last['user'], last['channel'])}.`
        : 'No consumer has connected recently. Check that the application is running and uses this queue name.',
    }
  },
  paused: () => ({
    title: 'deliveries are paused',
    advice: 'The queue accepts messages, but delivers none. Resume it with “ctl resume_queue”.',
  }),
  shovel_down: ({ state, reason }) =>
    isObstructed(state)
      ? { title: 'the shovel cannot deliver', advice: obstructionText(reason) }
      : { title: 'the shovel has stopped', advice: `Last error: ${String(reason)}` },
  shovel_queue_full: ({ bytes, limit_bytes: limit }) => ({
    title: `the queue of a shovel has reached ${Math.floor((100 * number(bytes)) / number(limit))} % of its size limit`,
    advice: 'By default, a full queue rejects publishes. Repair or delete the shovel, or raise x-max-length-bytes.',
  }),
  shovel_queue_refused: ({ temporary, reason }) => ({
    title:
      temporary === true
        ? 'the shovel has only a temporary queue, and loses messages while it is down'
        : 'the shovel’s existing queue does not have its src-queue-args',
    advice: `The source has answered: ${String(reason)}. Correct that, and restart the shovel.`,
  }),
  link_down: ({ upstream, state, reason }) => ({
    title: `the federation link to upstream ${String(upstream)} ${isObstructed(state) ? 'cannot deliver' : 'is down'}`,
    advice: isObstructed(state) ? obstructionText(reason) : `Last error: ${String(reason)}`,
  }),
  upstream_missing: ({ key, value }) => ({
    title: `the policy’s ${String(key)} “${String(value)}” selects no existing upstream`,
    advice: 'Nothing is federated. Correct the name, or add the upstream in the policy’s vhost.',
  }),
  link_suspended: ({ command }) => ({
    title: 'suspended by an import, because another cluster may run it',
    advice: `Check its addresses. Once it has stopped there, start it with “${String(command)}”. Start a shovel from a local exchange before clients publish to that exchange.`,
  }),
  link_to_retired_broker: ({ broker }) => ({
    title: `connects to ${String(broker)}, which a migration has retired`,
    advice:
      'Change the address, or delete the link. An address without a host, such as amqp:///VHOST, means this cluster.',
  }),
  publishes_nacked: ({ nacked, meaning, remedy }) => ({
    title: `publishes are being nacked (at least ${countText(nacked)} so far)`,
    advice: `${String(meaning)} ${String(remedy)}`,
  }),
  publishes_waiting: ({ node, messages, dropped }) => ({
    title: `${counted(number(messages), 'message')} without confirms waiting on node ${String(node)}${number(dropped) > 0 ? `, and ${countText(dropped)} dropped at its limit` : ''}`,
    advice:
      'They arrive when their queue is available again. Until then, do not reset or remove the node that holds them.',
  }),
  stuck: ({ messages_unacknowledged: unacked, holders }) => ({
    title: `consumers are stuck with ${counted(number(unacked), 'message')} unacknowledged`,
    advice: `${holderText(holders)}If the client is hung, close its connection to requeue the messages.`,
  }),
  consumer_timeout_near: ({ unacked_ms: unacked, timeout_ms: timeout, setting, last_consumer: consumer }) => ({
    title: `a delivery is unacknowledged after ${durationText(number(unacked))}, and times out at ${durationText(number(timeout))}`,
    advice: `${isTable(consumer) ? `The consumer is ${clientText(consumer['user'], consumer['channel'])}. ` : ''}At the timeout the message is requeued, and its job starts again. If jobs take this long, increase the ${String(setting)}.`,
  }),
  missed_heartbeats: ({ connections_lost: lost, last_consumer: consumer }) => ({
    title: `${counted(number(lost), 'connection')} closed for missed heartbeats while holding a delivery`,
    advice: `${isTable(consumer) ? `The last one was ${clientText(consumer['user'], consumer['connection'])}. ` : ''}A worker that sends no heartbeats during a long job never completes it. Run jobs outside of the connection’s thread, or increase the client’s heartbeat timeout.`,
  }),
  old_transaction: ({ exchange, pending }) => ({
    title: `an old transaction is undecided (${counted(number(pending), 'transaction')} pending)`,
    advice: `Check that the application consumes the check queue of exchange '${exchange}', or decide the transaction on that exchange's page.`,
  }),
  commits_blocked: ({ exchange, messages, blocked_by: queues }) => ({
    title: `routing is blocked for ${counted(number(messages), 'decided message')}${byQueues(queues)}`,
    advice: `${typeof exchange === 'string' ? `A queue behind exchange '${exchange}'` : 'A queue or stream of a transaction'} is full or unavailable. Drain it, raise its length limit, or start its node.`,
  }),
  dead_letters_blocked: ({ messages, exchange, blocked_by: queues }) => ({
    title: `dead-lettering is blocked for ${counted(number(messages), 'message')}${byQueues(queues)}`,
    advice:
      typeof exchange === 'string'
        ? `A queue behind the dead-letter exchange '${exchange}' is full or unavailable, or no queue is bound. Drain it, raise its length limit, start its node, or add a binding.`
        : 'The queue that keeps dropped messages is unavailable. Check that a majority of the nodes is running.',
  }),
  dead_letters_growing: ({ received, messages_ready: count }) => ({
    title: `dead-letter queue is growing: ${counted(number(received), 'message')} received, ${ready(count)}`,
    advice:
      'The dead-letter history of each message names its queue and the reason. Fix the cause, and then move the messages back to their origin, or purge them.',
  }),
  messages_discarded: ({ dropped, meaning, remedy }) => ({
    title: `messages are being discarded (at least ${countText(dropped)} so far)`,
    advice: `${String(meaning)} ${String(remedy)} If this is intended, mute the finding.`,
  }),
  unroutable_retained: ({ messages, source }) => ({
    title: `retaining ${counted(number(messages), 'message')} that '${String(source)}' could route to no queue`,
    advice:
      'Add the missing exchange or binding. Then restore the messages with “ctl restore_dropped”, or move or purge them. At the node’s limit, the oldest are dropped.',
  }),
  redelivery_loop: ({ delivered_per_second: all, redelivered_per_second: again }) => ({
    title: `redelivery loop: ${rateText(again)} of ${rateText(all)} delivered are redeliveries`,
    advice:
      'A consumer keeps requeueing messages or crashes on them. Inspect the first message, and set a delivery limit to dead-letter poison messages.',
  }),
  single_active_consumer: ({ waiting: others, messages_ready: count }) => ({
    title: `one active consumer, ${countText(others)} on standby, ${ready(count)}`,
    advice:
      'A single active or exclusive consumer preserves order, so adding consumers does not help. If order only matters per key, use “Spread over consumers” to activate all consumers.',
  }),
  rate_limited: ({ limit_per_second: limit, messages_ready: count, empty_in_seconds: seconds }) => ({
    title: `the delivery rate is limited to ${limitText(number(limit))}, ${ready(count)}`,
    advice: `${isKnown(seconds) ? `The backlog will be delivered in ${durationText(seconds * 1000)}.` : 'Messages are published faster than the limit allows.'} Adding consumers does not help. To deliver faster, raise max-delivery-rate.`,
  }),
  policy_discards_messages: ({ policy, operator_policy: operatorPolicy, key }) => ({
    title: `under policy ${policy ?? operatorPolicy}, this queue discards messages that RabbitMQ would keep`,
    advice:
      key === 'overflow'
        ? 'The queue’s x-overflow takes precedence over the policy’s reject-publish. Remove the argument, or add a dead letter exchange.'
        : `RabbitMQ would not apply the policy’s ${key} to a classic queue. Apply the policy to quorum queues only, or add a dead letter exchange.`,
  }),
  burst: ({ published_per_second: now, usual_per_second: usual }) => ({
    title: `publish burst: ${rateText(now)} instead of the usual ${rateText(usual)}`,
    advice: 'Consumers will catch up after the burst if the queue has enough capacity.',
  }),
  slow_consumers: ({
    published_per_second: come,
    acknowledged_per_second: go,
    consumers,
    consumers_needed: needed,
    one_at_a_time: isOneAtATime,
    ...times
  }) => ({
    title: `consumers are too slow: ${rateText(come)} published, ${rateText(go)} acknowledged`,
    advice:
      (isKnown(needed)
        ? `${consumerPace(times)} Keeping up needs ${countText(needed)} consumers; there ${consumers === 1 ? 'is' : 'are'} ${countText(consumers)}.`
        : 'Add consumers or increase their prefetch.') + (isOneAtATime === true ? ROUND_TRIP : ''),
  }),
  replicas_out_of_sync: ({ mirrors_in_sync: has, mirrors_wanted: wanted, missing }) => ({
    // The facts do not count the leader.
    title: `${countText(number(has) + 1)} of ${counted(number(wanted) + 1, 'replica')} ${has === 0 ? 'is' : 'are'} in sync`,
    advice:
      list(missing).length > 0
        ? `Missing nodes: ${names(missing)}.`
        : 'Run “ctl rebalance all --repair” to synchronise the replicas of all queues.',
  }),
  under_replicated: ({ replicas, replicas_wanted: wanted }) => ({
    title: `has only ${countText(replicas)} of ${counted(number(wanted), 'replica')}`,
    advice: 'Run “ctl rebalance all --repair” to add the missing replicas of all queues.',
  }),
  zone_critical: ({ kind, disc_nodes_left: left, disc_nodes_needed: needed, ...queues }) => {
    const stopped = number(queues['queues_unavailable']) + number(queues['queues_not_confirming'])
    const losesQuorum = number(left) < number(needed)
    const costs = [
      ...(losesQuorum ? ['cost the metadata quorum'] : []),
      ...(stopped > 0 ? [`stop ${counted(stopped, 'replicated queue')}`] : []),
    ]
    return {
      title: `the loss of this ${String(kind)} would ${costs.join(' and ')}`,
      advice: losesQuorum
        ? `A majority of the disc nodes must run outside each ${String(kind)}. Start the nodes that are down, or add disc nodes elsewhere.`
        : 'Start the nodes that are down, and use “Rebalance” on the cluster page to spread the replicas.',
    }
  },
  node_busy: ({ thread, load, io_threads: ioThreads }) => ({
    title: `is limited by its thread ${String(thread)}, which was ${Math.round(100 * Number(load))} % busy for a minute`,
    advice:
      thread !== 'main'
        ? 'Raise io_threads if the machine has idle cores.'
        : ioThreads === 0
          ? 'The node has no I/O threads. Set io_threads if it has idle cores, or spread its queues and clients over more nodes.'
          : 'Spread its queues and clients over more nodes. The node’s page shows its current workload.',
  }),
  node_stalled: ({ stall_ms: ms, heaviest_vhost: vhost, heaviest_connection: connection }) => {
    const heaviest = [
      ...(typeof vhost === 'string' ? [`virtual host '${vhost}'`] : []),
      ...(typeof connection === 'string' ? [`connection ${connection}`] : []),
    ]
    const cause =
      heaviest.length === 0 ? 'No client did much of the work.' : `Most work came from ${heaviest.join(' and ')}.`
    return {
      title: `stalled for ${durationText(ms)}, which delayed all of its clients`,
      advice: `${cause} The node’s page shows its current workload.`,
    }
  },
  duplicate_node: ({ address, copy_address: copy }) => ({
    title: `runs at ${String(address)}, and a copy of it at ${String(copy)} was refused`,
    advice: 'Stop the copy. Then delete its data directory, or make it a separate cluster with ctl detach_copy.',
  }),
  certificate_expiring: ({ subject, expires, ports }) => ({
    title: `the certificate ${String(subject ?? 'of a listener')} is valid only until ${String(expires).slice(0, 10)}`,
    advice: `From then on, TLS handshakes fail on port ${names(ports)}. Renew it in certfile or cacertfile; the node reloads these files.`,
  }),
  clock_skew: ({ ahead_ms: ms }) => ({
    title: `its clock is ${durationText(Math.abs(number(ms)))} ${number(ms) > 0 ? 'ahead of' : 'behind'} the other nodes’ clocks`,
    advice: 'Synchronise the clocks with NTP. Until then, streams can delete messages early or late.',
  }),
  future_timestamps: ({ ahead_ms: ms }) => ({
    title: `has messages that are dated up to ${durationText(ms)} in the future`,
    advice: 'Check the nodes’ clocks. Once they are right, max-age removes these messages together with the next one.',
  }),
  setting_differs: ({ setting, values }) => ({
    title: `the nodes have different values for ${String(setting)}`,
    advice: `${names(Object.entries(values ?? {}).map(([node, value]) => `${node} has ${String(value)}`))}. Finish the change node by node, or mute this finding.`,
  }),
  too_few_disc_nodes: ({ disc_nodes: count, ram_nodes: nodes }) => ({
    title: `only ${counted(number(count), 'disc node')}, so the cluster lacks the guarantees of three nodes`,
    advice: `${count === 1 ? 'No queue fails over while the disc node is down.' : 'With the present partition handling, a failure stops both disc nodes or lets both sides of a partition serve.'} Ram nodes have no vote: ${names(nodes)}. Add disc nodes, or move the queues off a ram node and run “ctl change_cluster_node_type disc”.`,
  }),
  no_witness: ({ tie_breaker: node }) => ({
    title: `two disc nodes without a witness, of which ${String(node)} is the tie-breaker`,
    advice: `If ${String(node)} freezes or loses power, the other node pauses until you run “ctl force_boot” on it. With a third node on another machine, even a small ram node, either disc node continues by itself.`,
  }),
  upgrade_unfinished: ({ disabled_flags: flags, older_nodes: nodes }) => ({
    title: `the upgrade is unfinished, with ${counted(list(flags).length, 'feature flag')} disabled`,
    advice: `The cluster has only the guarantees of the older version. ${list(nodes).length === 0 ? 'Run' : `Upgrade ${names(nodes)}, and then run`} “ctl enable_feature_flag all”. That cannot be undone.`,
  }),
  node_degraded: ({ state, part, demoted }) => ({
    title: `has a ${String(state)} ${part === 'cpu' ? 'CPU' : String(part)}`,
    advice:
      demoted === true
        ? 'Other nodes lead its replicated queues. Repair or replace the node: another failure would delay or stop them.'
        : 'Confirms that need this node are delayed. Check the limits and the load of its volume, CPU and network.',
  }),
  sync_paused: ({ resources, queues }) => ({
    title: `is near its ${list(resources).join(' and ')} alarm, so its new replicas of ${counted(number(queues), 'queue')} are not synchronised`,
    advice: 'Drain queues, or add memory or disk space. The synchronisation then continues by itself.',
  }),
  no_zone: () => ({
    title: 'has no zone, although other nodes have one',
    advice: 'Set node.zone and restart the node. Until then, replicas are placed as if it were in a zone of its own.',
  }),
  damaged: ({ messages, nodes, offsets, reason }) => ({
    title:
      typeof reason === 'string'
        ? `The stream cannot be opened on ${names(nodes)}: ${reason}`
        : `${counted(number(messages), 'message')} could not be read from disk on ${names(nodes)}`,
    advice: Array.isArray(offsets)
      ? `No reachable replica has an intact copy. Check the disk. Damaged offsets: ${offsets.map((range) => [range].flat().join(' to ')).join(', ') || 'none known'}.`
      : 'The messages are lost, and the queue continues without them. Check the disk. The queue’s page lists the damaged messages.',
  }),
  steady: ({ messages, growth_per_second: growth, empty_in_seconds: empty, full_in_seconds: full, measured }) => ({
    title:
      messages === 0
        ? `${HEALTHY}: the queue is empty`
        : isKnown(empty)
          ? `draining: empty in ${durationText(empty * 1000)} at the current rate`
          : isKnown(full)
            ? `filling: full in ${durationText(full * 1000)} at the current rate`
            : measured === false
              ? 'measuring the queue’s rates'
              : number(growth) > 0
                ? `growing by ${rateText(growth)}`
                : `${HEALTHY}: the queue length is stable`,
    advice: '',
  }),
  alarm: ({ resource }) => ({
    title:
      resource === 'disk'
        ? 'publishers are blocked by a disk alarm'
        : `publishers are blocked by a ${String(resource)} alarm`,
    advice: 'Publishers resume when the alarm clears. Drain the queues, or add memory or disk space.',
  }),
  vhost_alarm: ({ resource, node, bytes }) => ({
    title: `publishers are blocked, because the virtual host uses ${bytesText(bytes)} of ${resource === 'disk' ? 'disk space' : 'memory'} on ${String(node)}`,
    advice: 'Other virtual hosts continue. Drain or purge its queues, or add memory or disk space.',
  }),
  partition: ({ cannot_reach: others }) => ({
    title: `cannot reach ${names(others)}`,
    advice: 'Check the network between the nodes, and that the nodes are running.',
  }),
  node_down: ({ maintenance }) => ({
    title: maintenance === true ? 'stopped for maintenance' : 'node is down',
    advice: 'Start the node. Queues without a replica on another node are unavailable until then.',
  }),
  standby_lagging: ({ lag_seconds: seconds, obstacle }) => ({
    title: `the standby site is ${durationText(number(seconds) * 1000)} behind`,
    advice: `${causeText(obstacle)}A promotion now would lose the messages that were confirmed in that time.`,
  }),
  standby_incomplete: ({ obstacle }) => ({
    title: 'the standby site has no complete copy yet',
    advice: `${causeText(obstacle)}A promotion now could lose any message.`,
  }),
  switchover_stuck: ({ phase, obstacle }) => ({
    title: 'the switchover has made no progress for five minutes',
    advice:
      phase === 'moving_votes'
        ? 'Start the nodes of both sites, so that the metadata votes can move to the new primary site.'
        : `${causeText(obstacle)}Remove the cause, or run “ctl switchover --cancel”.`,
  }),
  kept_messages: ({ messages }) => ({
    title: `keeps ${counted(number(messages), 'confirmed message')} that the promoted site never received`,
    advice: 'Run “ctl list_kept_messages”, and republish or discard them.',
  }),
  no_quorum: ({ advice }) => ({
    title: 'no metadata quorum: declarations and other changes will fail',
    advice: String(advice ?? 'Start the missing nodes.'),
  }),
}

const LABELS = new Map<string, string>([
  ['queue_unavailable', 'unavailable'],
  ['redelivery_loop', 'redelivery loop'],
  ['single_active_consumer', 'single active consumer'],
  ['replicas_out_of_sync', 'replica missing'],
  ['under_replicated', 'too few replicas'],
  ['sync_paused', 'synchronisation paused'],
  ['slow_consumers', 'slow consumers'],
  ['dead_letters_blocked', 'DLX blocked'],
  ['messages_discarded', 'discarding'],
  ['unroutable_retained', 'unroutable messages'],
  ['shovel_down', 'not moving messages'],
  ['link_down', 'not moving messages'],
  ['publishes_nacked', 'nacking'],
  ['partition', 'network partition'],
  ['vhost_alarm', 'publishers blocked'],
  ['zone_critical', 'not safe to lose'],
])

/** A short label for the queue list and for a group of findings. */
export function findingLabel(type: string): string {
  return LABELS.get(type) ?? type.replaceAll('_', ' ')
}

const NOUNS = new Map<string, string>([
  ['link', 'federation link'],
  ['vhost', 'virtual host'],
  ['cluster', 'failure domain'],
])

/** The title of several findings with the type of `finding`. `isPartial`: there may be more than `count`. */
export function groupTitle({ code, type, object }: Finding, count: number, isPartial: boolean): string {
  const objects = counted(count, NOUNS.get(object.kind) ?? object.kind)
  return `${isPartial ? 'At least ' : ''}${objects}: ${findingLabel(type ?? code)}`
}

/** Behind a load balancer, a node that has not been upgraded yet may respond with the code only. */
export function findingText({ code, type = code as Finding['type'], facts }: Finding): FindingText {
  const text = Object.hasOwn(TEXTS, type) ? TEXTS[type] : undefined
  // A newer node may report a type that this version does not know.
  return text?.(facts) ?? { title: type.replaceAll('_', ' '), advice: JSON.stringify(facts) }
}

/** True for the diagnosis of a queue that is empty or has a stable length. */
export function isHealthy(finding: Finding): boolean {
  return finding.type === 'steady' && findingText(finding).title.startsWith(HEALTHY)
}

function ready(count: unknown): string {
  return `${counted(number(count), 'message')} ready`
}

function holderText(holders: unknown): string {
  const [first] = list(holders)
  if (!isTable(first)) return ''
  return `Consumer ${String(first['consumer_tag'])}${first['user'] === '' ? '' : ` of user ${String(first['user'])}`} has had ${countText(first['messages'])} unacknowledged for ${durationText(first['held_ms'])}. `
}

function isTable(value: unknown): value is Table {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}
