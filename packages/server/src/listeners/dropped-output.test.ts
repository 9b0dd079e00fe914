/** FENCE-1 as a client sees it, with the real fence, socket transport and stream protocol. */
import { Scheduler, SILENT_LOG } from '@warren/kernel'
import { BACKGROUND_TIMERS } from '@warren/platform'
import { streamProtocol } from '@warren/stream-protocol'
import { publishFrame, StreamClient, u16 } from '@warren/testkit/streams'
import { expect, onTestFinished, test, vi } from 'vitest'
import type { BrokerCluster } from '../../../amqp/test-support/broker-cluster.ts'
import { DEFAULT_STREAM_PROTOCOL_CONFIG } from '../../../stream-protocol/src/config.ts'
import { entries, withStream } from '../../../stream-protocol/test-support/stream-cluster.ts'
import { Fence } from '../lifecycle/fence.ts'
import { SocketTransport } from './socket-transport.ts'

const FACTS = { peerHost: '127.0.0.1', peerPort: 1, host: '127.0.0.1', port: 5552 }

/** A stream client of a node that the cluster never confirms after a stall. */
async function connect(cluster: BrokerCluster) {
  let nowMs = 0
  const fence = new Fence({
    clock: { nowMs: () => nowMs, wallMs: () => 0 },
    staleMs: () => 60_000,
    verify: () => new Promise(() => {}),
    mayServe: () => true,
    scheduler: new Scheduler(BACKGROUND_TIMERS),
    timers: BACKGROUND_TIMERS,
    log: SILENT_LOG,
  })
  onTestFinished(() => fence.stop())
  const socket = {
    destroyed: false,
    write(bytes: Buffer, done: () => void) {
      if (!socket.destroyed) client.receive(bytes)
      queueMicrotask(done)
    },
    pause() {},
    resume() {},
    end() {},
    destroy() {
      socket.destroyed = true
    },
  }
  const transport = new SocketTransport(socket, { fence, heldCloses: { count: 0 } }, FACTS, () => {})
  const connection = streamProtocol(DEFAULT_STREAM_PROTOCOL_CONFIG).accept(transport, cluster.node().broker)
  const client = new StreamClient({
    write: (bytes) => connection.receive(bytes, bytes.length),
    wait: () => cluster.quiet(),
    close() {},
  })
  await client.logIn()
  return { client, output: connection.output, fence, socket, stall: () => (nowMs += 60_000) }
}

test.each(['stop', 'dropAll'] as const)(
  'FENCE-1: a stream consumer gets no chunk after one that the fence has dropped: %s',
  async (ending) => {
    const { cluster, client: publisher } = await withStream()
    const { client, output, fence, socket, stall } = await connect(cluster)
    await client.subscribe(0, 's', 'first')
    await publisher.publish(0, entries(0))
    stall()
    await publisher.publish(0, entries(1)) // The fence holds this chunk.
    // The node stops or pauses while the next chunk is in the outbox, which the close then flushes.
    vi.spyOn(output, 'flush').mockImplementationOnce(() => {
      fence[ending]()
      cluster.node().broker.closeConnections('shutdown', 'closedByOperator')
    })
    publisher.write(publishFrame(0, entries(2)))
    await cluster.quiet()
    expect(client.frames.map(({ fields }) => fields.offset)).toEqual([0])
    expect(socket.destroyed).toBe(true)
    expect([...cluster.node().broker.refusalHistory.counts()]).toContainEqual(
      expect.objectContaining({ cause: 'nodeIsolated', outcome: 'close', count: 1 }),
    )
  },
)

test('a connection that has lost no output stays open for its close frame', async () => {
  const { cluster } = await withStream()
  const { client, fence, socket, stall } = await connect(cluster)
  stall()
  expect(fence.isShut).toBe(true)
  fence.dropAll()
  expect(await client.request('close', u16(1), 'done')).toMatchObject({ code: 1 })
  expect(socket.destroyed).toBe(false)
})
