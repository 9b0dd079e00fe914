import { expect, test } from 'vitest'
import { OperatorCluster } from '../../test-support/operator-cluster.ts'
import { lastBackupMs, recordBackup } from './last-backup.ts'

test('a global parameter with the name of a scope is not taken for a backup', async () => {
  const cluster = new OperatorCluster('a')
  cluster.apply({ kind: 'setParameter', component: '', vhost: '', name: 'full', value: '5' })
  expect(lastBackupMs(cluster.metadata, 'full')).toBe(0)

  await recordBackup(cluster.app, 'full', 9)
  expect(lastBackupMs(cluster.metadata, 'full')).toBe(9)
})
