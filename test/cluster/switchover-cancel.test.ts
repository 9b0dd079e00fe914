// `ctl switchover --cancel`, while another ctl waits for the same switchover.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { until } from '@warren/testkit/nodes'
import { expect, onTestFinished, test } from 'vitest'
import { startConsole } from '../browser/support/console-cluster.ts'

test('a cancelled switchover fails the command that waits for it, and the next one succeeds', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'warren-switchover-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const config = join(folder, 'slow.conf')
  writeFileSync(config, 'standby_sync_rate = 65536\n')
  const { cluster, api } = await startConsole(2, ['--config', config], ['east', 'west'])
  onTestFinished(() => cluster.close())
  const [east, west] = cluster.nodes

  // The switchover must first copy this queue, which takes minutes at that rate.
  await api('PUT', 'standby/vhosts', { covered_vhosts: ['other'] })
  await api('PUT', 'queues/%2F/orders', { durable: true })
  const message = { routing_key: 'orders', payload: 'x'.repeat(100_000), properties: { delivery_mode: 2 } }
  const publish = (count) => api('POST', 'exchanges/%2F/amq.default/messages', { messages: Array(count).fill(message) })
  for (let batch = 0; batch < 20; batch += 1) await publish(5)

  const waiting = east.ctl('switchover')
  await until('the standby knows the switchover', async () =>
    (await west.mustCtl('standby_status')).includes('copying'),
  )
  expect(await west.mustCtl('switchover', '--cancel')).toContain('Site east is still the primary site')
  expect(await waiting).toMatchObject({ exitCode: 69, stderr: expect.stringContaining('an operator cancelled it') })
  expect(await api('GET', 'standby')).toMatchObject({ primary_site: 'east', switchover: null })
  await publish(1)

  const repeated = await east.ctl('switchover', '--cancel')
  expect(repeated).toMatchObject({ exitCode: 69, stderr: expect.stringContaining('no switchover is in progress') })

  await api('DELETE', 'queues/%2F/orders')
  expect(await west.mustCtl('switchover')).toContain('Site west is now the primary site')
})
