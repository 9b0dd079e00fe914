import { expect, test } from 'vitest'
import { DEFAULT_BROKER_CONFIG } from '../../../../session/src/node/broker-config.ts'
import { QueueCluster, VHOST } from '../../../test-support/queue-cluster.ts'

test('a new mirror of a classic queue is synchronised at the configured rate', async () => {
  const config = { ...DEFAULT_BROKER_CONFIG, mirrorSyncBytesPerSecond: 100_000 }
  const cluster = new QueueCluster({ broker: () => ({ extensions: [], config }) })
  await cluster.form(['a', 'b'])
  const uid = await cluster.declare('q', 'a')
  for (let i = 0; i < 100; i += 1)
    cluster.publish('a', [cluster.handle('a', uid)], `m${i}`, { persistent: true, bytes: 10_000 })
  await cluster.quiet()
  const definition = JSON.stringify({ 'ha-mode': 'all', 'ha-sync-mode': 'automatic' })
  await cluster.commit({
    kind: 'setPolicy',
    vhost: VHOST,
    name: 'all',
    pattern: '.*',
    applyTo: 'queues',
    priority: 0,
    definition,
  })
  const copiedAfter = async (seconds: number) => {
    for (let step = 0; step < seconds * 10; step += 1) {
      cluster.time.advance(100)
      await cluster.quiet()
    }
    return cluster.node('b').messageLog.liveMessages
  }

  expect(await copiedAfter(4), 'four seconds and one slice').toBeLessThan(70)
  expect(await copiedAfter(8)).toBe(100)
})
