import { expect, test } from 'vitest'
import { OperatorCluster } from '../../test-support/operator-cluster.ts'
import { MetadataCache } from './metadata-cache.ts'

test('a result is kept until the metadata changes', async () => {
  const cluster = new OperatorCluster('a')
  const cache = new MetadataCache()
  await cache.get(cluster.metadata, async () => 'old')
  expect(await cache.get(cluster.metadata, async () => 'new')).toBe('old')

  cluster.declare('q')
  expect(await cache.get(cluster.metadata, async () => 'new')).toBe('new')
})
