import { InvariantError } from '@warren/kernel'
import { Broker } from '@warren/session'
import { publishFrame, sized, streamFrame, u8, u16, u32 } from '@warren/testkit/streams'
import { describe, expect, test, vi } from 'vitest'
import { BrokerCluster } from '../../../amqp/test-support/broker-cluster.ts'
import { entries, MemoryClient, withStream } from '../../test-support/stream-cluster.ts'
import { Code } from '../wire/commands.ts'

/** The client's socket takes nothing, and a chunk of this size waits for it. */
async function withUnsentChunk(bytes) {
  const createOutbox = vi.spyOn(Broker.prototype, 'createOutbox')
  const { cluster, client } = await withStream()
  const output = createOutbox.mock.results.at(-1).value
  createOutbox.mockRestore()
  await client.publish(0, [[1, sized(Buffer.alloc(bytes))]])
  await client.publish(0, entries(2))
  await client.subscribe(0, 's', 'first', 0)
  client.transport.isStuck = true
  client.send('credit', u8(0), u16(5))
  await client.drain()
  return { cluster, client, output }
}

test.each([
  ['a request', streamFrame('deletePublisher', [u32(1), u8(0)]), 'deletePublisher'],
  ['a Publish frame', publishFrame(0, entries(3)), 'confirm'],
])(
  '%s waits only behind too many unread responses, and deliveries continue after it has drained',
  async (_, frame, answer) => {
    const { cluster, client, output } = await withUnsentChunk(2_200_000)
    cluster.node().broker.memory.setLimit('output', 0)

    client.write(publishFrame(0, entries(9)))
    await client.drain()
    expect(client.transport.isPaused, 'behind a large delivery').toBe(false)

    output.append(Buffer.concat(Array(140_000).fill(streamFrame('heartbeat', []))))
    client.write(frame)
    await client.drain()
    expect(client.transport.isPaused, 'behind more than 1 MiB of other frames').toBe(true)

    cluster.node().broker.memory.setLimit('output', 100_000_000)
    client.transport.isStuck = false
    client.transport.unstick()
    await client.next(answer)
    expect((await client.messages(0, 2))[1]).toBe('1:m2')
    expect(client.transport.isPaused).toBe(false)
  },
)

test('an alarm blocks a connection only once a Publish frame has begun', async () => {
  const { cluster, client } = await withStream()
  const { broker } = cluster.node()
  broker.setAlarm('memory', true)

  client.send('heartbeat')
  expect(broker.listConnections()[0].state).not.toBe('blocked')

  client.write(publishFrame(0, entries(1)).subarray(0, -1))
  expect(broker.listConnections()[0].state).toBe('blocked')
})

test('Close releases publishers and ignores later frames, although the socket stays open', async () => {
  const { cluster, client } = await withStream()
  await client.publish(0, entries(1))
  expect(cluster.node().broker.memory.shares.subscription.bytes).toBeGreaterThan(0)
  client.transport.end = () => {}

  client.send('close', u32(1))
  client.send(99, u32(2)) // An unknown command would be counted as an error.
  await client.drain()

  expect(cluster.node().broker.memory.shares.subscription.bytes).toBe(0)
  expect(cluster.node().broker.counters.streamErrors.size).toBe(0)
})

describe('a bug', () => {
  async function withBug(error) {
    const cluster = await BrokerCluster.open()
    const client = new MemoryClient(cluster)
    Object.defineProperty(cluster.node().broker, 'clusterName', {
      get() {
        throw error
      },
    })
    return { cluster, client, request: () => client.send('peerProperties', u32(1), {}) }
  }

  test('closes the connection, and is described only in the log', async () => {
    const { cluster, client, request } = await withBug(new TypeError('details'))

    request()

    expect(await client.drain()).toEqual([['close', { code: Code.internalError, reason: 'internal error' }]])
    expect(cluster.node().logLines.join('\n')).toContain('connection crashed')
  })

  test('that fails an assertion is not caught', async () => {
    const { request } = await withBug(new InvariantError('broken'))

    expect(request).toThrow('broken')
  })
})
