/**
 * A vhost with a backlog and many idle consumers, on a node that stays close to its memory watermark (SIM-RETURN-1).
 * The simulator has no process to measure, so this probe takes the place of the resource monitor. Two leases stand for
 * the backlog and the consumers, because creating them would take longer than the rest of the run.
 */
import { present, SILENT_LOG } from '@warren/kernel'
import { VhostPressure } from '@warren/session'
import { ProbeVhost, SERVICE_MS_MAX } from './probe-vhost.ts'

const MIB = 1024 * 1024
const WATERMARK_BYTES = 400 * MIB
const CONSUMER_BYTES = 60 * MIB
const BACKLOG_BYTES = 20 * MIB
/** The distance to the watermark without the backlog. */
const HEADROOM_BYTES = 25 * MIB
const QUEUE = 'replies'

/** `neighbour` has queues, because a vhost is blocked only to protect another (PRESSURE-2). */
export async function checkAlarmEnds(neighbour: ProbeVhost): Promise<void> {
  const { world, cluster } = neighbour
  const vhost = await ProbeVhost.create(world, cluster, 'crowded')
  const node = vhost.pickNode()
  const { broker, service, process: clock } = present(node.application)
  let isDelivered = false
  const client = vhost.connect(node, {
    setUp: () => {
      client.declare(QUEUE, { exclusive: true })
      client.consume(QUEUE, { noAck: true })
    },
    delivered: () => {
      isDelivered = true
    },
  })
  await vhost.expect('the consumer has subscribed', () => client.isReady)

  const account = broker.memory.open(vhost.name)
  const [consumers, backlog] = [account.lease('subscription'), account.lease('backlog')]
  const pressure = new VhostPressure({ broker, metadata: service, clock, log: SILENT_LOG })
  const sample = (): void => {
    pressure.sampleMemory(HEADROOM_BYTES - backlog.bytes, WATERMARK_BYTES)
    pressure.block([])
  }
  consumers.resize(CONSUMER_BYTES)
  backlog.resize(BACKLOG_BYTES)
  sample()
  client.publish(QUEUE, 'reply')
  await vhost.expect('the backlog blocks its publisher', () =>
    broker.listConnections().some(({ state }) => state === 'blocked'),
  )

  backlog.release()
  await cluster.eventually(SERVICE_MS_MAX, () => {
    sample()
    return isDelivered ? [] : [`SIM-RETURN-1: ${node.id} still blocks the publisher of a vhost without messages`]
  })
  consumers.release()
  account.close()
  client.stop()
}
