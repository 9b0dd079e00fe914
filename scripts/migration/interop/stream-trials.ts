// Migrates a stream from RabbitMQ, where a stored offset takes an offset of its own and so leaves a gap.
import assert from 'node:assert/strict'
import { until } from '@warren/testkit/nodes'
import { StreamClient, sized, subBatch, u8, u64 } from '@warren/testkit/streams'
import { migrate } from './move-trials.ts'
import type { Pair, Trial } from './pair.ts'

const MOVE_MS = 60_000

export function streamTrials(pair: Pair): readonly Trial[] {
  return [['a stream moves with its consumer offset and its publisher sequence', () => moveStream(pair)]]
}

async function moveStream(pair: Pair): Promise<string> {
  const there = StreamClient.connect(pair.rabbitmqStreamPort)
  const here = StreamClient.connect(pair.warrenNode.port('stream'))
  for (const client of [there, here]) await client.logIn()
  await there.request('create', 'log', { 'max-age': '7D' })
  await there.request('declarePublisher', u8(0), 'p', 'log')
  await there.publish(0, [[1, sized('a')]])
  await storeOffset(there, 0)
  await there.publish(0, [
    [2, subBatch(['b', 'c'], 'gzip')],
    [3, sized('d')],
  ])
  const said = await migrate(pair, 'start', pair.rabbitmq.api())
  await there.publish(0, [[4, sized('e')]])
  await there.subscribe(0, 'log', 'first')
  const old = await there.messages(0, 5)
  await storeOffset(there, Number.parseInt(old[2] ?? '', 10))
  there.destroy()
  await until('nothing is left', async () => /Nothing is left/.test(await migrate(pair, 'status')), MOVE_MS)
  const finished = await migrate(pair, 'finish')

  // A release that cannot list offsets and publisher ids must be named in the plan.
  const hasTracking = !said.includes('cannot list')
  assert(hasTracking || !pair.isRelease4, said)
  if (hasTracking) assert.deepEqual(await here.request('queryOffset', 'billing', 'log'), { code: 1, offset: 2 })
  await here.request('declarePublisher', u8(0), 'p', 'log')
  if (hasTracking) await here.publish(0, [[4, sized('e')]])
  await here.publish(0, [[5, sized('f')]])
  await here.subscribe(0, 'log', 'first')
  assert.deepEqual(await here.messages(0, 6), ['0:a', '1:b', '2:c', '3:d', '4:e', '5:f'])
  here.destroy()
  return `RabbitMQ had ${old.join(' ')}\n${said}${finished}`
}

async function storeOffset(client: StreamClient, offset: number): Promise<void> {
  client.send('storeOffset', 'billing', 'log', u64(offset))
  await until('the offset is stored', async () => {
    const stored = await client.request('queryOffset', 'billing', 'log')
    return stored['code'] === 1 && stored['offset'] === offset
  })
}
