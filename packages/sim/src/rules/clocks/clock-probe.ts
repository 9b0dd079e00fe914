/**
 * Declares a queue and a stream while their leader's clock is ahead, corrects that clock, and publishes again. A workload's
 * faults seldom produce this order, because they end most replication sessions before a clock is corrected.
 *
 * SIM-CLOCK-1 A message that is published after the correction keeps its TTL under the next leader.
 * SIM-CLOCK-2 A stream's message that is published after the correction expires by its `max-age`.
 */
import { type NodeId, present } from '@warren/kernel'
import type { StreamLog } from '@warren/storage'
import type { SimNode } from '../../cluster/sim-node.ts'
import { freePlacement } from '../waits/free-placement.ts'
import { RECOVERY_MS_MAX, type WaitVhost } from '../waits/wait-vhost.ts'

const ERROR_MS = 7_200_000
/** Less than the error, and longer than the probe. */
const TTL_MS = ERROR_MS / 2
const QUEUE = 'timed-queue'
const STREAM = 'timed-stream'

export interface ClockReport {
  /** 1 if the probe's message was delivered by another leader. */
  readonly clockHandovers: number
}

/** Runs the probe if the seed has the condition. */
export async function checkCorrectedClock(vhost: WaitVhost): Promise<ClockReport> {
  const { world, cluster } = vhost
  if (!cluster.clocks.isDrawn) return { clockHandovers: 0 }
  await freePlacement(cluster)
  await cluster.poll('all clocks are corrected', RECOVERY_MS_MAX, () => cluster.clocks.areCorrected)

  const voters = vhost.nodes.filter(({ id, service }) => service?.status().voters.includes(id))
  const leader = present(world.pick(voters), 'a voter accepts clients')
  const logs = new Map<NodeId, StreamLog>()
  cluster.streams.onLog = ({ name }, opened, node) => {
    if (name === STREAM) logs.set(node, opened)
  }

  // A node group chooses which of its nodes leads a new queue, and they share the machine's clock.
  for (const { process } of leader.group) process.stepWallClock(ERROR_MS)
  await declareQueues(vhost, leader)
  await publish(vhost, leader, [STREAM])
  for (const { process } of leader.group) process.stepWallClock(-ERROR_MS)
  await publish(vhost, leader, [STREAM, QUEUE])

  const clockHandovers = Number(await isDeliveredByNextLeader(vhost, leader))
  await cluster.poll('SIM-CLOCK-2: the messages of the stream expire', RECOVERY_MS_MAX, () => {
    const log = logs.get(present(vhost.queue(STREAM)).leader)
    const { firstOffset, endOffset } = present(log, 'the stream has confirmed a message')
    return firstOffset >= endOffset
  })
  cluster.streams.onLog = () => {}
  return { clockHandovers }
}

async function declareQueues(vhost: WaitVhost, { id: leader }: SimNode): Promise<void> {
  const quorum = { 'x-queue-type': 'quorum', 'x-message-ttl': TTL_MS }
  const stream = { 'x-queue-type': 'stream', 'x-max-age': '2s' }
  await vhost.cluster.commit([
    { ...vhost.declaration(QUEUE, quorum), leader },
    { ...vhost.declaration(STREAM, stream), leader },
  ])
  await vhost.expect('the followers of the queue are in sync', () => {
    const { mirrors, syncSet } = present(vhost.queue(QUEUE))
    return mirrors.every((mirror) => syncSet.includes(mirror))
  })
}

async function publish(vhost: WaitVhost, node: SimNode, queues: readonly string[]): Promise<void> {
  for (const queue of queues) {
    let isConfirmed = false
    const client = vhost.connect(node, {
      setUp: (own) => own.request({ kind: 'confirm.select', noWait: false }, () => own.publish(queue, 'timed')),
      confirmed: ({ kind }) => {
        if (kind === 'basic.ack') isConfirmed = true
        else client.publish(queue, 'timed')
      },
    })
    await vhost.expect(`${queue} confirms a message`, () => isConfirmed)
    client.stop()
  }
}

/** SIM-CLOCK-1. Resolves to false if the queue has kept its leader, as it does on a single node. */
async function isDeliveredByNextLeader(vhost: WaitVhost, leader: SimNode): Promise<boolean> {
  const { uid, mirrors, leader: former } = present(vhost.queue(QUEUE))
  const to = vhost.world.pick(mirrors)
  if (to !== undefined) await vhost.cluster.commit([{ kind: 'transferLeader', uid, to }])

  let isDelivered = false
  const consumer = vhost.connect(leader, {
    setUp: (own) => own.consume(QUEUE, { noAck: true }),
    delivered: () => {
      isDelivered = true
    },
  })
  await vhost.expect('SIM-CLOCK-1: a message is delivered within its TTL', () => isDelivered)
  consumer.stop()
  return vhost.queue(QUEUE)?.leader !== former
}
