// The failover rows: one publisher waits for each confirm while another node is killed. The result depends on the
// killed node's roles, so the brokers are asked for them, and the kill waits until all three replicas are online.
import { setTimeout as sleep } from 'node:timers/promises'
import { until } from '@warren/testkit/nodes'
import { connect } from 'amqplib'
import type { Victim } from './scenarios.ts'
import type { System } from './systems.ts'

const NODES = 3
const LOAD_BEFORE_MS = 1000
const GAP_MS_MAX = 60_000

/** Returns the longest gap between confirms in the `seconds` after the kill. */
export async function measureFailover(system: System, kills: Victim, queue: string, seconds: number): Promise<number> {
  const { uris, members } = system
  if (members === undefined) throw new Error(`${system.name} does not support the failover scenarios`)
  let first = -1
  await until('the metadata has a leader', async () => {
    first = await members.metadataLeader()
    return first >= 0
  })
  const victim = kills === 'leaderOfBoth' ? first : (first + 1) % NODES
  const leader = kills === 'follower' ? first : victim
  await declareOn(uris[leader] ?? '', queue)
  await until(`node ${leader + 1} leads ${queue}, and all replicas are online`, async () => {
    const state = await members.queueState(queue)
    return state.leader === leader && state.online === NODES
  })
  // Aborting destroys the socket, because a broker that sends no confirm may not reply to connection.close either.
  const ended = new AbortController()
  const socketOptions = { noDelay: true, signal: ended.signal }
  const connection = await connect(uris[(victim + 1) % NODES] ?? '', socketOptions)
  const channel = await connection.createConfirmChannel()
  const body = Buffer.alloc(1024)
  const publish = (): Promise<boolean> =>
    new Promise((settle) => channel.sendToQueue(queue, body, { persistent: true }, (error) => settle(!error)))
  const tooLong = sleep(seconds * 1000 + GAP_MS_MAX, undefined, { signal: ended.signal }).then(() => {
    throw new Error(`${system.name}: no confirm for ${GAP_MS_MAX} ms`)
  })
  const measure = async (): Promise<number> => {
    await longestGapMs(publish, LOAD_BEFORE_MS)
    const [gapMs] = await Promise.all([longestGapMs(publish, seconds * 1000), members.kill(victim)])
    return gapMs
  }
  try {
    const gapMs = await Promise.race([measure(), tooLong])
    await connection.close()
    await members.restart(victim)
    return gapMs
  } finally {
    connection.on('error', () => undefined) // amqplib reports the destroyed socket.
    ended.abort()
  }
}

/** Both brokers put the leader on the node of the declaring client. */
async function declareOn(uri: string, queue: string): Promise<void> {
  const connection = await connect(uri)
  const channel = await connection.createChannel()
  await channel.deleteQueue(queue)
  await channel.assertQueue(queue, { durable: true, arguments: { 'x-queue-type': 'quorum' } })
  await connection.close()
}

/** A nack does not end a gap. */
async function longestGapMs(publish: () => Promise<boolean>, durationMs: number): Promise<number> {
  let confirmedAtMs = performance.now()
  const endMs = confirmedAtMs + durationMs
  let longestMs = 0
  while (confirmedAtMs < endMs) {
    if (!(await publish())) continue
    const nowMs = performance.now()
    longestMs = Math.max(longestMs, nowMs - confirmedAtMs)
    confirmedAtMs = nowMs
  }
  return longestMs
}
