import { answerPeer } from '@warren/operations'
import type { Json } from '@warren/rpc'
import { beforeEach, describe, expect, test } from 'vitest'
import { IDLE } from '../../test-support/fake-app.ts'
import { declared, declareQueue, foundCluster, mirrorAll, synchronise } from '../../test-support/fake-cluster.ts'
import { FakeNode, run } from '../../test-support/fake-node.ts'

let node: FakeNode

beforeEach(() => {
  node = new FakeNode('a')
  foundCluster(node)
})

/** Led by `leader`, with a mirror on the other node that is not in sync. */
function mirrorLate(leader: 'a' | 'b', definition: object): void {
  declareQueue(node, 'q', { leader })
  mirrorAll(node, '', definition)
}

async function states(): Promise<Json[]> {
  return (await run(node, 'list_queues', [], { columns: ['state'] })).rows
}

function isSyncing(at: FakeNode, syncing: number): void {
  at.running.statistics.set(declared(node.running, 'q').uid, { ...IDLE, syncing })
}

test('memory and the capacity of consumers follow from what a queue holds', async () => {
  declareQueue(node, 'q', { leader: 'a' })
  const columns = ['memory', 'consumer_utilisation', 'consumer_capacity', 'disk_reads']
  const shown = async (facts: Partial<typeof IDLE>): Promise<Json[]> => {
    node.running.statistics.set(declared(node.running, 'q').uid, { ...IDLE, ...facts })
    return (await run(node, 'list_queues', [], { columns })).rows
  }
  const idle = { memory: 1500, consumer_utilisation: 0, consumer_capacity: 0, disk_reads: 0 }
  expect(await shown({})).toEqual([idle])
  expect(await shown({ consumers: 1 })).toEqual([{ ...idle, consumer_utilisation: 1, consumer_capacity: 1 }])
  const backlog = {
    messagesReady: 2,
    messageBytesReady: 200,
    messagesUnacknowledged: 1,
    messageBytesUnacknowledged: 100,
  }
  expect(await shown({ ...backlog, consumers: 1 })).toEqual([{ ...idle, memory: 1500 + 300 + 3 * 64 }])
})

test('persistent messages are counted when they are asked for', async () => {
  declareQueue(node, 'q', { leader: 'a' })
  node.running.statistics.set(declared(node.running, 'q').uid, IDLE)
  node.running.contents = { messagesPersistent: 2, messageBytesPersistent: 20, diskWrites: 3 }
  const columns = ['messages_persistent', 'message_bytes_persistent', 'disk_writes', 'head_message_timestamp']
  expect((await run(node, 'list_queues', [], { columns })).rows).toEqual([
    { messages_persistent: 2, message_bytes_persistent: 20, disk_writes: 3, head_message_timestamp: '' },
  ])
})

describe('the state of a queue', () => {
  test('tells how much its mirrors have been sent, wherever it leads', async () => {
    mirrorLate('a', {})
    expect(await states()).toEqual([{ state: 'running' }])
    isSyncing(node, 7)
    expect(await states()).toEqual([{ state: ['syncing', 7] }])
  })

  test('is asked of another node where that leads it', async () => {
    const other = new FakeNode('b')
    node.running.peer = (query) => answerPeer(other, query)
    mirrorLate('b', {})
    isSyncing(other, 8)
    expect(await states()).toEqual([{ state: ['syncing', 8] }])
  })

  test('is minority as long as too few replicas are in sync for a confirm', async () => {
    mirrorLate('a', { 'min-in-sync': 2 })
    expect(await states()).toEqual([{ state: 'minority' }])
    synchronise(node, 'q', 'b')
    isSyncing(node, 9) // It is in the sync set: whatever it is sent now is no concern of the operator's.
    expect(await states()).toEqual([{ state: 'running' }])
  })
})
