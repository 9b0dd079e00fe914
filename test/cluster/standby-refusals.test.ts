// A refusal that an operator meets on the way to a cluster with a standby site.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { LocalNode, localNodes } from '@warren/testkit/nodes'
import { expect, onTestFinished, test } from 'vitest'

test('a standby node with a wrong cookie is refused, and joins with the right one', { timeout: 300_000 }, async () => {
  const folder = mkdtempSync(join(tmpdir(), 'warren-refusals-'))
  writeFileSync(join(folder, 'cookie'), 'TESTCOOKIE', { mode: 0o600 })
  writeFileSync(join(folder, 'wrong-cookie'), 'WRONGCOOKIE', { mode: 0o600 })
  const [primary, second] = await localNodes(2, folder)
  const standby = new LocalNode({ ...second.options, site: 'west' })
  const withWrongCookie = new LocalNode({ ...standby.options, cookieFile: join(folder, 'wrong-cookie') })
  onTestFinished(async () => {
    await Promise.all([primary, standby, withWrongCookie].map((node) => node.kill()))
    rmSync(folder, { recursive: true, force: true })
  })
  const start = (node) => {
    node.start()
    return node.ready()
  }
  const joinFrom = (node) => node.ctl('join_cluster', `${primary.name}:${primary.options.clusterPort}`)

  await Promise.all([start(primary), start(withWrongCookie)])
  expect(await joinFrom(withWrongCookie)).toMatchObject({ exitCode: 69, stderr: expect.stringContaining('cookie') })
  expect(await primary.mustCtl('cluster_status'), 'the refusal has left no member').not.toContain(standby.name)

  await withWrongCookie.stop()
  await start(standby)
  expect((await joinFrom(standby)).stdout).toContain('joined as a standby node')
})
