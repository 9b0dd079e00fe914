// Backups travel in both directions between this checkout and the previous release.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { withChannel } from '@warren/testkit/embedded'
import { LocalNode, localNodes, nodeNumber } from '@warren/testkit/nodes'
import { extractRelease, hasReleasedCommit, LAST_RELEASE } from '@warren/testkit/stored-data'
import { expect, onTestFinished, test } from 'vitest'

const COMMIT = LAST_RELEASE.commit
const WAIT_MS = 90_000
const TEST_MS = 300_000

test('each version restores the backups of the other', { timeout: TEST_MS }, async (context) => {
  context.skip(!hasReleasedCommit(COMMIT), `this clone lacks the released commit ${COMMIT}: run git fetch --unshallow`)
  const folder = mkdtempSync(join(tmpdir(), 'warren-backup-versions-'))
  const file = join(folder, 'backup')
  writeFileSync(join(folder, 'cookie'), 'TESTCOOKIE', { mode: 0o600 })
  const nodes = await localNodes(2, folder)
  const released = new LocalNode({ ...nodeNumber(nodes, 1).options, programs: extractRelease(COMMIT) })
  const current = nodeNumber(nodes, 2)
  onTestFinished(async () => {
    await Promise.all([released.kill(), current.kill()])
    rmSync(folder, { recursive: true, force: true })
  })
  released.start()
  current.start()
  await Promise.all([released.ready(WAIT_MS), current.ready(WAIT_MS)])
  await withChannel({ url: released.uri }, async (channel) => {
    for (const [queue, type] of Object.entries({ orders: 'classic', events: 'stream' })) {
      await channel.assertQueue(queue, { arguments: { 'x-queue-type': type } })
      channel.sendToQueue(queue, Buffer.from(queue))
    }
    await channel.waitForConfirms()
  })
  await released.mustCtl('backup', file)
  expect(await current.mustCtl('list_backup', file)).toMatch(/events\tstream\t1\t.*orders\tclassic\t1\t/s)
  await current.mustCtl('restore', file, '--queue', 'orders', '--to-queue', 'copy')

  await current.join(released)
  await current.mustCtl('restore', file, '--queue', 'events', '--to-queue', 'events-copy')
  await current.mustCtl('backup', file, '--queue', 'orders')
  await released.mustCtl('delete_queue', 'orders')
  await released.mustCtl('restore', file)
  const rows = await released.mustCtl('list_queues', '--silent', 'name', 'messages')
  expect(rows.trim().split('\n').sort()).toEqual(['events\t1', 'events-copy\t1', 'orders\t1'])
})
