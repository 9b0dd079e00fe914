// The refusals that an operator meets on the way from a cluster of 0.3.0 to one with a standby site.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { LocalNode, localNodes } from '@warren/testkit/nodes'
import { commitOf, extractRelease, hasReleasedCommit } from '@warren/testkit/stored-data'
import { expect, onTestFinished, test } from 'vitest'

/** Version 0.3.0, the last without standby sites. */
const OLD_COMMIT = commitOf('0.3.0')
const TEST_MS = 300_000

test('a standby node is refused by 0.3.0, without the feature flag, and with a wrong cookie', {
  timeout: TEST_MS,
}, async (context) => {
  context.skip(!hasReleasedCommit(OLD_COMMIT), `this clone lacks the commit ${OLD_COMMIT}: run git fetch --unshallow`)
  const folder = mkdtempSync(join(tmpdir(), 'warren-refusals-'))
  writeFileSync(join(folder, 'cookie'), 'TESTCOOKIE', { mode: 0o600 })
  writeFileSync(join(folder, 'wrong-cookie'), 'WRONGCOOKIE', { mode: 0o600 })
  const [upgraded, second] = await localNodes(2, folder)
  const old = new LocalNode({ ...upgraded.options, programs: extractRelease(OLD_COMMIT) })
  const standby = new LocalNode({ ...second.options, site: 'west' })
  const withWrongCookie = new LocalNode({ ...standby.options, cookieFile: join(folder, 'wrong-cookie') })
  onTestFinished(async () => {
    await Promise.all([old, upgraded, standby, withWrongCookie].map((node) => node.kill()))
    rmSync(folder, { recursive: true, force: true })
  })
  const start = (node) => {
    node.start()
    return node.ready()
  }
  const joinFrom = (node) => node.ctl('join_cluster', `${old.name}:${old.options.clusterPort}`)
  const refusal = (text) => ({ exitCode: 69, stderr: expect.stringContaining(text) })

  await Promise.all([start(old), start(standby)])
  expect(await joinFrom(standby), 'version 0.3.0').toMatchObject(refusal('without standby sites'))

  await old.stop()
  await start(upgraded)
  expect(await joinFrom(standby), 'a disabled flag').toMatchObject(refusal("feature flag 'warren_0.4.0'"))

  await upgraded.mustCtl('enable_feature_flag', 'all')
  await standby.stop()
  await start(withWrongCookie)
  expect(await joinFrom(withWrongCookie), 'a wrong cookie').toMatchObject(refusal('cookie'))
  expect(await upgraded.mustCtl('cluster_status'), 'no refusal has left a member').not.toContain(standby.name)

  await withWrongCookie.stop()
  await start(standby)
  expect((await joinFrom(standby)).stdout).toContain('joined as a standby node')
})
