import { expect, test } from 'vitest'
import { failure, OperatorCluster } from '../../test-support/operator-cluster.ts'
import { enableFeatureFlag } from './cluster-settings.ts'

test('enabling all flags logs only those that were disabled', async () => {
  const cluster = new OperatorCluster('a', { disabledFlag: 'shovels' })

  await cluster.result(enableFeatureFlag, { name: 'all' })

  expect(cluster.logged).toMatchObject([{ flag: 'shovels' }])
})

test('an unknown flag is unsupported', async () => {
  expect(await new OperatorCluster('a').run(enableFeatureFlag, { name: 'x' })).toMatchObject(
    failure('invalid', 'unsupported'),
  )
})
